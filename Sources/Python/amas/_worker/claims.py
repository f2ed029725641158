"""Asks the cluster for steps: with a request that waits, or as a part of a flush."""

import threading
from collections.abc import Callable
from typing import Any

from .._transport.endpoints import Transport, within
from .._values.encoding import encode
from ..errors import APIError

JOBS_PER_CLAIM: int = 64
# Below the lease, so that a dead worker's last claim ends before its leases expire.
CLAIM_WAIT_SECONDS: int = 2
# A load balancer gives up on a paused node after 4 s, and the claim then waits again on another.
CLAIM_TIMEOUT_SECONDS: float = 7
Job = dict[str, Any]


class Claims:
    def __init__(
        self,
        transport: Transport,
        fields: dict[str, object],
        free_slots: Callable[[int], int],
        accept: Callable[[Job], None],
        takes_backtests: bool = True,
    ) -> None:
        """`free_slots` gets the number of leases that are about to end."""
        self._transport: Transport = transport
        has_version = "version" in fields
        features = {"dry_replay": has_version, "backtest": takes_backtests}
        announcing = fields | {"features": [name for name, is_supported in features.items() if is_supported]}
        # By protocol. A cluster that has neither protocol 3 nor versions rejects `features`.
        self._fields: dict[int, bytes] = {3: encode(announcing), 2: encode(announcing if has_version else fields)}
        self._free_slots: Callable[[int], int] = free_slots
        self._accept: Callable[[Job], None] = accept
        self._protocol: int = 3
        self._takes_only_backtests: bool = "only_backtests" in fields
        # Only one claim is open at a time, so that no slot is promised twice.
        self._open: threading.Lock = threading.Lock()

    @property
    def is_open(self) -> bool:
        return self._open.locked()

    def poll(self) -> bool:
        """Returns false if the cluster had no step."""
        with self._open:
            if not (count := self._free_slots(0)):
                return True
            jobs = self._request(count)
            for job in jobs:
                if "flush" in job.get("features", ()):
                    self._protocol = 3
                self._accept(job)
            return bool(jobs)

    def begin_flush(self, freed_slots: int) -> bytes | None:
        if not self._open.acquire(blocking=False):
            return None
        if count := self._free_slots(freed_slots):
            return self._body(count)
        self._open.release()
        return None

    def end_flush(self, jobs: list[Job]) -> None:
        try:
            for job in jobs:
                self._accept(job)
        finally:
            self._open.release()

    def _body(self, count: int) -> bytes:
        fields = self._fields[self._protocol][:-1]
        return b'%b,"max":%d,"protocol":%d}' % (fields, min(count, JOBS_PER_CLAIM), self._protocol)

    def _request(self, count: int) -> list[Job]:
        headers = {"Prefer": f"wait={CLAIM_WAIT_SECONDS}"}
        try:
            response = self._transport.call(
                "POST", "/work/claim", self._body(count), headers, timeout=CLAIM_TIMEOUT_SECONDS, retry=within(0)
            )
        except APIError as error:
            is_unknown = any(entry["field"] in ("protocol", "features") for entry in error.problem.get("errors", []))
            if self._protocol == 2 or self._takes_only_backtests or not (is_unknown or error.code == "wrong_state"):
                raise
            self._protocol = 2
            return self._request(count)
        return list(response["jobs"]) if response else []
