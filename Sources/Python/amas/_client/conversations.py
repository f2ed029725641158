"""The state, the history, the turns and the tokens of a conversation."""

from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import quote

from .._transport.endpoints import within
from .._values.encoding import encode
from .._values.files import restore_files
from .._values.moved_items import original_item
from .._values.stored_state import agents_part
from ..errors import AccessDenied, APIError
from . import base
from .base import REQUEST_SECONDS, UPLOAD_SECONDS, with_query
from .customers import customer_field

HISTORY_PAGE_ITEMS: int = 500
TURNS_PER_PAGE: int = 100
CONVERSATION_KEY_BYTES: int = 256


class Conversation:
    def __init__(
        self, client: base.Client, agent: str, key: str, team: str | None, user: str | None, customer: str | None = None
    ) -> None:
        check_conversation_key(key)
        self.agent: str = agent
        self.key: str = key
        self._client: base.Client = client
        owner = {"team": team, "user": user}
        self._owner: dict[str, str] = {name: value for name, value in owner.items() if value is not None}
        self._label: dict[str, str] = customer_field(customer)

    def get(self) -> dict[str, Any] | None:
        """Its document, with the `state`, `status`, `customer` and `revision`. None if it does not exist."""
        return dict(restore_files(self._read(""), self._client._files)) or None

    def set(
        self, revision: str, *, state: Mapping[str, object] | None = None, history: Iterable[object] | None = None
    ) -> dict[str, Any]:
        """Replaces the state, the history or both between two turns, and returns what `get` then returns.

        It raises `APIError` with the status 409 if a turn is unfinished, or if the conversation has changed. After a
        lost response, that change may be this call's own.

        Args:
            revision: The `revision` from `get`.
            state: The JSON of the new state. None leaves it as it is.
            history: The JSON of the new items. None leaves them as they are.
        """
        body = encode({"revision": revision, **replacement(state, history)})
        retry = within(self._client._retry_seconds)
        # The node reads the whole history. A load balancer allows a request with `wait` the time for that.
        headers = {"Prefer": "wait=0"}
        document = self._client._transport.call(
            "PATCH", self._path(""), body, headers, timeout=UPLOAD_SECONDS, retry=retry
        )
        return dict(restore_files(document, self._client._files))

    def state(self) -> dict[str, Any]:
        """The JSON of the state after the last completed turn. It is empty if the conversation does not exist."""
        return dict(restore_files(agents_part(self._read("").get("state") or {}), self._client._files))

    def history(self, last: int | None = None) -> list[Any]:
        """The JSON of the items, oldest first. It is empty if the conversation does not exist.

        An item that has moved to a file is not redacted, so without the permission `queue:work` it stays a wrapper.

        Args:
            last: Returns only this many of the newest. The default is all.
        """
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
        return [self._readable_item(item) for item in items[:last]]

    def turns(self, limit: int = 100) -> list[dict[str, Any]]:
        """The newest turns first, each with its `number`, `task_id`, `sender`, `message` and `files`.

        A turn also has its `status` once it has finished, its `context`, and the task IDs `taken_by` and `retries`.

        Args:
            limit: The highest number of turns to return.
        """
        turns: list[dict[str, Any]] = []
        while len(turns) < limit:
            before = {"before": turns[-1]["number"]} if turns else {}
            page = self._read("/turns", limit=min(limit - len(turns), TURNS_PER_PAGE), **before).get("turns")
            if not page:
                break
            turns += [{"files": [], **turn} for turn in restore_files(page, self._client._files)]
        return turns

    def accept_loss(self) -> None:
        """Lets a conversation whose turns fail with `state_lost` continue from the state that is left."""
        self._request("POST", self._path("/accept-loss"))

    def delete(self) -> None:
        """Erases the state, the history and the turns, if there are any. The key then starts empty."""
        self._request("DELETE", self._path(""))

    def token(
        self, /, seconds: int = 3_600, *, steer: bool = False, customer: str | None = None, **limits: float
    ) -> str:
        """Creates a token with which a web page uses this conversation.

        Args:
            seconds: Its lifetime, at most 86,400.
            steer: Lets its holder send with `if_busy="steer"`.
            customer: Takes the place of the handle's.
            limits: With their defaults: `budget_usd` (1), `messages` (200), `messages_per_minute` (20), `message_bytes`
                (16,384), `queued_turns` (4), `connections` (8), and `file_megabytes` (0) for its uploads in sum.
        """
        fields = {**self._label, **customer_field(customer), **({"steer": steer} if steer else {}), **limits}
        return str(self._post_name("/auth/conversation-tokens", seconds=seconds, **fields)["token"])

    def revoke_tokens(self) -> None:
        """Ends all tokens of this conversation, and their open streams. Their turns go on."""
        self._post_name("/auth/conversation-tokens/revoke")

    def _readable_item(self, item: object) -> Any:
        try:
            return original_item(item, self._client._files)
        except AccessDenied:
            return restore_files(item, self._client._files)

    def _post_name(self, path: str, **fields: object) -> Any:
        body = encode({"agent": self.agent, "key": self.key, **self._owner, **fields})
        retry = within(self._client._retry_seconds)
        return self._client._transport.call("POST", path, body, timeout=REQUEST_SECONDS, retry=retry)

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
        return with_query(path, **self._owner, **query)


def replacement(state: Mapping[str, object] | None, history: Iterable[object] | None) -> dict[str, Any]:
    """The members of a request that sets the state or the history."""
    if state is None and history is None:
        raise ValueError("set needs state, history or both")
    if not isinstance(state, Mapping | None):
        raise TypeError(f"state is of type {type(state).__name__}; it must be a dictionary")
    if isinstance(history, str | bytes | Mapping):
        raise TypeError(f"history is of type {type(history).__name__}; it must be a list of items")
    members: dict[str, Any] = {} if state is None else {"state": dict(state)}
    return members if history is None else members | {"history": list(history)}


def check_conversation_key(key: object) -> None:
    if not isinstance(key, str):
        raise TypeError(f"the key of a conversation is of type {type(key).__name__}; it must be text")
    if not 1 <= (size := len(key.encode())) <= CONVERSATION_KEY_BYTES:
        raise ValueError(f"the key of a conversation has {size} bytes; it must have 1 to {CONVERSATION_KEY_BYTES}")
