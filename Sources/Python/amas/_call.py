"""One call of a checkpoint or a wait, and the identity with which a replay recognises it."""

import functools
import json
import os
from collections.abc import Callable, Mapping, Sized
from concurrent.futures import Future
from typing import TYPE_CHECKING, NamedTuple

from ._branches import Branch, Fork, Level, tick
from ._cancellation import is_compensating
from ._collections import collections_in
from ._details import Details
from ._fingerprint import MUTATED, Fingerprint, fingerprint
from ._handlers import caught_error
from ._json import clean, encode
from ._subjects import Subjects, subjects_of
from .checkpoint import Checkpoint

if TYPE_CHECKING:
    from ._history import Entry

FORMAT: str = "python 1"
SITE_BYTES: int = 80
# The attempt, and a number that increases within it.
Ticket = tuple[int, int]


class Identity(NamedTuple):
    """What the `call` field of a stored checkpoint holds."""

    prefix: str
    # The name that the agent gave, without the prefix and the number.
    base: str
    path: str
    # Counts the calls of the branch with this name.
    position: int
    # Counts those that also have the same content digest.
    occurrence: int
    digests: Fingerprint
    subjects: Subjects
    # For messages only, since it changes with the code.
    site: str
    # The place among the calls of its level in the order of finishing.
    ticket: Ticket | None = None
    is_typed: bool = False
    details: Details = ()
    # True if the call has no value, but may have used its idempotency key.
    is_in_doubt: bool = False
    # The cancelled wait whose message this one has got.
    source: str = ""

    def to_text(self) -> str:
        """The prefix and the base are the start of the stored name, so their lengths are enough."""
        fields = self[2:] if self.source else self[2:-1]
        return encode([FORMAT, len(self.prefix), len(self.base), *fields]).decode()

    @staticmethod
    def from_text(name: str, text: str | None) -> "Identity | None":
        """None for a checkpoint that an earlier release or another library has stored."""
        if not text or not text.startswith(f'["{FORMAT}",'):
            return None
        _, start, length, path, position, occurrence, digests, subjects, site, *rest = json.loads(text)
        # JSON has turned the tuples into lists.
        rest = [tuple(field) if type(field) is list else field for field in rest]
        base = name[start : start + length]
        return Identity(
            name[:start], base, path, position, occurrence, Fingerprint(*digests), tuple(subjects), site, *rest
        )

    def describe(self) -> str:
        return f"call {self.position} of {self.base!r}{' in a parallel branch' if self.path else ''} at {self.site}"


class Call:
    def __init__(
        self,
        options: Checkpoint,
        branch: Branch,
        function: Callable[..., object],
        args: tuple[object, ...],
        kwargs: Mapping[str, object],
        site: tuple[str, int],
    ) -> None:
        self.options: Checkpoint = options
        self.branch: Branch = branch
        self.function: Callable[..., object] = function
        self.started: int = tick()
        # Set for a call from an `except` clause.
        self.reacts_to: BaseException | None = caught_error()
        self.is_compensation: bool = is_compensating(branch)
        prefixes = branch.level.attempt.prefixes
        reading = fingerprint(function, args, kwargs, prefixes)
        digests = reading.digests
        self.has_data: bool = reading.has_data
        # Kept until the matcher has read their details. The plain digest says everything about scalar arguments.
        self.variables: list[object] = reading.variables if reading.is_mutable else []
        subjects = subjects_of(self.variables, prefixes) if self.variables else ()
        # Kept until the function ends, and only if they can change.
        self.arguments: tuple[tuple[object, ...], Mapping[str, object]] | None = None
        if reading.is_mutable:
            self.arguments = args, kwargs
        # Kept until the function starts, and then replaced by the collections in them, with their sizes.
        self.shared: list[object] = self.variables
        self.collections: list[tuple[Sized, int]] = []
        place = _describe_site(*site)
        # The matcher counts the call, and gives it its stored name.
        self.identity: Identity = Identity(
            branch.level.prefix, options.name, branch.path, 0, 0, digests, subjects, place
        )
        self.name: str = ""
        self.entry: Entry | None = None
        self.is_first_of_name: bool = False
        # True while a replay could give the name, and so the idempotency key, to another call.
        self.needs_reservation: bool = False
        self.is_reserved: bool = False
        # The job that writes the reservation of an async function.
        self.reservation: Future[None] | None = None
        # False for the package's own calls, which use no idempotency key.
        self.has_key: bool = True
        self.has_read_key: bool = False
        # True once its function was interrupted. Whatever the function then returns is not its real value.
        self.is_spoiled: bool = False
        self.started_seconds: float = 0
        # The inside of its latest try, while it runs.
        self.level: Level | None = None
        # Set while an async function runs.
        self.cancel: Callable[[], object] | None = None
        self.is_cancelled: bool = False
        self.has_returned: bool = False
        self.is_stored: bool = False
        # True for a call from an `except` or `finally` clause during an exception.
        self.is_unwinding: bool = False
        # True if its function has raised, and the stream may lack or repeat some of its items.
        self.has_doubtful_stream: bool = False
        # The concurrent branches that had finished when it began.
        self.finished_forks: list[Fork] = []

    def measure_collections(self) -> None:
        found = collections_in(self.shared, self.branch.level.attempt.package)
        self.collections = [(each, len(each)) for each in found]
        self.shared = []

    def discount_mutations(self) -> None:
        """A replay skips the function, so a list or a counter that the function changes will differ there."""
        if arguments := self.arguments:
            self.arguments = None
            prefixes = self.branch.level.attempt.prefixes
            reading = fingerprint(self.function, *arguments, prefixes)
            self.identity = self.identity._replace(
                digests=Fingerprint(*_unchanged(self.identity.digests, reading.digests)),
                subjects=_unchanged(self.identity.subjects, subjects_of(reading.variables, prefixes)),
            )

    @property
    def is_inside_retry(self) -> bool:
        return bool(self.branch.level.call) and any(outer.options.retry for outer in self.branch.enclosing_calls())


@functools.lru_cache(maxsize=1_024)
def _describe_site(path: str, line: int) -> str:
    return clean(f"{os.path.basename(path)}:{line}", SITE_BYTES)


def _unchanged(before: tuple[str, ...], after: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(first if first == second else MUTATED for first, second in zip(before, after, strict=True))
