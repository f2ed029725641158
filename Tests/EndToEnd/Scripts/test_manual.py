"""The checks of docs/generate and docs/site, and the option groups of the command-line reference."""

import importlib
from pathlib import Path

import pytest

LIBRARY = Path(__file__).resolve().parents[3] / "docs/lib"


@pytest.fixture
def load(monkeypatch):
    monkeypatch.syspath_prepend(LIBRARY)
    return importlib.import_module


@pytest.fixture
def docs(tmp_path):
    (tmp_path / "docs").mkdir()
    return tmp_path / "docs"


def text(words):
    return "word " * words + "\n\n"


def block(language, words):
    return f"```{language}\n{'code ' * words}\n```\n\n"


@pytest.mark.parametrize(
    ("section", "page", "count"),
    [
        ("Guides: agents", text(1000) + block("sh", 50) + "## Reference\n\n" + text(50), None),
        ("Guides: agents", text(1001), 1001),
        ("Paths", text(1001), 1001),
        ("Guides", text(999) + "## Reference\n\n## Next\n", 1001),
        ("Guides", text(1000) + "```text\n## Reference\n```\n\n" + text(1), 1001),
        ("Reference", text(1001), None),
    ],
    ids=["at the limit", "above it", "in a path", "reference is not last", "heading in code", "no guide"],
)
def test_a_guide_has_at_most_1000_words_of_prose(load, docs, section, page, count):
    (docs / "README.md").write_text(f"## {section}\n\n| [A](a.md) | and [again](a.md#next) |\n")
    (docs / "a.md").write_text(page)
    found = [problem.partition(" outside")[0] for problem in load("lengths").problems(docs.parent)]
    assert found == ([f"docs/a.md has {count} words"] if count else [])


@pytest.mark.parametrize(
    ("pages", "problem"),
    [
        ([text(500) + block("python", 500) + block("ts", 9) + "## Reference\n\n" + text(9)] * 3, None),
        ([block("python", 2000) + text(1) + block("ts", 1000)], "has 3001 words with its code; the limit is 3000"),
        ([text(1)] * 4, "has 4 pages; the limit is 3"),
    ],
    ids=["at the limit", "no pair", "four pages"],
)
def test_a_path_has_at_most_three_pages_and_3000_words(load, docs, pages, problem):
    for number, page in enumerate(pages):
        (docs / f"{number}.md").write_text(page)
    links = ", ".join(f"[Page]({number}.md)" for number in range(len(pages)))
    (docs / "README.md").write_text(f"## Paths\n\n| Chat | {links} | [Example](chat.py) |\n")
    assert list(load("lengths").problems(docs.parent)) == ([f'the path "Chat" {problem}'] if problem else [])


def test_recorded_pages_and_anchors_must_stay(load, docs):
    (docs / "a.md").write_text('# A\n\n## Limits\n\n## Limits\n\n<a id="moved"></a>\n\n```sh\n# gone\n```\n')
    (docs / "kept.txt").write_text("# A comment\na.md a limits limits-1 moved gone\nb.md b\n")
    anchor, page = load("links").removed(docs, docs / "kept.txt")
    assert anchor.startswith("docs/a.md lost anchors that others may link to: gone;")
    assert page.startswith("docs/b.md was removed")


def test_options_that_many_commands_take_together_are_stated_once(load):
    commands, references = load("commands"), load("references")
    url, timeout, force = (commands.Argument(name, "", name) for name in ("--url", "--timeout", "--force"))
    task = commands.Argument("<id>", "", None)
    clients = [commands.Command(f"amas c{number}", "", [], "", [task, url, timeout], []) for number in range(8)]
    other = commands.Command("amas other", "", [], "", [timeout, force], [])
    groups = references.option_groups(commands.Command("amas", "", [], "", [], [other, *clients]))
    assert [group.options for group in groups] == [[url, timeout]]
    assert list(references.command_blocks(clients[0], groups))[-2:] == [
        references.argument_table([task]),
        "Common options: [`--url`, `--timeout`](#--url---timeout).",
    ]
    assert list(references.command_blocks(other, groups))[-1] == references.argument_table([timeout, force])


@pytest.mark.parametrize(
    ("source", "converted"),
    [
        ("## `a.b` c\n## `a.b` c", "## `a.b` c { #ab-c }\n## `a.b` c { #ab-c-1 }"),
        (
            "```python\n# a\n```\n\n```ts\nb\n```",
            '\n=== "Python"\n\n    ```python\n    # a\n    ```\n\n\n=== "TypeScript"\n\n    ```ts\n    b\n    ```\n',
        ),
        ("```python\na\n```\n\nOr:\n\n```ts\nb\n```", None),
        ("A:\n1. b\n   - c\n\n```yaml\n  - d\n```", "A:\n\n1. b\n    - c\n\n```yaml\n  - d\n```"),
        ("1. a\n\n   ```sh\n   b\n   ```", "1. a\n\n    ```sh\n    b\n    ```"),
        ("| `a\\|b` | c\\|d |", "| `a|b` | c\\|d |"),
    ],
    ids=["anchors", "tabs", "no pair", "lists", "code in a list", "bars"],
)
def test_the_site_reads_githubs_markdown(load, source, converted):
    assert load("site_markdown").convert(source) == (converted or source)


def test_the_site_fails_on_broken_links_and_on_other_hosts(load, tmp_path):
    (tmp_path / "a.html").write_text(
        '<a id="x"></a><a href="#x"></a><a href="a.html#y"></a><a href="b.html"></a>'
        '<a href="https://example.com"></a><script src="//example.com/c.js"></script>'
    )
    assert sorted(load("links").broken_in_site(tmp_path)) == [
        "a.html loads //example.com/c.js from another host",
        "a.html: broken link a.html#y: no such anchor",
        "a.html: broken link b.html: no such file",
    ]
