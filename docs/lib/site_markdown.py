"""Converts GitHub's Markdown, in which the manual is written, to the dialect of the site's generator."""

import re
import textwrap
from collections.abc import Callable

import links

LIST_ITEM = re.compile(r" *([-*]|\d+\.) ")


def replace_links(text: str, replace: Callable[[str], str]) -> str:
    """Replaces the destination of each link outside code."""
    code = [match.span() for match in links.FENCED_BLOCK.finditer(text)]
    code += [match.span() for match in links.CODE_SPAN.finditer(text)]

    def replaced(match: re.Match[str]) -> str:
        if any(start <= match.start() < end for start, end in code):
            return match[0]
        link = match[1] or match[2]
        return match[0].removesuffix(link) + replace(link)

    return links.LINK.sub(replaced, text)


def tabs(pair: re.Match[str]) -> str:
    sides = [("Python", pair["python"]), ("TypeScript", pair["ts"])]
    return "".join(f'\n{pair[2]}=== "{name}"\n\n{textwrap.indent(code, "    ")}\n' for name, code in sides)


def convert(text: str) -> str:
    lines = text.split("\n")
    prose = links.blank_code(text)
    for number, anchor in links.heading_anchors(prose):
        lines[number] += f" {{ #{anchor} }}"
    # The generator nests by four spaces, and needs an empty line before a list and around its blocks.
    margins: list[int] = []  # where the text of each open list item starts
    previous = ""
    for number, (line, outside_code) in enumerate(zip(lines, prose.split("\n"), strict=True)):
        indent = len(line) - len(line.lstrip(" "))
        if outside_code or line.lstrip().startswith("```"):
            margins = [margin for margin in margins if margin <= indent]
        if margins and line:
            line = "    " * len(margins) + line[margins[-1] :]
        if item := LIST_ITEM.match(outside_code):
            margins.append(item.end())
            if previous and not LIST_ITEM.match(previous):
                line = "\n" + line
        if outside_code.startswith("|"):
            # Its tables take a bar in a code span literally, and so they would show the backslash.
            line = links.CODE_SPAN.sub(lambda span: span[0].replace("\\|", "|"), line)
        previous = lines[number].strip()
        lines[number] = line
    return links.LANGUAGE_PAIR.sub(tabs, "\n".join(lines))
