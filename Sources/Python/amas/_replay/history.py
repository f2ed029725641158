"""The checkpoints and approvals that earlier attempts have stored, and the names that this attempt has given out."""

import itertools
from collections import defaultdict
from collections.abc import Callable
from typing import Any

from .._transport.lease import Lease
from .._values.encoding import clean
from ..errors import NonRetryableError
from .entry import Entry
from .identity import Identity

NAME_BYTES: int = 256
# Starts the name of data that an adapter needs to replay other checkpoints. No call is matched with it.
ATTACHMENT_PREFIX: str = "(attachment) "
# A request from a parallel branch stores a checkpoint with this prefix, which says whose request it is.
APPROVAL_PREFIX: str = "(approval) "
# Starts the name of a decision of `ctx.patched`, and is the whole of its `call`.
PATCH_PREFIX: str = "(patch) "
# The same for a snapshot that `ctx.directory` stores inside a checkpoint. The name starts with that checkpoint's.
DIRECTORY_PREFIX: str = "(directory) "
# Starts each `call` of the TypeScript package, whose names and values this one would misread.
TYPESCRIPT_PREFIX: str = "typescript "


class Names:
    """Numbers repeated names: `page`, `page#2`. A stored identity keeps its name for its own call."""

    def __init__(self, separator: str) -> None:
        self.entries: dict[str, Entry] = {}
        self._separator: str = separator
        self._by_prefix: defaultdict[str, dict[str, Entry]] = defaultdict(dict)
        self._used: set[str] = set()
        self._numbers: dict[str, int] = {}

    def add(self, entry: Entry) -> None:
        self.entries[entry.name] = entry
        if entry.identity:
            self._by_prefix[entry.identity.prefix][entry.name] = entry

    def identified(self, prefix: str) -> list[Entry]:
        """The entries of one level that have an identity."""
        return list(self._by_prefix.get(prefix, {}).values())

    def allocate(self, base: str) -> str:
        """Returns the first free name. It may be that of an entry without identity, which replays by position."""
        name = base
        while name in self._used or (name in self.entries and self.entries[name].identity):
            number = self._numbers[base] = self._numbers.get(base, 1) + 1
            name = f"{base}{self._separator}{number}"
        if name != clean(name, NAME_BYTES):
            raise invalid_name(name)
        self._used.add(name)
        return name

    def claim(self, name: str) -> bool:
        """Takes exactly this name, unless another call of the attempt has it."""
        if name != clean(name, NAME_BYTES):
            raise invalid_name(name)
        is_free = name not in self._used and not (name in self.entries and self.entries[name].taken_by)
        self._used.add(name)
        return is_free

    def rewind(self, prefix: str) -> None:
        """Prepares the replay of the calls inside a checkpoint whose function is retried."""
        self._used = {name for name in self._used if not name.startswith(prefix)}
        self._numbers = {base: number for base, number in self._numbers.items() if not base.startswith(prefix)}
        for name, entry in self.entries.items():
            if name.startswith(prefix):
                entry.taken_by = None


class History:
    def __init__(self) -> None:
        self.checkpoints: Names = Names("#")
        self.attachments: dict[str, Entry] = {}
        # The cluster itself appends "#2" to a request that is made again with other details.
        self.requests: Names = Names(".")
        # The latest approval or rejection of each request.
        self.decisions: dict[str, dict[str, Any]] = {}
        # Only a dry replay runs while a request is undecided.
        self.open_requests: dict[str, dict[str, Any]] = {}
        self.patches: dict[str, int] = {}
        self.directory: list[Entry] = []
        self.last_sequence: int = 0

    def load(self, lease: Lease, add_part: Callable[[str, str], None]) -> None:
        fields: dict[str, object] = {}
        part_count = 0
        while True:
            page = lease.post("checkpoints", fields | {"parts_from": part_count}, "the request for the checkpoints")
            for part in page["parts"]:
                add_part(part["name"], part["note"])
            part_count += len(page["parts"])
            for stored in page["checkpoints"]:
                fields["cursor"] = stored["name"]
                self._add(stored)
            for name, decision in [*page["approvals"].items(), *page.get("rejections", {}).items()]:
                if decision["sequence"] >= self.decisions.get(name, decision)["sequence"]:
                    self.decisions[name] = decision
                self.last_sequence = max(self.last_sequence, decision["sequence"])
            if request := page.get("open_approval"):
                self.open_requests[request["name"]] = request
            if page["next_cursor"]:
                fields["cursor"] = page["next_cursor"]
            elif not page["more_parts"]:
                return

    def attachments_of(self, topic: str) -> list[Entry]:
        return [entry for name, entry in self.attachments.items() if name.startswith(f"{ATTACHMENT_PREFIX}{topic} ")]

    def has_calls_inside(self, name: str) -> bool:
        names = itertools.chain(self.checkpoints.entries, self.requests.entries, self.decisions)
        return any(other.startswith(f"{name}/") for other in names)

    def _add(self, stored: dict[str, Any]) -> None:
        name = stored.pop("name")
        call = stored.pop("call", None)
        sequence = stored.pop("sequence")
        if call and call.startswith(TYPESCRIPT_PREFIX):
            raise NonRetryableError(
                "a worker of another language has started this step; resume the task on that worker's version"
            )
        if call == PATCH_PREFIX:
            if "value" in stored:
                self.patches[name] = stored["value"]
            return
        if call == DIRECTORY_PREFIX:
            self.directory.append(Entry(name, None, sequence, stored))
            return
        if name.startswith(ATTACHMENT_PREFIX):
            if not stored.get("pending"):
                self.attachments[name] = Entry(name, None, sequence, stored)
            return
        self.last_sequence = max(self.last_sequence, sequence)
        if name.startswith(APPROVAL_PREFIX) and call:
            request = name.removeprefix(APPROVAL_PREFIX)
            self.requests.add(Entry(request, Identity.from_text(request, call), sequence, {"pending": True}))
        else:
            self.checkpoints.add(Entry(name, Identity.from_text(name, call), sequence, stored))


def invalid_name(name: str) -> NonRetryableError:
    return NonRetryableError(f"the name {name[:40]!r} must be 1 to {NAME_BYTES} bytes of text")
