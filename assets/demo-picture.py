#!/usr/bin/env python3
"""Makes assets/demo.svg: what quorum demo shows while node 1 has no quorum. Needs python3 on Linux, and a build.

    dotnet build src/Quorum.Managed.Cli -c Release && assets/demo-picture.py
"""
import fcntl
import html
import os
import pathlib
import pty
import re
import struct
import termios

ROOT = pathlib.Path(__file__).resolve().parent.parent
COLUMNS, LINES, CELL, LINE = 100, 40, 8.43, 18
COLOURS = {31: "#e5534b", 32: "#57ab5a", 91: "#f47067", 92: "#6bc46d", 93: "#daaa3f", 96: "#56d4dd", 30: "#1c2128"}
SAID = "One vote of three"


def run():
    """All that the demo writes to a terminal."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.environ.update(TERM="xterm-256color", LC_ALL="C.UTF-8")
        program = ROOT / "src/Quorum.Managed.Cli/bin/Release/net11.0/quorum.dll"
        os.execvp("dotnet", ["dotnet", str(program), "demo"])
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", LINES, COLUMNS, 0, 0))
    data = b""
    try:
        while part := os.read(terminal, 65536):
            data += part
    except OSError:  # The terminal's end, as Linux tells it.
        pass
    os.waitpid(pid, 0)
    return data.decode()


def span(line):
    """A line with its colours as SVG: each part at its own column, so that the width of a glyph does not add up."""
    style, column, parts, boxes = {}, 0, [], []
    for codes, text in re.findall(r"(?:\x1b\[([0-9;]*)m)?([^\x1b]*)", re.sub(r"\x1b\[[0-9;?]*[A-Za-ln-z]", "", line)):
        for code in (int(code) for code in codes.split(";") if code):
            style = {} if code == 0 else {**style, "fill" if code < 40 or code > 89 else "box": COLOURS.get(
                code if code < 40 or code > 89 else code - 10)} if code > 9 else {**style, code: True}
        text = text.rstrip("\r\n")
        if text:
            attributes = f' fill="{style["fill"]}"' if style.get("fill") else ""
            attributes += ' font-weight="bold"' if 1 in style else ""
            attributes += ' opacity="0.6"' if 2 in style else ""
            if style.get("box"):
                boxes.append((column, len(text), style["box"]))
            if text.strip():
                lead = len(text) - len(text.lstrip())
                stripped = html.escape(text.strip()).replace(" ", "\u00a0")  # Blanks would be collapsed.
                parts.append(f'<tspan x="{(column + lead) * CELL + 16:.1f}" textLength="{len(text.strip()) * CELL:.1f}"'
                             f'{attributes}>{stripped}</tspan>')
            column += len(text)
    return "".join(parts), boxes


def picture(frame):
    lines = frame.split("\n")
    while lines and not re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", lines[-1]).strip():
        lines.pop()
    height = len(lines) * LINE + 32
    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {COLUMNS * CELL + 32:.0f} {height}" '
           'font-family="ui-monospace, SFMono-Regular, Menlo, Consolas, \'DejaVu Sans Mono\', monospace" '
           'font-size="14" fill="#cdd9e5" xml:space="preserve">',
           "<title>quorum demo: node 1 is cut off and has no quorum</title>",
           '<rect width="100%" height="100%" rx="8" fill="#1c2128"/>']
    for at, line in enumerate(lines):
        text, boxes = span(line)
        for column, width, colour in boxes:
            out.append(f'<rect x="{column * CELL + 16:.1f}" y="{at * LINE + 16}" width="{width * CELL:.1f}" '
                       f'height="{LINE}" fill="{colour}" shape-rendering="crispEdges"/>')
        if text:
            out.append(f'<text y="{at * LINE + 30}">{text}</text>')
    return "\n".join(out) + "\n</svg>\n"


frames = [frame for frame in run().split("\x1b[H") if SAID in frame and "What node" not in frame]
target = ROOT / "assets/demo.svg"
target.write_text(picture(frames[-1]), encoding="utf-8")
print(f"{target}: {target.stat().st_size} bytes")
