"""Sends messages to a conversation, and reads its state and history."""

import math
import time
from typing import Any, Literal, Protocol
from urllib.parse import quote, urlencode

from .._transport.endpoints import REQUEST_SECONDS, Transport, within
from .._values.encoding import encode
from ..errors import APIError
from .task import Task

HISTORY_PAGE_ITEMS: int = 500
CONVERSATION_KEY_BYTES: int = 256
IfBusy = Literal["queue", "reject", "interrupt"]


class TaskClient(Protocol):
    """What a conversation needs from `amas.Client`."""

    _transport: Transport
    _retry_seconds: float

    def _create(self, path: str, body: bytes, key: str | None, deadline: float | None) -> Task: ...

    def _completed(self, task: Task, deadline: float) -> Task: ...


class Conversation:
    """A handle from `Client.conversation`. It holds no state, and is safe to share between threads."""

    def __init__(self, client: TaskClient, agent: str, key: str, team: str | None, user: str | None) -> None:
        check_conversation_key(key)
        self.agent: str = agent
        self.key: str = key
        self._client: TaskClient = client
        owner = {"team": team, "user": user}
        self._owner: dict[str, str] = {name: value for name, value in owner.items() if value is not None}

    def send(
        self, /, value: object, *, if_busy: IfBusy = "queue", idempotency_key: str | None = None, **fields: object
    ) -> Task:
        """Adds a turn once, however often the request is repeated. `fields` are a task's optional fields."""
        return self._send({"value": value, "if_busy": if_busy, **fields}, idempotency_key, deadline=None)

    def ask(
        self,
        /,
        value: object,
        *,
        timeout: float = math.inf,
        if_busy: IfBusy = "queue",
        idempotency_key: str | None = None,
        **fields: object,
    ) -> Any:
        """Sends a message, and returns what the agent returns. Raises `TaskFailed` unless the turn completes."""
        deadline = time.monotonic() + timeout
        task = self._send({"value": value, "if_busy": if_busy, **fields}, idempotency_key, deadline)
        return self._client._completed(task, deadline).data

    def state(self) -> dict[str, Any]:
        """The JSON of the state after the last completed turn. It is empty if the conversation does not exist."""
        return dict(self._read("").get("state") or {})

    def history(self, last: int | None = None) -> list[Any]:
        """The JSON of all items or of the `last` ones, oldest first. It is empty if the conversation does not exist."""
        if last is not None and last < 0:
            raise ValueError(f"last is {last}; it must be at least 0")
        items: list[Any] = []
        start = -(last or 0)
        while last is None or len(items) < last:
            page = self._read("/history", start=start, limit=HISTORY_PAGE_ITEMS)
            if not page.get("items"):
                break
            items += page["items"]
            start = page["start"] + len(page["items"])
            if start >= page["length"]:
                break
        return items[:last]

    def accept_loss(self) -> None:
        """Lets a conversation whose turns fail with `state_lost` continue from the state that is left."""
        self._request("POST", self._path("/accept-loss"))

    def delete(self) -> None:
        """Erases the state, the history and the turns, if there are any. The key then starts empty."""
        self._request("DELETE", self._path(""))

    def token(self, /, seconds: int = 3_600, **limits: float) -> str:
        """Creates a token with which a web page uses this conversation. `limits` are such as `budget_usd`."""
        return str(self._post_name("/auth/conversation-tokens", seconds=seconds, **limits)["token"])

    def revoke_tokens(self) -> None:
        """Ends all tokens of this conversation, and their open streams. Their turns go on."""
        self._post_name("/auth/conversation-tokens/revoke")

    def _post_name(self, path: str, **fields: object) -> Any:
        body = encode({"agent": self.agent, "key": self.key, **self._owner, **fields})
        retry = within(self._client._retry_seconds)
        return self._client._transport.call("POST", path, body, timeout=REQUEST_SECONDS, retry=retry)

    def _send(self, message: dict[str, object], key: str | None, deadline: float | None) -> Task:
        return self._client._create(self._path("/messages"), encode(message), key, deadline)

    def _read(self, suffix: str, **query: object) -> Any:
        return self._request("GET", self._path(suffix, **query))

    def _request(self, method: str, path: str) -> Any:
        retry = within(self._client._retry_seconds)
        try:
            return self._client._transport.call(method, path, timeout=REQUEST_SECONDS, retry=retry)
        except APIError as error:
            # An owner that the caller cannot see is not found either, but may have the conversation.
            if error.code != "not_found" or error.problem.get("detail") != "conversation not found":
                raise
            return {}

    def _path(self, suffix: str, **query: object) -> str:
        path = f"/agents/{quote(self.agent, safe='')}/conversations/{quote(self.key, safe='')}{suffix}"
        return f"{path}?{urlencode({**self._owner, **query})}".removesuffix("?")


def check_conversation_key(key: object) -> None:
    if not isinstance(key, str):
        raise TypeError(f"the key of a conversation is of type {type(key).__name__}; it must be text")
    if not 1 <= (size := len(key.encode())) <= CONVERSATION_KEY_BYTES:
        raise ValueError(f"the key of a conversation has {size} bytes; it must have 1 to {CONVERSATION_KEY_BYTES}")
