"""One stored checkpoint or approval request."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Protocol

from .identity import Identity


class Identified(Protocol):
    """A call of this attempt."""

    identity: Identity


@dataclass(eq=False)
class Entry:
    name: str
    identity: Identity | None
    sequence: int
    # Exactly one of `value`, `value_bytes`, `error` and `pending`, as in the protocol.
    content: dict[str, Any]
    taken_by: Identified | None = None
    # With these an adapter repeats what the function did to the memory of its framework.
    on_replay: tuple[Callable[[], object], ...] = ()

    @property
    def is_pending(self) -> bool:
        return bool(self.content.get("pending"))

    @property
    def once(self) -> str | None:
        """For a function that must not run twice: `started`, `unknown` or `settled`."""
        return self.content.get("once")

    @property
    def error(self) -> dict[str, Any] | None:
        return self.content.get("error")

    @property
    def was_abandoned(self) -> bool:
        """Whether the agent cancelled the call, by a timeout or because it lost a race."""
        return bool(self.error and self.error.get("type") == "CancelledError" and self.attribute("seconds") is not None)

    def attribute(self, name: str) -> Any:
        """A plain attribute of the stored error, or None."""
        return (self.error or {}).get("attributes", {}).get(name, {}).get("value")
