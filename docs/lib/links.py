"""Finds the relative links in Markdown files, and those whose target file or anchor does not exist."""

import functools
import html
import os
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

FENCED_BLOCK = re.compile(r"^ *(`{3,}|~{3,}).*?^ *\1", re.MULTILINE | re.DOTALL)
# A python block that is directly followed by a ts block shows one example in both languages.
LANGUAGE_PAIR = re.compile(
    r"^(?P<python>( *)(`{3,})python\n(?:(?! *\3).*\n)*\2\3\n)\n*(?P<ts>\2(`{3,})ts\n(?:(?! *\5).*\n)*\2\5$)",
    re.MULTILINE,
)
CODE_SPAN = re.compile(r"(`+)[^\n]+?\1")
# Inline links and images, then the definitions of reference links.
LINK = re.compile(r"\]\(<?([^\s)>]+)|^ {0,3}\[[^\]^]+\]: +<?([^\s>]+)", re.MULTILINE)


def blank_code(text: str) -> str:
    """Code blocks become empty lines, so that line numbers are unchanged."""
    return FENCED_BLOCK.sub(lambda block: "\n" * block[0].count("\n"), text)


def prose(path: Path) -> str:
    return blank_code(path.read_text(encoding="utf-8"))


def slug(heading: str) -> str:
    return re.sub(r"<a [^>]*>|</a>|\]\([^)]*\)|[^\w\- ]", "", heading.lower()).replace(" ", "-")


def heading_anchors(text: str) -> Iterator[tuple[int, str]]:
    """The index of each heading's line in prose, and the anchor that GitHub derives from the heading."""
    seen: Counter[str] = Counter()
    for index, line in enumerate(text.split("\n")):
        if heading := re.fullmatch(r"#{1,6} +(.*?) *", line):
            name = slug(heading[1])
            yield index, f"{name}-{seen[name]}" if seen[name] else name
            seen[name] += 1


@functools.cache
def anchors(path: Path) -> set[str]:
    """Explicit anchors, and those of headings."""
    text = prose(path)
    return {*re.findall(r'<a (?:id|name)="([^"]+)"', text), *(anchor for _, anchor in heading_anchors(text))}


def target_of(root: Path, page: Path, link: str) -> Path | None:
    """The file that a link leads to, or None if the link has a scheme or a host."""
    url = urlsplit(link)
    if url.scheme or url.netloc:
        return None
    base = root if url.path.startswith("/") else page.parent
    return (base / unquote(url.path).lstrip("/")).resolve() if url.path else page


def relative_links(root: Path, page: Path) -> Iterator[tuple[int, str, Path]]:
    """The line number, the text and the target file of each link without a scheme or host."""
    text = CODE_SPAN.sub("", prose(page))
    for match in LINK.finditer(text):
        link = match[1] or match[2]
        if target := target_of(root, page, link):
            yield text.count("\n", 0, match.start()) + 1, link, target


def broken(root: Path, page: Path) -> Iterator[str]:
    for line, link, target in relative_links(root, page):
        url = urlsplit(link)
        if not target.is_relative_to(root) or not target.exists():
            yield f"{page.relative_to(root)}:{line}: broken link {link}: no such file in the repository"
        elif url.fragment and target.suffix == ".md" and unquote(url.fragment) not in anchors(target):
            yield f"{page.relative_to(root)}:{line}: broken link {link}: no such anchor"


def removed(docs: Path, record: Path) -> Iterator[str]:
    """The pages and anchors of the record that no longer exist. Each of its lines has a page and then its anchors."""
    for line in record.read_text(encoding="utf-8").splitlines():
        if line.startswith("#"):
            continue
        name, *kept = line.split()
        if not (docs / name).exists():
            yield f"docs/{name} was removed, but others may link to it; keep a page that links to its new place"
        elif missing := [anchor for anchor in kept if anchor not in anchors(docs / name)]:
            yield f'docs/{name} lost anchors that others may link to: {", ".join(missing)}; keep each as <a id="...">'


def broken_in_site(site: Path) -> Iterator[str]:
    """Checks the HTML, because the generator sees neither its theme's links nor what a page loads."""
    texts = {page: page.read_text(encoding="utf-8") for page in site.rglob("*.html") if page.name != "404.html"}
    anchors = {page: set(re.findall(r'<\w[^<>]* (?:id|name)="([^"]+)"', text)) for page, text in texts.items()}
    for page, text in texts.items():
        for tag, link in set(re.findall(r'<(\w+)[^<>]*?\s(?:href|src)="([^"]*)"', text)):
            url = urlsplit(html.unescape(link))
            target = Path(os.path.normpath(page.parent / unquote(url.path))) if url.path else page
            if url.netloc and tag != "a":
                yield f"{page.relative_to(site)} loads {link} from another host"
            elif not url.scheme and not url.netloc:
                if target not in anchors and not target.exists():
                    yield f"{page.relative_to(site)}: broken link {link}: no such file"
                elif url.fragment and unquote(url.fragment) not in anchors.get(target, ()):
                    yield f"{page.relative_to(site)}: broken link {link}: no such anchor"
