"""Backtests and their runs."""

import math
import time
import uuid
from typing import Any
from urllib.parse import quote, urlencode

from .._transport.endpoints import within
from . import base
from .base import REQUEST_SECONDS, SHORTEST_POLL_SECONDS

BACKTEST_POLL_SECONDS: float = 1


class Client(base.Client):
    def backtest(self, /, agent: str, *, budget_usd: float, timeout: float = math.inf, **fields: Any) -> dict[str, Any]:
        """Starts a backtest, and returns it with its `outcomes` and `runs` once it has ended.

        Args:
            agent: An agent with `record_days`.
            budget_usd: The most that its model calls may cost in sum.
            timeout: Seconds until `TimeoutError`, which ends only the wait.
            fields: As for `start_backtest`.
        """
        started = self.start_backtest(agent, budget_usd=budget_usd, **fields)
        return self.wait_backtest(started["backtest_id"], timeout=timeout)

    def start_backtest(
        self, /, agent: str, *, budget_usd: float, idempotency_key: str | None = None, **fields: object
    ) -> dict[str, Any]:
        """Starts a backtest, and does not wait for it.

        Args:
            agent: An agent with `record_days`.
            budget_usd: The most that its model calls may cost in sum.
            idempotency_key: With the same key, a later call returns the same backtest.
            fields: Those of POST /api/v1/backtests: `since="7d"` or `task_ids`, and such as `prompt` or `model`.
        """
        key = idempotency_key or uuid.uuid4().hex
        return dict(self._post("/backtests", {"agent": agent, "budget_usd": budget_usd, **fields}, key))

    def get_backtest(self, backtest_id: str) -> dict[str, Any]:
        """Returns the backtest with its `status`, `outcomes` and `runs`, without waiting for it to end.

        Args:
            backtest_id: Its `backtest_id`.
        """
        return dict(self._read(_backtest_path(backtest_id)))

    def wait_backtest(self, backtest_id: str, *, timeout: float = math.inf) -> dict[str, Any]:
        """Returns the completed or cancelled backtest.

        Args:
            backtest_id: Its `backtest_id`.
            timeout: Seconds until `TimeoutError`, which ends only the wait.
        """
        deadline = time.monotonic() + timeout
        delay = SHORTEST_POLL_SECONDS / 4
        while (backtest := self.get_backtest(backtest_id))["status"] == "running":
            if time.monotonic() >= deadline:
                raise TimeoutError(f"{backtest_id} has finished {backtest['finished']} of {backtest['total']} runs")
            time.sleep(delay)
            delay = min(1.5 * delay, BACKTEST_POLL_SECONDS)
        return backtest

    def backtests(self, agent: str | None = None) -> list[dict[str, Any]]:
        """The backtests without their runs, newest first.

        Args:
            agent: Lists only this agent's.
        """
        query = f"?{urlencode({'agent': agent})}" if agent else ""
        return list(self._read(f"/backtests{query}")["backtests"])

    def backtest_run(self, backtest_id: str, number: int) -> dict[str, Any]:
        """One run beside its record, from the first difference.

        Args:
            backtest_id: The backtest's ID.
            number: The `number` of one of its `runs`.
        """
        return dict(self._read(f"{_backtest_path(backtest_id)}/runs/{number:d}"))

    def cancel_backtest(self, backtest_id: str) -> dict[str, Any]:
        """Cancels the backtest, and returns it. The call is safe to repeat.

        Args:
            backtest_id: Its `backtest_id`.
        """
        return dict(self._post(f"{_backtest_path(backtest_id)}/cancel", {}))

    def delete_backtest(self, backtest_id: str) -> None:
        """Deletes the backtest, and cancels it if it is running.

        Args:
            backtest_id: Its `backtest_id`.
        """
        retry = within(self._retry_seconds)
        self._transport.call("DELETE", _backtest_path(backtest_id), timeout=REQUEST_SECONDS, retry=retry)


def _backtest_path(backtest_id: str) -> str:
    return f"/backtests/{quote(backtest_id, safe='')}"
