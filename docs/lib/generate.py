"""Writes or checks the generated pages; run by docs/generate. usage: generate.py write|check AMAS"""

import sys
from collections.abc import Iterator
from pathlib import Path

import lengths
import links
import references

ROOT = Path(__file__).resolve().parents[2]
INDEX = ROOT / "docs/README.md"
README_LIMIT_BYTES = 8000


def problems(generated: dict[str, str]) -> Iterator[str]:
    for name, text in generated.items():
        if not (ROOT / name).exists() or (ROOT / name).read_text(encoding="utf-8") != text:
            yield f"{name} is stale; run docs/generate"
    readme = ROOT / "README.md"
    if (size := readme.stat().st_size) > README_LIMIT_BYTES:
        yield f"README.md is {size} bytes; the limit is {README_LIMIT_BYTES}. Move details to a page in docs/."
    pages = sorted(ROOT.glob("docs/**/*.md"))
    for page in [readme, *pages]:
        yield from links.broken(ROOT, page)
    listed = {target for _, _, target in links.relative_links(ROOT, INDEX)}
    for page in pages:
        # The README of an example belongs to the project that `amas new` creates.
        if page != INDEX and page not in listed and not page.is_relative_to(ROOT / "docs/examples"):
            yield f"{page.relative_to(ROOT)} is missing from docs/README.md; add a row that says what it answers"
    yield from lengths.problems(ROOT)
    yield from links.removed(ROOT / "docs", ROOT / "docs/lib/kept-anchors.txt")


def main(mode: str, amas: str) -> None:
    generated = {"docs/cli.md": references.cli(amas), "docs/settings.md": references.settings(amas)}
    if mode == "write":
        for name, text in generated.items():
            (ROOT / name).write_text(text, encoding="utf-8")
    elif found := list(problems(generated)):
        sys.exit("\n".join(f"error: {problem}" for problem in found))


if __name__ == "__main__":
    main(*sys.argv[1:])
