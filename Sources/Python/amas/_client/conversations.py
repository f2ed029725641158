"""The state, the history and the tokens of a conversation."""

from typing import Any
from urllib.parse import quote, urlencode

from .._transport.endpoints import within
from .._values.encoding import encode
from ..errors import APIError
from . import base
from .base import REQUEST_SECONDS

HISTORY_PAGE_ITEMS: int = 500
CONVERSATION_KEY_BYTES: int = 256


class Conversation:
    def __init__(self, client: base.Client, agent: str, key: str, team: str | None, user: str | None) -> None:
        check_conversation_key(key)
        self.agent: str = agent
        self.key: str = key
        self._client: base.Client = client
        owner = {"team": team, "user": user}
        self._owner: dict[str, str] = {name: value for name, value in owner.items() if value is not None}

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
