"""A lambda passes arguments on, so what is written in it counts as arguments when two versions are compared."""

import dis
import functools
import types
import zlib
from collections.abc import Iterator


def lambda_digest(function: object) -> str:
    """Empty for any other function."""
    while isinstance(function, functools.partial):
        function = function.func
    if isinstance(function, types.FunctionType) and function.__name__ == "<lambda>":
        return _digest_of(function.__code__)
    return ""


@functools.lru_cache(maxsize=1_024)
def _digest_of(code: types.CodeType) -> str:
    return f"{zlib.crc32(ascii(list(_words(code))).encode()):08x}"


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
