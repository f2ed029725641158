"""The identity that is stored with a checkpoint, and with which a replay recognises its call."""

import enum
import functools
import hashlib
import json
import os
from typing import NamedTuple

from .._digests.details import Details
from .._digests.fingerprint import Fingerprint
from .._digests.subjects import Subjects
from .._values.encoding import clean, encode

FORMAT: str = "python 1"
SITE_BYTES: int = 80
CALL_BYTES: int = 1_024
# The attempt, and a number that increases within it.
Ticket = tuple[int, int]


class Role(enum.IntEnum):
    """What a call of a recorded task is to a backtest."""

    EFFECT = 0
    READ_ONLY = 1
    MODEL_TURN = 2


class Notes(NamedTuple):
    """What the check for divergence needs. Released packages reject further fields, so it is stored in the site's."""

    # A short digest of each argument.
    arguments: str = ""
    # A digest of the worker's version.
    version: str = ""
    # How long after its attempt's claim the call began.
    seconds: int = 0
    # A digest of the names and constants in a lambda.
    body: str = ""
    # A digest of the name of any other function.
    function: str = ""
    # True if the call was made while an exception was being handled.
    is_unwinding: bool = False
    # A digest of the name of the checkpoint that has raised that exception, if any.
    error_source: str = ""
    # True if an adapter has made it.
    is_framework: bool = False
    # True if it ran although its replay had diverged.
    is_out_of_order: bool = False
    # Inside `ctx.branch`: the timeline of the task or thread.
    timeline: str | None = None
    # True if another version has begun the call.
    is_inherited: bool = False
    # The rest is only in recorded tasks. This is a digest of all arguments.
    inputs: str = ""
    role: int = Role.EFFECT
    # A digest of `RecordedAs.kind` and its run.
    kind: str = ""
    # The digests of the names of its predecessors, separated by spaces.
    after: str = ""
    # For a call that a key identifies: the digest of its arguments.
    keyed_inputs: str = ""
    # For an effect: a digest of the code of its function.
    source: str = ""

    @property
    def code(self) -> str:
        """Empty if the function is not known."""
        return self.body or self.function

    def to_fields(self) -> list[object]:
        """Leaves out the defaults at the end."""
        fields: list[object] = list(self)
        while fields and fields[-1] == NO_NOTES[len(fields) - 1]:
            fields.pop()
        return fields


NO_NOTES: Notes = Notes()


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
    notes: Notes = NO_NOTES

    @property
    def timeline(self) -> str:
        return self.path if self.notes.timeline is None else self.notes.timeline

    def to_text(self) -> str:
        """The prefix and the base are the start of the stored name, so their lengths are enough."""
        site = self.site if self.notes == NO_NOTES else [self.site, *self.notes.to_fields()]
        fields = [self.path, self.position, self.occurrence, self.digests, self.subjects, site]
        fields += [self.ticket, self.is_typed, self.details, self.is_in_doubt]
        if self.source:
            fields.append(self.source)
        text = encode([FORMAT, len(self.prefix), len(self.base), *fields])
        if len(text) > CALL_BYTES and (self.notes.timeline or self.notes.arguments):
            return self._replace(notes=self.notes._replace(timeline=None, arguments="")).to_text()
        if len(text) > CALL_BYTES and self.notes.after:
            return self._replace(notes=self.notes._replace(after=self.notes.after.partition(" ")[2])).to_text()
        return text.decode()

    @staticmethod
    def from_text(name: str, text: str | None) -> "Identity | None":
        """None for a checkpoint that an earlier release or another library has stored."""
        if not text or not text.startswith(f'["{FORMAT}",'):
            return None
        _, start, length, path, position, occurrence, digests, subjects, site, *rest = json.loads(text)
        # JSON has turned the tuples into lists.
        rest = [tuple(field) if type(field) is list else field for field in rest]
        base = name[start : start + length]
        site, *notes = site if type(site) is list else [site]
        identity = Identity(
            name[:start], base, path, position, occurrence, Fingerprint(*digests), tuple(subjects), site, *rest
        )
        return identity._replace(notes=Notes(*notes[: len(NO_NOTES)])) if notes else identity

    def describe(self) -> str:
        return f"call {self.position} of {self.base!r}{' in a parallel branch' if self.path else ''} at {self.site}"


def digest(text: str) -> str:
    """The short digest of a name, a path or a version."""
    return hashlib.blake2b(text.encode(errors="replace"), digest_size=5).hexdigest()


@functools.lru_cache(maxsize=1_024)
def describe_site(path: str, line: int) -> str:
    return clean(f"{os.path.basename(path)}:{line}", SITE_BYTES)
