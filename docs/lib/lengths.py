"""Checks that the guides and the reading paths of the index are short."""

import re
from collections.abc import Iterator
from pathlib import Path

import index
import links

GUIDE_WORDS = 1000
PATH_PAGES = 3
PATH_WORDS = 3000


def without_reference(page: Path) -> str:
    """The text of a page up to its last section, if that is "Reference"."""
    lines = page.read_text(encoding="utf-8").split("\n")
    sections = [number for number, line in enumerate(links.prose(page).split("\n")) if line.startswith("## ")]
    if sections and lines[sections[-1]].strip() == "## Reference":
        del lines[sections[-1] :]
    return "\n".join(lines)


def words(text: str) -> int:
    """Anchors and lone punctuation, such as the bars of a table, are not words."""
    return sum(1 for word in re.sub(r"<a [^>]*></a>", "", text).split() if re.search(r"\w", word))


def prose_words(page: Path) -> int:
    return words(links.FENCED_BLOCK.sub("", without_reference(page)))


def words_to_read(page: Path) -> int:
    """With the code, of which a reader sees one language."""
    return words(re.sub(r"```+\w*", "", links.LANGUAGE_PAIR.sub(r"\g<python>", without_reference(page))))


def problems(root: Path) -> Iterator[str]:
    rows = [row for row in index.rows(root) if row.section.startswith(("Guides", "Paths"))]
    for page in dict.fromkeys(page for row in rows for page in row.pages):
        if (count := prose_words(page)) > GUIDE_WORDS:
            yield (
                f"{page.relative_to(root)} has {count} words outside code blocks; the limit is {GUIDE_WORDS}. "
                "Move details to docs/reference."
            )
    for row in rows:
        if not row.section.startswith("Paths"):
            continue
        if len(row.pages) > PATH_PAGES:
            yield f'the path "{row.cells[0]}" has {len(row.pages)} pages; the limit is {PATH_PAGES}'
        if (count := sum(map(words_to_read, row.pages))) > PATH_WORDS:
            yield f'the path "{row.cells[0]}" has {count} words with its code; the limit is {PATH_WORDS}'
