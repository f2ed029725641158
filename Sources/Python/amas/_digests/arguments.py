"""A short digest of each argument, with which an error names the one that differs. It decides no match."""

import functools
import inspect
import types
import zlib
from collections.abc import Sequence
from typing import Any

from .subjects import MOST_VARIABLES

DIGITS: int = 3


def argument_digests(tokens: Sequence[Sequence[str]]) -> str:
    """`tokens` has the plain data of each variable."""
    checksums = (zlib.crc32("\0".join(each).encode(errors="replace")) for each in tokens[:MOST_VARIABLES])
    return "".join(f"{checksum:08x}"[:DIGITS] for checksum in checksums)


def split_digests(digests: str) -> list[str]:
    return [digests[start : start + DIGITS] for start in range(0, len(digests), DIGITS)]


def variable_names(function: Any, positional: int, keywords: Sequence[str]) -> list[str]:
    """In the order in which a fingerprint reads the variables."""
    while isinstance(function, functools.partial):
        positional += len(function.args)
        keywords = [*function.keywords, *keywords]
        function = function.func
    parameters = _positional_parameters(function)
    names = [f"the argument {name!r}" for name in parameters[:positional]]
    names += [f"argument {index + 1}" for index in range(len(names), positional)]
    names += [f"the argument {name!r}" for name in sorted(set(keywords))]
    if not isinstance(function, types.FunctionType):
        return [*names, "the object whose method it calls"]
    code = function.__code__
    defaults = code.co_varnames[code.co_argcount - len(function.__defaults__ or ()) : code.co_argcount]
    return names + [f"the variable {name!r}" for name in (*defaults, *code.co_freevars)]


def _positional_parameters(function: Any) -> list[str]:
    try:
        parameters = inspect.signature(function).parameters.values()
    except (TypeError, ValueError):
        return []
    return [each.name for each in parameters if each.kind in (each.POSITIONAL_ONLY, each.POSITIONAL_OR_KEYWORD)]
