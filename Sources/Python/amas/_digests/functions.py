"""Digests of a checkpoint's function, with which two versions are compared.

A lambda passes arguments on, so what is written in it counts as arguments. Of any other function, only the name counts.
"""

import dis
import functools
import types
import zlib
from collections.abc import Iterator


def function_digests(function: object) -> tuple[str, str]:
    """The digests of a lambda's body and of another function's name. One of them is empty."""
    while isinstance(function, functools.partial):
        function = function.func
    if isinstance(function, types.FunctionType) and function.__name__ == "<lambda>":
        return _digest_of(function.__code__), ""
    name = str(getattr(function, "__qualname__", None) or type(function).__qualname__)
    return "", _digest_of_name(name)


@functools.lru_cache(maxsize=1_024)
def _digest_of_name(name: str) -> str:
    return _checksum(name.rpartition("<locals>.")[2])


def _checksum(value: object) -> str:
    return f"{zlib.crc32(ascii(value).encode()):08x}"


@functools.lru_cache(maxsize=1_024)
def _digest_of(code: types.CodeType) -> str:
    return _checksum(list(_words(code)))


def _words(code: types.CodeType) -> Iterator[object]:
    """The names and constants, without the instructions, which change with every release of Python."""
    yield from code.co_names + code.co_freevars
    for instruction in dis.get_instructions(code):
        if instruction.opcode in dis.hasconst:
            value = code.co_consts[instruction.arg or 0]
        elif instruction.opname == "LOAD_SMALL_INT":
            value = instruction.arg
        else:
            continue
        if isinstance(value, types.CodeType):
            yield from _words(value)
        else:
            # The order of a set differs between processes.
            yield sorted(map(ascii, value)) if isinstance(value, frozenset) else value
