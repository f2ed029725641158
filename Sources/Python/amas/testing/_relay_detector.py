"""Finds the data that leaves the checkpoints of one attempt other than as their values."""

import weakref
from collections import defaultdict
from collections.abc import Callable, Sized

from .._checkpoints.attempt import Attempt
from .._digests.fingerprint import fingerprint
from .._output.observer import Observer
from .._output.sender import Outbox, Part
from .._replay.identity import digest
from .._replay.tree import Branch, Call, Level
from ..errors import NonRetryableError
from ._containers import collections_in
from ._queues import Queues
from ._relays import Relay, Relays

# Starts the note of the empty part that says that a branch was emitting when another one's checkpoint was stored.
EXPECTED: str = "expected"


class RelayDetector(Observer):
    def __init__(self, attempt: Attempt) -> None:
        self._attempt: Attempt = attempt
        self._relays: Relays = Relays(attempt.lease)
        self.queues: Queues = Queues(self._relays)
        # The collections that each running function can reach, with their sizes at its start.
        self._collections: weakref.WeakKeyDictionary[Call, list[tuple[Sized, int]]] = weakref.WeakKeyDictionary()
        # By level: the places at which an earlier attempt was emitting, and at which this one has not yet emitted.
        self._expected: defaultdict[str, set[str]] = defaultdict(set)
        # The branches whose current part a replay is already expected to emit.
        self._recorded: set[Branch] = set()

    def note_function_start(self, call: Call, function: Callable[[], object]) -> None:
        # A call with a key has not read its arguments.
        if call.arguments or call.options.key is not None:
            variables = fingerprint(function, (), {}, self._attempt.prefixes).variables
            self._collections[call] = [(each, len(each)) for each in collections_in(variables, self._attempt.package)]

    def note_function_end(self, call: Call, value: object) -> None:
        if grown := {id(each) for each, size in self._collections.pop(call, []) if len(each) > size}:
            returned = value if type(value) is tuple else (value,)
            if grown - set(map(id, collections_in(returned, self._attempt.package))):
                self._relays.note(Relay.COLLECTION, call.name)
        if self.queues.has_unread_items(call):
            self._relays.note(Relay.UNREAD_QUEUE, call.name)
        self.report()

    def note_item(self, branch: Branch) -> None:
        if not (source := self.queues.source_of(branch)):
            return
        with self._attempt.lease.lock:
            # If the checkpoint were stored, a replay would skip it and complete without the items.
            for call in self._attempt.running:
                if call.started == source.started:
                    call.is_spoiled = True
        self._attempt.suspend(
            NonRetryableError(
                f"code outside checkpoint {source.name!r} emits after it has got data from that checkpoint "
                "through a queue, so a replay would lose those items. Read the queue inside the checkpoint."
            )
        )

    def note_part(self, branch: Branch) -> None:
        self._recorded.discard(branch)
        if self._expected:
            self._expected[digest(branch.level.prefix)].discard(_expectation(branch))

    def note_stored_part(self, note: str) -> None:
        if note.startswith(EXPECTED):
            self._expected[note.split(" ")[1]].add(note)

    def note_overlap(self, branch: Branch, call: Call, outbox: Outbox, is_emitting: bool) -> None:
        """The items may come from the checkpoint. A replay shows that, because it then does not emit them."""
        # A branch with calls of its own is doing other work. A distant ancestor reads a framework's events.
        is_bystander = branch.place is None and branch not in call.branch.lineage()
        if branch.level is call.branch.level and (is_bystander or call.branch.parent is branch):
            self._relays.note(Relay.OVERLAP, call.name)
        if is_emitting and branch not in self._recorded:
            self._recorded.add(branch)
            note = _expectation(branch)
            outbox.end(Part(self._attempt.lease, note, 0), [call.name], note)

    def note_replayed(self, level: Level) -> None:
        if self._expected and self._expected.pop(digest(level.prefix), set()):
            self._relays.note(Relay.NOT_REPEATED)

    def report(self) -> None:
        self._relays.report()


def _expectation(branch: Branch) -> str:
    """The note for the place at which a branch emits. It leaves out the arguments, which may be a model's tokens."""
    return f"{EXPECTED} {digest(branch.level.prefix)} {digest(repr((branch.shape, branch.place)))}"
