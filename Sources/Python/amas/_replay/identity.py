"""The identity that is stored with a checkpoint, and with which a replay recognises its call."""

import functools
import json
import os
from typing import NamedTuple

from .._digests.details import Details
from .._digests.fingerprint import Fingerprint
from .._digests.subjects import Subjects
from .._values.encoding import clean, encode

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


@functools.lru_cache(maxsize=1_024)
def describe_site(path: str, line: int) -> str:
    return clean(f"{os.path.basename(path)}:{line}", SITE_BYTES)
