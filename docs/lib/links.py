"""Finds the relative links in Markdown files, and those whose target file or anchor does not exist."""

import functools
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

FENCED_BLOCK = re.compile(r"^ *(`{3,}|~{3,}).*?^ *\1", re.MULTILINE | re.DOTALL)
CODE_SPAN = re.compile(r"(`+)[^\n]+?\1")
# Inline links and images, then the definitions of reference links.
LINK = re.compile(r"\]\(<?([^\s)>]+)|^ {0,3}\[[^\]^]+\]: +<?([^\s>]+)", re.MULTILINE)


def prose(path: Path) -> str:
    """The text of a file with code blocks blanked, so that line numbers are unchanged."""
    return FENCED_BLOCK.sub(lambda block: "\n" * block[0].count("\n"), path.read_text(encoding="utf-8"))


@functools.cache
def anchors(path: Path) -> set[str]:
    """Explicit anchors, and those that GitHub derives from headings."""
    text = prose(path)
    found = set(re.findall(r'<a (?:id|name)="([^"]+)"', text))
    seen: Counter[str] = Counter()
    for heading in re.findall(r"^#{1,6} +(.*?) *$", text, re.MULTILINE):
        slug = re.sub(r"\]\([^)]*\)|[^\w\- ]", "", heading.lower()).replace(" ", "-")
        found.add(f"{slug}-{seen[slug]}" if seen[slug] else slug)
        seen[slug] += 1
    return found


def relative_links(root: Path, page: Path) -> Iterator[tuple[int, str, Path]]:
    """The line number, the text and the target file of each link without a scheme or host."""
    text = CODE_SPAN.sub("", prose(page))
    for match in LINK.finditer(text):
        link = match[1] or match[2]
        url = urlsplit(link)
        if url.scheme or url.netloc:
            continue
        base = root if url.path.startswith("/") else page.parent
        target = (base / unquote(url.path).lstrip("/")).resolve() if url.path else page
        yield text.count("\n", 0, match.start()) + 1, link, target


def broken(root: Path, page: Path) -> Iterator[str]:
    for line, link, target in relative_links(root, page):
        url = urlsplit(link)
        if not target.is_relative_to(root) or not target.exists():
            yield f"{page.relative_to(root)}:{line}: broken link {link}: no such file in the repository"
        elif url.fragment and target.suffix == ".md" and unquote(url.fragment) not in anchors(target):
            yield f"{page.relative_to(root)}:{line}: broken link {link}: no such anchor"
