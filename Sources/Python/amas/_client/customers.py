"""The label that ties conversations, tasks and files to one customer, and the erasure of all that has it."""

import math
import time
import unicodedata
from typing import Any
from urllib.parse import quote

from .._transport.endpoints import within
from . import base
from .base import REQUEST_SECONDS, SHORTEST_POLL_SECONDS, with_query

CUSTOMER_BYTES: int = 256
ERASURE_POLL_SECONDS: int = 10


class Client(base.Client):
    def erase_customer(
        self, customer: str, *, team: str | None = None, user: str | None = None, timeout: float = math.inf
    ) -> dict[str, Any]:
        """Erases a customer's conversations, tasks, files and tokens, and returns their numbers when it has finished.

        Args:
            customer: The label that the application has given them.
            team: The label's owner, if that is a team. The default owner is the caller.
            user: The label's owner, if that is another user.
            timeout: After these seconds it raises `TimeoutError`, and the erasure continues.
        """
        check_customer(customer)
        deadline = time.monotonic() + timeout
        path = with_query(f"/customers/{quote(customer, safe='')}", team=team, user=user)
        erasure = self._erasure("DELETE", path, deadline)
        while erasure["status"] != "finished":
            if time.monotonic() >= deadline:
                raise TimeoutError("the erasure of the customer is still running; call erase_customer again to wait")
            time.sleep(SHORTEST_POLL_SECONDS)
            erasure = self._erasure("GET", path, deadline)
        return erasure

    def _erasure(self, method: str, path: str, deadline: float) -> dict[str, Any]:
        wait = int(max(0, min(ERASURE_POLL_SECONDS, deadline - time.monotonic())))
        # Also with 0, because a node holds a DELETE without it for 4 s, which may pass the deadline.
        headers = {"Prefer": f"wait={wait}"}
        retry = within(self._retry_seconds + wait)
        return dict(self._transport.call(method, path, b"", headers, timeout=REQUEST_SECONDS + wait, retry=retry))


def check_customer(customer: object) -> None:
    if not isinstance(customer, str):
        raise TypeError(f"customer is of type {type(customer).__name__}; it must be text")
    if not 1 <= (size := len(customer.encode())) <= CUSTOMER_BYTES:
        raise ValueError(f"customer has {size} bytes; it must have 1 to {CUSTOMER_BYTES}")
    if any(unicodedata.category(character) == "Cc" for character in customer):
        raise ValueError("customer must not contain a control character")
    if customer in (".", ".."):
        raise ValueError("customer must not be . or .., which a URL's path cannot have")


def customer_field(customer: str | None) -> dict[str, str]:
    """The member of a request. Without a customer there is none, because an older cluster would reject it."""
    if customer is None:
        return {}
    check_customer(customer)
    return {"customer": customer}


def customer_query(customer: str | None, team: object) -> dict[str, object]:
    """The parameters of an upload. There, `team` only names the owner of the label."""
    if customer is None and team is not None:
        raise ValueError("team names the owner of a customer; pass customer too")
    return {**customer_field(customer), "team": team}
