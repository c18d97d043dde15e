"""Takes recipes from the pages, so that the tests run what users read."""
import re
import textwrap

from cluster import REPOSITORY


def block(page, words):
    """The one block of code that has these words, whether it is fenced or indented."""
    found = re.findall(r"^```\w*\n((?s:.*?))^```|((?:^    .*\n)+)", (REPOSITORY / page).read_text(), re.MULTILINE)
    return _only([fenced or textwrap.dedent(indented) for fenced, indented in found], page, words)


def line(page, words):
    return _only(block(page, words).splitlines(), page, words).removeprefix("$ ")


def span(page, words):
    """The one piece of code within a sentence that has these words."""
    return _only(re.findall(r"`([^`\n]+)`", (REPOSITORY / page).read_text()), page, words)


def leader_source(source):
    """The lines that give quorum-leader@ a source and nothing else."""
    return block("docs/systemd.md", '--leader-source pacemaker"').replace("pacemaker", source)


def _only(texts, page, words):
    found = {text for text in texts if words in text}
    assert len(found) == 1, f"{page} has {len(found)} recipes with '{words}'"
    return found.pop()
