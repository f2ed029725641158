"""Builds .build/site; run by docs/site. usage: build_site.py NODE TSC

The site has the layout of the repository. Each page is there as HTML and as Markdown.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote, urlsplit

import index
import links
import package_reference
import site_markdown

ROOT = Path(__file__).resolve().parents[2]
WORK = ROOT / ".build/site-source"
SITE = ROOT / ".build/site"
IMAGES = {".gif", ".jpg", ".png", ".svg"}
LANGUAGES = {".cfg": "text", ".conf": "nginx", ".yml": "yaml", ".py": "python", "": "text"}


@dataclass(frozen=True)
class Listing:
    """A page in the navigation and in llms.txt."""

    title: str
    name: Path
    description: str


def name_of(source: Path) -> Path:
    """Where a file or directory of the repository is in the site. Code and directories become pages."""
    name = source.relative_to(ROOT)
    if source.is_dir():
        return name / "directory-listing.md"
    if source.name == "README.md":
        return name.with_name("index.md")
    return name if source.suffix in {".md", *IMAGES} else name.with_name(f"{name.name.replace('.', '-')}.md")


def markdown_of(source: Path) -> str:
    title = f"# `{source.relative_to(ROOT)}`\n\n"
    if source.is_dir():
        files = sorted(
            each for each in source.iterdir() if not each.name.startswith((".", "__pycache__", "node_modules"))
        )
        return title + "".join(f"- [`{each.name}`]({quote(f'{source.name}/{each.name}')})\n" for each in files)
    text = source.read_text(encoding="utf-8")
    if source.suffix == ".md":
        return text
    fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", text))])
    return f"{title}{fence}{LANGUAGES.get(source.suffix, source.suffix[1:])}\n{text.rstrip()}\n{fence}\n"


def collect() -> tuple[dict[Path, str], set[Path]]:
    """The pages by name, and the images: the manual, and everything that its links lead to."""
    pages: dict[Path, str] = {}
    images: set[Path] = set()
    pending = [ROOT / "README.md", *sorted(ROOT.glob("docs/**/*.md"))]

    def follow(link: str) -> str:
        target = links.target_of(ROOT, source, link)
        if target is None or link.startswith("#"):
            return link
        if not target.is_relative_to(ROOT) or not target.exists():
            sys.exit(f"error: {source.relative_to(ROOT)}: broken link {link}: no such file in the repository")
        pending.append(target)
        path = quote(os.path.relpath(name_of(target), name_of(source).parent))
        return f"{path}#{fragment}" if (fragment := urlsplit(link).fragment) else path

    while pending:
        source = pending.pop()
        if source.suffix in IMAGES:
            images.add(name_of(source))
        elif name_of(source) not in pages:
            pages[name_of(source)] = site_markdown.replace_links(markdown_of(source), follow)
    return pages, images


def manual_sections(pages: dict[Path, str]) -> dict[str, list[Listing]]:
    """A page is listed once: by the first row whose first cell links to it, or else by the first row that does."""
    rows = list(index.rows(ROOT))
    homes: dict[Path, index.Row] = {ROOT / "README.md": index.Row("", [], [], [])}
    for row in rows:
        homes = dict.fromkeys(row.subjects, row) | homes
    for row in rows:
        homes = dict.fromkeys(row.pages, row) | homes
    sections: dict[str, list[Listing]] = {}
    for row in rows:
        for page in (page for page in row.pages if homes[page] is row):
            heading = re.search(r"^# +(.*)", pages[name_of(page)], re.MULTILINE)
            title = heading[1].replace("`", "") if heading else page.stem
            description = row.cells[1] if page in row.subjects and row.cells[1:] else row.cells[0]
            sections.setdefault(row.section, []).append(Listing(title, name_of(page), description))
    return sections


def llms_text(home: str, sections: dict[str, list[Listing]]) -> str:
    """The format is that of llmstxt.org."""
    title, summary, *_ = home.split("\n\n")
    summary = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", " ".join(summary.split()))
    blocks = [title, f"> {re.sub(r'(?<=[.]) [^.]*:$', '', summary)}"]
    for section, listings in sections.items():
        lines = [f"- [{each.title}]({each.name}): {each.description}" for each in listings]
        blocks += [f"## {section}", "\n".join(lines)]
    return "\n\n".join(blocks) + "\n"


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")


def main(node: str, tsc: str) -> None:
    pages, images = collect()
    start = [Listing("Home", Path("index.md"), "What AMAS is, and its limits")]
    start.append(Listing("All pages", Path("docs/index.md"), "What each page answers"))
    sections = manual_sections(pages)
    for title, language, modules in [
        ("Python", "python", package_reference.python_modules(ROOT)),
        ("TypeScript", "ts", package_reference.typescript_modules(ROOT, node, tsc)),
    ]:
        for module in modules:
            name = Path(f"packages/{title.lower()}/{re.sub('[./]', '-', module.name)}.md")
            pages[name] = package_reference.page(module, language)
            listing = Listing(module.name, name, f"The public names of this {title} module")
            sections.setdefault(f"{title} package", []).append(listing)

    shutil.rmtree(WORK, ignore_errors=True)
    for name, text in pages.items():
        # Manifests and sources from outside the manual would crowd its pages out of the search results.
        is_searched = name.parts[0] in ("docs", "packages", "index.md") or (ROOT / name).exists()
        header = "" if is_searched else "---\nsearch: {exclude: true}\n---\n"
        write(WORK / "pages" / name, header + site_markdown.convert(text))
    for name in images:
        (WORK / "pages" / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, WORK / "pages" / name)
    shutil.copy(ROOT / "docs/lib/site.css", WORK / "pages")
    navigation: list[object] = [{each.title: str(each.name)} for each in start]
    navigation += [{title: [{each.title: str(each.name)} for each in listed]} for title, listed in sections.items()]
    write(WORK / "mkdocs.yml", f"{(ROOT / 'docs/lib/site.yml').read_text()}nav: {json.dumps(navigation)}\n")
    if subprocess.run([sys.executable, "-m", "zensical", "build", "--strict"], cwd=WORK).returncode:
        sys.exit(f"error: the generator failed; the pages that it names are in {WORK / 'pages'}")

    built = WORK / "site"
    for name, text in pages.items():
        write(built / name, text)
    write(built / "llms.txt", llms_text(pages[Path("index.md")], {"Overview": start, **sections}))
    if found := sorted(links.broken_in_site(built)):
        sys.exit("\n".join(f"error: {problem}" for problem in found))
    shutil.rmtree(SITE, ignore_errors=True)
    built.rename(SITE)


if __name__ == "__main__":
    main(*sys.argv[1:])
