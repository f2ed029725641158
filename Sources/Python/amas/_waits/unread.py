"""Keeps the message of a wait that the agent cancelled while the cluster was storing its outcome.

That message has left the mailbox, so the next wait for its topic gets it from here. Two records make this durable: a
cancellation stored as `NAME/(cancelled)`, and the `source` in the identity of the wait that got the message.
"""

import copy
from dataclasses import dataclass
from typing import Any

from .._replay.entry import Entry
from .._replay.history import History
from .._replay.tree import Call

MARKER: str = "(cancelled)"


@dataclass(frozen=True)
class UnreadMessage:
    # The name of the cancelled wait.
    source: str
    topic: str
    # None if it must be downloaded.
    outcome: dict[str, Any] | None


class Unread:
    """The caller holds the attempt's lock."""

    def __init__(self, history: History) -> None:
        # By the name of a wait that has an outcome: how many seconds after the claim it was cancelled.
        self.cancelled: dict[str, float] = {}
        self._messages: list[UnreadMessage] = []
        entries = history.checkpoints.entries
        identified = [(entry, entry.identity) for entry in entries.values() if entry.identity and not entry.is_pending]
        delivered = {identity.source for _, identity in identified if identity.source}
        self.cancelled.update(dict.fromkeys(delivered, 0))
        markers = [entry for entry, identity in identified if identity.base == MARKER]
        for marker in sorted(markers, key=lambda entry: entry.sequence):
            if wait := entries.get(marker.name.removesuffix(f"/{MARKER}")):
                self._restore(wait, marker, wait.name in delivered)

    def first(self, topics: list[str]) -> UnreadMessage | None:
        return next((message for message in self._messages if message.topic in topics), None)

    def put_back(self, name: str, outcome: dict[str, Any], seconds: float) -> None:
        self.cancelled[name] = seconds
        if outcome["kind"] == "message":
            self._messages.insert(0, UnreadMessage(name, outcome["topic"], outcome))

    def remove(self, message: UnreadMessage) -> None:
        self._messages.remove(message)

    def _restore(self, wait: Entry, marker: Entry, is_delivered: bool) -> None:
        self.cancelled[wait.name] = marker.attribute("seconds")
        if (topic := marker.attribute("topic")) and not is_delivered:
            self._messages.append(UnreadMessage(wait.name, topic, wait.content.get("value")))


def marker_of(call: Call) -> Call:
    """The call under whose name the late cancellation of a wait is stored."""
    marker = copy.copy(call)
    marker.name = f"{call.name}/{MARKER}"
    marker.identity = call.identity._replace(prefix=f"{call.name}/", base=MARKER, ticket=None, source="")
    return marker
