"""Prints one value per line: a description, a tab, and the bytes of the official Neo4j driver in hexadecimal."""

import random
import struct

from neo4j._codec.packstream import Structure
from neo4j._codec.packstream.v1 import Packer

generator = random.Random(1)
SIZES = [0, 1, 15, 16, 255, 256, 65535, 65536]
INTEGERS = [sign * 2**bits + step for bits in (0, 4, 7, 15, 31) for sign in (1, -1) for step in (-1, 0, 1)]
INTEGERS += [2**63 - 1, -(2**63)]


def random_value(depth: int) -> object:
    size = generator.randrange(5)
    makers = [
        lambda: generator.choice([None, True, False]),
        lambda: generator.randrange(-(2**63), 2**63) >> generator.randrange(64),
        lambda: generator.uniform(-1e9, 1e9),
        lambda: "".join(generator.choices("a\0ß日😀", k=generator.randrange(20))),
        lambda: generator.randbytes(size),
        lambda: [random_value(depth - 1) for _ in range(size)],
        lambda: {f"k{index}": random_value(depth - 1) for index in range(size)},
        lambda: Structure(b"N", *[random_value(depth - 1) for _ in range(size)]),
    ]
    return generator.choice(makers if depth else makers[:5])()


def describe(value: object) -> str:
    match value:
        case None | bool() | int():
            return str(value).lower()
        case float():
            return f"f{struct.unpack('>Q', struct.pack('>d', value))[0]}"
        case str():
            return f"s{value.encode().hex()}"
        case bytes():
            return f"b{value.hex()}"
        case list():
            return f"[{','.join(map(describe, value))}]"
        case dict():
            return "{" + ",".join(f"{key}:{describe(item)}" for key, item in value.items()) + "}"
    return f"{value.tag[0]}{describe(value.fields)}"


values = [*INTEGERS, -0.0, float("inf"), 5e-324, *(random_value(4) for _ in range(500))]
for size in SIZES:
    values += ["x" * size, bytes(size), [1] * size]
values += [{f"{index:03}": 1 for index in range(size)} for size in SIZES if size <= 256]
for value in values:
    buffer = Packer.new_packable_buffer()
    Packer(buffer).pack(value)
    print(describe(value), buffer.data.hex(), sep="\t")
