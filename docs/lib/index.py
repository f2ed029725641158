"""Reads docs/README.md, whose tables are the only list of the manual's pages."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import links


@dataclass(frozen=True)
class Row:
    section: str
    cells: list[str]  # without the syntax of links
    pages: list[Path]
    subjects: list[Path]  # the pages that the first cell links to


def rows(root: Path) -> Iterator[Row]:
    """The table rows that link to pages, with the `##` heading above them."""
    index = root / "docs/README.md"

    def pages(text: str) -> list[Path]:
        targets = (links.target_of(root, index, match[1] or match[2]) for match in links.LINK.finditer(text))
        return list(dict.fromkeys(each for each in targets if each and each.suffix == ".md" and each.is_file()))

    section = ""
    for line in links.prose(index).splitlines():
        if line.startswith("## "):
            section = line.removeprefix("## ").strip()
        elif section and line.startswith("|") and (linked := pages(line)):
            cells = re.split(r"(?<!\\)\|", line.strip("| "))
            texts = [re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", cell).strip() for cell in cells]
            yield Row(section, texts, linked, pages(cells[0]))
