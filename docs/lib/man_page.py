"""Prints the man page amas(1). usage: man_page.py AMAS VERSION DATE"""

import re
import sys
from collections.abc import Iterator

import commands


def roff(text: str) -> str:
    escaped = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq")
    escaped = re.sub(r"`([^`]+)`", r"\\fB\1\\fR", escaped)
    escaped = re.sub(r"[^\x00-\x7f]", lambda match: rf"\[u{ord(match[0]):04X}]", escaped)
    return rf"\&{escaped}" if escaped.startswith(".") else escaped


def body(command: commands.Command) -> Iterator[str]:
    for paragraph in filter(None, [command.abstract, *command.paragraphs]):
        yield from (".PP", roff(paragraph))
    for argument in command.arguments:
        yield from (".TP", roff(f"`{argument.syntax}`"), roff(argument.description) or r"\&")


def page(root: commands.Command, version: str, date: str) -> Iterator[str]:
    yield from (f'.TH AMAS 1 {date} "amas {version}" "AMAS Manual"', ".nh", ".ad l")
    yield from (".SH NAME", rf"amas \- {roff(root.abstract.rstrip('.'))}")
    yield from (".SH SYNOPSIS", roff(f"`{root.usage}`"))
    yield from (".SH DESCRIPTION", *body(root), ".PP", roff("Every command accepts `--help` and `--version`."))
    yield ".SH COMMANDS"
    for subcommand in root.subcommands:
        for command in subcommand.walk():
            yield from (f'.SS "{roff(command.name)}"', roff(f"`{command.usage}`"), *body(command))
    yield from (".SH FILES", ".TP", ".I /etc/amas/amas.yaml")
    yield roff("Configuration of amas.service. `amas config settings` lists all settings.")
    yield from (".TP", ".I /var/lib/amas", "Data and workspace of amas.service.")


if __name__ == "__main__":
    amas, version, date = sys.argv[1:]
    print(*page(commands.load(amas), version, date), sep="\n")
