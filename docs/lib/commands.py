"""The command tree of an amas binary, read from `--experimental-dump-help`."""

import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

# Every command has these; the references mention them once.
BUILT_IN_FLAGS = {"help", "version"}


@dataclass(frozen=True)
class Argument:
    syntax: str  # as in "-o, --output <output>"
    description: str
    option: str | None  # as in "--output"; None for a positional argument


@dataclass(frozen=True)
class Command:
    name: str  # with its parents, as in "amas task submit"
    abstract: str
    paragraphs: list[str]
    usage: str
    arguments: list[Argument]
    subcommands: list["Command"]

    def walk(self) -> Iterator["Command"]:
        yield self
        for subcommand in self.subcommands:
            yield from subcommand.walk()


def run(amas: str, *arguments: str) -> str:
    """Run amas with an empty environment, so that the output does not depend on the caller's."""
    return subprocess.run([amas, *arguments], check=True, stdout=subprocess.PIPE, encoding="utf-8", env={}).stdout


def load(amas: str) -> Command:
    return _command(json.loads(run(amas, "--experimental-dump-help"))["command"], parent="")


def _command(info: dict[str, Any], parent: str) -> Command:
    name = f"{parent} {info['commandName']}".strip()
    arguments = [
        argument
        for argument in info.get("arguments", [])
        if argument["shouldDisplay"] and not (argument["kind"] == "flag" and argument["valueName"] in BUILT_IN_FLAGS)
    ]
    subcommands = [
        _command(subcommand, name)
        for subcommand in info.get("subcommands", [])
        if subcommand["shouldDisplay"] and subcommand["commandName"] != "help"
    ]
    paragraphs = [" ".join(text.split()) for text in info.get("discussion", "").split("\n\n") if text.strip()]
    if aliases := info.get("aliases"):
        paragraphs.append(f"Aliases: {', '.join(aliases)}.")
    return Command(
        name=name,
        abstract=info.get("abstract", ""),
        paragraphs=paragraphs,
        usage=" ".join([name, *_usage(arguments), *(["<subcommand>"] if subcommands else [])]),
        arguments=[Argument(_syntax(argument), _description(argument), _option(argument)) for argument in arguments],
        subcommands=subcommands,
    )


def _usage(arguments: list[dict[str, Any]]) -> Iterator[str]:
    options = [argument for argument in arguments if argument["kind"] != "positional"]
    yield from (
        _syntax({**option, "names": [option["preferredName"]]}) for option in options if not option["isOptional"]
    )
    if any(option["isOptional"] for option in options):
        yield "[options]"
    for argument in arguments:
        if argument["kind"] == "positional":
            yield f"[{_syntax(argument)}]" if argument["isOptional"] else _syntax(argument)


def _names(argument: dict[str, Any]) -> list[str]:
    return [("--" if name["kind"] == "long" else "-") + name["name"] for name in argument.get("names", [])]


def _option(argument: dict[str, Any]) -> str | None:
    return max(_names(argument), key=len, default=None)


def _syntax(argument: dict[str, Any]) -> str:
    value = "" if argument["kind"] == "flag" else f"<{argument['valueName']}>"
    parts = [", ".join(sorted(_names(argument), key=len)), value, "..." if argument["isRepeating"] else ""]
    return " ".join(filter(None, parts))


def _description(argument: dict[str, Any]) -> str:
    parts = [argument.get("abstract", ""), argument.get("discussion", "")]
    if values := argument.get("allValues"):
        parts.append(f"Values: {', '.join(values)}.")
    if default := argument.get("defaultValue"):
        parts.append("Default: the current directory." if default == "." else f"Default: {default}.")
    return " ".join(" ".join(parts).split())
