"""The calls that a branch knows to have returned. A recorded call stores them, and so fixes the order of effects."""

from collections.abc import Iterable
from typing import NamedTuple

# Older ones are found through these.
MOST_PREDECESSORS: int = 8


class Predecessor(NamedTuple):
    # The tick at which it has returned.
    returned: int
    # A digest of its stored name.
    name: str


Predecessors = tuple[Predecessor, ...]


def merged(first: Predecessors, second: Iterable[Predecessor]) -> Predecessors:
    return tuple(sorted({*first, *second})[-MOST_PREDECESSORS:])
