"""The calls that a branch knows to have returned. A recorded call stores them, and so fixes the order of effects."""

from collections.abc import Iterable
from typing import NamedTuple

# If a call has this many, everything that had returned before the oldest of them precedes it too.
MOST_PREDECESSORS: int = 8


class Predecessor(NamedTuple):
    # The tick at which it has returned.
    returned: int
    # A digest of its stored name.
    name: str
    # In a backtest: the records that had preceded the run's effects up to the end of this call, with one bit each.
    overtaken: int


Predecessors = tuple[Predecessor, ...]


def merged(first: Predecessors, second: Iterable[Predecessor]) -> Predecessors:
    ordered = sorted({*first, *second})
    while len(ordered) > MOST_PREDECESSORS:
        dropped = ordered.pop(0)
        ordered[0] = ordered[0]._replace(overtaken=ordered[0].overtaken | dropped.overtaken)
    return tuple(ordered)
