"""The model calls of an attempt that `replay_model_calls` can replay, and their idempotency keys."""

import contextlib
import hashlib
import uuid
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from urllib.parse import quote

from .._replay.tree import Call
from .._transport.lease import Lease

CHECKPOINT: str = "x-amas-checkpoint"
BRANCH: str = "x-amas-branch"
KEY: str = "idempotency-key"


@dataclass(eq=False)
class ModelCall:
    headers: dict[str, str]
    body: bytes
    is_delivered: bool = False


class ModelCalls:
    """The replayable calls of one attempt."""

    def __init__(self, lease: Lease, checkpoints: Collection[Call]) -> None:
        """`checkpoints` are the running ones. The attempt keeps the collection up to date."""
        self._lease: Lease = lease
        self._checkpoints: Collection[Call] = checkpoints
        self.unfinished: set[ModelCall] = set()
        # The cluster may have stored a response that its client never got. The client's retry must get that one,
        # because a replay will.
        self._undelivered_keys: dict[tuple[object, ...], list[str]] = {}

    @contextlib.contextmanager
    def running(self, headers: dict[str, str], body: bytes) -> Iterator[ModelCall]:
        call = ModelCall(headers, body)
        if not self._lease.stores_model_calls:
            yield call
            return
        digest = hashlib.sha256(body).digest()
        with self._lease.lock:
            if CHECKPOINT not in headers:
                headers[CHECKPOINT] = quote(_running_checkpoint(self._checkpoints))
            request = (headers[CHECKPOINT], headers.get(BRANCH), digest)
            keys = self._undelivered_keys.get(request)
            headers.setdefault(KEY, keys.pop(0) if keys else uuid.uuid4().hex)
            self.unfinished.add(call)
        try:
            yield call
        finally:
            with self._lease.lock:
                self.unfinished.discard(call)
                if not call.is_delivered:
                    self._undelivered_keys.setdefault(request, []).append(headers[KEY])


def _running_checkpoint(running: Collection[Call]) -> str:
    """For an unknown caller, such as a subprocess. If several checkpoints run, it replays only while all of them do."""
    outer = {call.branch.level.call for call in running}
    names = sorted(call.name for call in running if call not in outer)
    return hashlib.sha256(repr(names).encode()).hexdigest() if len(names) > 1 else "".join(names)
