"""A task as the API returns it."""

from collections.abc import Callable
from typing import Any

FINISHED: frozenset[str] = frozenset({"completed", "failed", "cancelled"})


class Task(dict[str, Any]):
    """A task as the API returns it, with its most used fields as properties."""

    # Stored values and pickles name the class by this module.
    __module__ = "amas.client"

    # Set by the client if the value is in the file store.
    _fetch_data: Callable[[], Any] | None = None
    _data: Any = None

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy has no connection, so it takes a large value with it."""
        state = {"_data": self.data} if self._has_file else {}
        return Task, (dict(self),), state

    @property
    def id(self) -> str:
        return str(self["task_id"])

    @property
    def status(self) -> str:
        return str(self["status"])

    @property
    def finished(self) -> bool:
        return self.status in FINISHED

    @property
    def data(self) -> Any:
        """What the agent returned. The results of a plan's steps are in `agent_results`.

        A large value is downloaded when it is first read.
        """
        if not self._has_file:
            return (self["result"] or {}).get("data")
        if self._fetch_data:
            self._data = self._fetch_data()
            self._fetch_data = None
        return self._data

    @property
    def _has_file(self) -> bool:
        return bool((self.get("result") or {}).get("data_file"))

    @property
    def error(self) -> str | None:
        details = self.get("error_details")
        return str(details["message"] or details["reason"]) if details else None
