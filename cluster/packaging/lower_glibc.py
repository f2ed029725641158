"""Makes ELF files load with an older glibc than they were linked to. usage: lower_glibc.py VERSION FILE...

It fails for a file that uses a newer function without a replacement. patchelf can clear a symbol's version, but leaves
the file's requirement of that version.
"""

import struct
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

# glibc_compat.c has the first two. An older glibc has the others, under an earlier version.
REPLACED: frozenset[str] = frozenset({"arc4random", "arc4random_buf", "hypot", "hypotf"})
ELF_64_LITTLE_ENDIAN: bytes = b"\x7fELF\x02\x01"
SYMBOLS: int = 11
REQUIREMENTS: int = 0x6FFFFFFE
SYMBOL_VERSIONS: int = 0x6FFFFFFF
SYMBOL_BYTES: int = 24
UNVERSIONED: int = 1


class Section(NamedTuple):
    name: int
    kind: int
    flags: int
    address: int
    offset: int
    size: int
    link: int
    entries: int


class Requirement(NamedTuple):
    """An `Elf64_Vernaux`, with its place in the file."""

    offset: int
    hash: int
    version_index: int
    name: int


class ElfFile:
    def __init__(self, content: bytes) -> None:
        if not content.startswith(ELF_64_LITTLE_ENDIAN):
            raise ValueError("it is no 64-bit little-endian ELF file")
        self.content: bytearray = bytearray(content)
        start, size, count = struct.unpack_from("<40xQ10xHH", content)
        sections = [Section(*struct.unpack_from("<IIQQQQII", content, start + size * n)) for n in range(count)]
        self._sections: dict[int, Section] = {section.kind: section for section in sections}
        self._strings: int = sections[self._sections[SYMBOLS].link].offset

    def lower(self, newest: tuple[int, ...]) -> None:
        for requirements in self._requirements_by_library():
            late = [each for each in requirements if self._is_newer(each, newest)]
            kept = [each for each in requirements if each not in late]
            for requirement in late:
                if not kept or self._text(requirement.name).startswith("GLIBC_ABI"):
                    raise ValueError(f"it needs {self._text(requirement.name)}")
                self._clear_symbols(requirement)
                # No symbol refers to the entry now, so it can repeat another one.
                struct.pack_into("<I", self.content, requirement.offset, kept[0].hash)
                struct.pack_into("<I", self.content, requirement.offset + 8, kept[0].name)

    def _text(self, offset: int) -> str:
        start = self._strings + offset
        return self.content[start : self.content.index(0, start)].decode()

    def _is_newer(self, requirement: Requirement, newest: tuple[int, ...]) -> bool:
        library, _, version = self._text(requirement.name).partition("_")
        return library == "GLIBC" and (not version[0].isdigit() or parse(version) > newest)

    def _requirements_by_library(self) -> Iterator[list[Requirement]]:
        section = self._sections.get(REQUIREMENTS)
        if not section:
            return
        library = section.offset
        for _ in range(section.entries):
            count, first, next_library = struct.unpack_from("<2xH4xII", self.content, library)
            requirements = []
            offset = library + first
            for _ in range(count):
                digest, version_index, name, following = struct.unpack_from("<I2xHII", self.content, offset)
                requirements.append(Requirement(offset, digest, version_index, name))
                offset += following
            yield requirements
            library += next_library

    def _clear_symbols(self, requirement: Requirement) -> None:
        symbols = self._sections[SYMBOLS]
        for number in range(symbols.size // SYMBOL_BYTES):
            place = self._sections[SYMBOL_VERSIONS].offset + 2 * number
            if struct.unpack_from("<H", self.content, place)[0] != requirement.version_index:
                continue
            name = self._text(struct.unpack_from("<I", self.content, symbols.offset + SYMBOL_BYTES * number)[0])
            if name not in REPLACED:
                raise ValueError(f"it needs {name} of {self._text(requirement.name)}")
            struct.pack_into("<H", self.content, place, UNVERSIONED)


def parse(version: str) -> tuple[int, ...]:
    return tuple(map(int, version.split(".")))


def main(version: str, *paths: str) -> None:
    for path in map(Path, paths):
        try:
            file = ElfFile(path.read_bytes())
            file.lower(parse(version))
        except ValueError as error:
            sys.exit(f"error: {path.name} cannot run on glibc {version}: {error}; build the packages on Debian 12")
        path.write_bytes(file.content)


if __name__ == "__main__":
    main(*sys.argv[1:])
