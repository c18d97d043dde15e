#!/usr/bin/env python3
"""Checks each link of a built site that stays inside of it: the file is there, and so is the heading."""
import html.parser
import pathlib
import sys
import urllib.parse

SITE = pathlib.Path(sys.argv[1]).resolve()


class Page(html.parser.HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.links, self.ids = [], set()
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, _, attributes):
        for name, value in attributes:
            if name in ("id", "name") and value:
                self.ids.add(value)
            elif name in ("href", "src") and value:
                self.links.append(value)


pages = {path: Page(path) for path in SITE.rglob("*.html")}
faults = checked = 0
for path, page in pages.items():
    for link in page.links:
        parts = urllib.parse.urlsplit(link)
        if parts.scheme or parts.netloc:
            continue
        checked += 1
        target = (path.parent / urllib.parse.unquote(parts.path)).resolve() if parts.path else path
        if target.is_dir():
            target /= "index.html"
        anchor = urllib.parse.unquote(parts.fragment)
        if not target.is_relative_to(SITE) or not target.exists():
            fault = "no such file"
        elif anchor and target in pages and anchor not in pages[target].ids:
            fault = "no such heading"
        else:
            continue
        faults += 1
        print(f"{path.relative_to(SITE)}: {link}: {fault}", file=sys.stderr)
if not pages:
    print(f"{SITE}: no pages", file=sys.stderr)
print(f"docs: {len(pages)} pages, {checked} links, {faults} broken")
sys.exit(1 if faults or not pages else 0)
