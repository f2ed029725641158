"""Renders the public names of the Python and TypeScript packages as Markdown, one page for each module."""

import json
import logging
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import griffe

SIGNATURE_WIDTH = 80


@dataclass
class Entry:
    """A module, or something that it declares."""

    name: str
    signature: str
    text: str
    fields: list[tuple[str, str]] = field(default_factory=list)  # declarations, with their descriptions
    members: list["Entry"] = field(default_factory=list)


class FailOnWarning(logging.Handler):
    def emit(self, record: logging.LogRecord) -> None:
        raise SystemExit(f"error: {record.getMessage()}")


def bullets(items: list[tuple[str, str]]) -> str:
    lines = (": ".join(filter(None, [f"`{code}`" if code else "", text])) for code, text in items)
    return "\n".join(f"- {' '.join(line.split())}" for line in lines)


def blocks(entry: Entry, language: str, level: int) -> Iterator[str]:
    yield f"{'#' * level} `{entry.name}`"
    if entry.signature:
        yield f"```{language}\n{entry.signature}\n```"
    yield entry.text
    if entry.fields:
        yield f"**{'Attributes' if language == 'python' else 'Properties'}:**\n\n{bullets(entry.fields)}"
    for member in sorted(entry.members, key=lambda each: each.name.lower()) if level == 1 else entry.members:
        yield from blocks(member, language, level + 1)


def page(module: Entry, language: str) -> str:
    return "\n\n".join(filter(None, blocks(module, language, 1))) + "\n"


def typescript_modules(root: Path, node: str, tsc: str) -> list[Entry]:
    command = [node, root / "docs/lib/typescript-reference.ts", tsc, root / ".build/typescript/node_modules/amas"]
    output = subprocess.run([str(each) for each in command], check=True, stdout=subprocess.PIPE).stdout
    modules: list[Entry] = json.loads(output, object_hook=lambda members: Entry(**members))
    return modules


def python_modules(root: Path) -> list[Entry]:
    """The public modules are those with `__all__`. They are parsed, so the frameworks need not be installed."""
    logging.getLogger("griffe").addHandler(FailOnWarning(logging.WARNING))
    package = griffe.load("amas", search_paths=[root / "Sources/Python"], allow_inspection=False)
    assert isinstance(package, griffe.Module)
    return [
        Entry(module.path, "", _text(module), members=[_entry(str(name), module[str(name)]) for name in module.exports])
        for module in sorted(_modules(package), key=lambda module: module.path)
        if module.exports
    ]


def _modules(module: griffe.Module) -> Iterator[griffe.Module]:
    yield module
    for member in module.members.values():
        if isinstance(member, griffe.Module) and not member.name.startswith("_"):
            yield from _modules(member)


def _target(member: griffe.Object | griffe.Alias) -> griffe.Object:
    return member.final_target if isinstance(member, griffe.Alias) else member


def _entry(name: str, member: griffe.Object | griffe.Alias) -> Entry:
    target = _target(member)
    if isinstance(target, griffe.Class):
        return _class_entry(name, target)
    if isinstance(target, griffe.Function):
        signatures = [_signature(each) for each in target.overloads or [target]]
        return Entry(name, "\n".join(signatures), _text(target))
    return Entry(name, _declaration(target), _text(target))


def _class_entry(name: str, target: griffe.Class) -> Entry:
    bases = ", ".join(str(base) for base in target.bases if isinstance(base, str) or "._" not in base.canonical_path)
    entry = Entry(name, f"class {name}({bases})" if bases else f"class {name}", _text(target))
    members = {**target.members, **target.inherited_members}
    if "__init__" in members and isinstance(constructor := _target(members["__init__"]), griffe.Function):
        entry.text = "\n\n".join(filter(None, [entry.text, _text(constructor)]))
        # A constructor without a description is called only by the package.
        if constructor.docstring or "**Arguments:**" in entry.text:
            entry.signature += f"\n\n{_call(name, constructor)}"
    described = {
        attribute.name: attribute.description
        for section in _sections(target)
        if isinstance(section, griffe.DocstringSectionAttributes)
        for attribute in section.value
    }
    for key, member in members.items():
        if key.startswith("_"):
            continue
        each = _target(member)
        if not isinstance(each, griffe.Attribute) or "property" in each.labels:
            entry.members.append(_entry(f"{name}.{key}", each))
        elif wrapped := re.fullmatch(r"_awaitable\((.*)\)", str(each.value)):
            entry.fields.append((key, f"`{wrapped[1]}` as a coroutine."))
        else:
            entry.fields.append((_declaration(each), _text(each) or described.get(key, "")))
    return entry


def _declaration(target: griffe.Object) -> str:
    if not isinstance(target, griffe.Attribute):
        return target.name
    text = f"{target.name}: {target.annotation}" if target.annotation else target.name
    # An assignment in a method is no default.
    has_default = target.value is not None and target.parent and "dataclass" in target.parent.labels
    return f"{text} = {target.value}" if has_default else text


def _signature(function: griffe.Function) -> str:
    keyword = "async def" if "async" in function.labels else "def"
    return _call(f"{keyword} {function.name}", function, f" -> {function.returns}" if function.returns else "")


def _call(head: str, function: griffe.Function, tail: str = "") -> str:
    kinds = griffe.ParameterKind
    parts: list[str] = []
    shown = [each for each in function.parameters if each.name not in ("self", "cls") and each.name[0] != "_"]
    for each in shown:
        if each.kind == kinds.keyword_only and not any(part.startswith("*") for part in parts):
            parts.append("*")
        stars = "*" if each.kind == kinds.var_positional else "**" if each.kind == kinds.var_keyword else ""
        default = f" = {each.default}" if each.default is not None and not stars else ""
        parts.append(f"{stars}{each.name}{f': {each.annotation}' if each.annotation else ''}{default}")
    if positional := sum(each.kind == kinds.positional_only for each in shown):
        parts.insert(positional, "/")
    line = f"{head}({', '.join(parts)}){tail}"
    if len(line) <= SIGNATURE_WIDTH:
        return line
    return "\n".join([f"{head}(", *(f"    {part}," for part in parts), f"){tail}"])


def _sections(target: griffe.Object) -> list[griffe.DocstringSection]:
    if not target.docstring:
        return []
    return griffe.parse_google(
        target.docstring, returns_multiple_items=False, returns_named_value=False, warn_missing_types=False
    )


def _text(target: griffe.Object) -> str:
    return "\n\n".join(block for section in _sections(target) for block in _section_blocks(section))


def _section_blocks(section: griffe.DocstringSection) -> Iterator[str]:
    label = f"**{section.title or section.kind.value.capitalize()}:**"
    match section:
        case griffe.DocstringSectionText():
            yield section.value
        case griffe.DocstringSectionAttributes():
            pass  # They are listed with their declarations.
        case griffe.DocstringSectionParameters() | griffe.DocstringSectionOtherParameters():
            yield from ("**Arguments:**", bullets([(each.name, each.description) for each in section.value]))
        case griffe.DocstringSectionRaises() | griffe.DocstringSectionWarns():
            yield from (label, bullets([(str(each.annotation), each.description) for each in section.value]))
        case griffe.DocstringSectionReturns() | griffe.DocstringSectionYields():
            yield " ".join([label, *(each.description for each in section.value)])
        case griffe.DocstringSectionAdmonition():
            yield from (label, section.value.description)
        case griffe.DocstringSectionExamples():
            yield label
            yield from (text if kind.value == "text" else f"```pycon\n{text}\n```" for kind, text in section.value)
        case _:
            raise SystemExit(f"error: the site cannot show the docstring section {label.strip('*:')}")
