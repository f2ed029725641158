"""Sends the stream items of all of a worker's leases, in shared requests every few milliseconds."""

import functools
import hashlib
import itertools
import math
import threading
import time
import weakref
from dataclasses import dataclass

from .._replay.current import Inside
from .._transport.endpoints import Transport
from .._transport.lease import CALL_SECONDS, REJECTED_STATUSES, Lease
from .._values.encoding import encode
from ..errors import APIError, Error, NonRetryableError

INTERVAL_SECONDS: float = 0.025
IDLE_SECONDS: float = 5
REQUEST_BYTES: int = 256 << 10
# A node handles a request as a whole. With more streams, each item would wait for those of all the others.
REQUEST_STREAMS: int = 50
REQUEST_WRITES: int = 1_000
WRITE_BYTES: int = 16 << 10
# What a checkpoint or a completion takes along in its flush.
CARRIED_BYTES: int = 32 << 10
CARRIED_WRITES: int = 32
# While the cluster holds back the start of a part, this many items are each sent at once.
URGENT_ITEMS: int = 8


class RejectedItem(Exception):
    def __init__(self, failure: Exception) -> None:
        self.failure: Exception = failure


class Part:
    """Items that a later attempt keeps or discards together."""

    def __init__(self, lease: Lease, identity: str, version: int) -> None:
        self.identity: str = identity
        self.name: str = hashlib.blake2b(identity.encode(errors="replace"), digest_size=7).hexdigest()
        self._lease: Lease = lease
        self._version: int = version
        self.count: int = 0
        # While its text may continue, the cluster holds back an end that could become a credential.
        self.may_continue: bool = True
        # A reader waits for the first item, so that does not wait for the interval.
        self.is_urgent: bool = True

    @functools.cached_property
    def fields(self) -> bytes:
        """The start of each write's JSON object."""
        version = {"version": self._version} if self._version else {}
        return encode({"lease": self._lease.token, "part": self.name, **version})[:-1]


@dataclass(slots=True)
class _Write:
    part: Part
    index: int
    values: list[bytes]
    size: int = 0
    end: list[str] | None = None
    note: str = ""
    is_sent: bool = False

    @property
    def extent(self) -> tuple[int, bool]:
        return self.index + len(self.values), self.end is not None

    def encoded(self, may_hold: bool) -> bytes:
        if self.end is not None:
            rest = b',"end":' + encode(self.end) + (b',"note":' + encode(self.note) if self.note else b"")
        else:
            is_last = not self.part.may_continue and self.index + len(self.values) == self.part.count
            rest = b',"more":true' if may_hold and not is_last else b""
        return b'%b,"index":%d,"values":[%b]%b}' % (self.part.fields, self.index, b",".join(self.values), rest)


class Outbox:
    """The writes of one lease that the cluster has not accepted yet."""

    def __init__(self, lease: Lease) -> None:
        self.lease: Lease = lease
        self.writes: list[_Write] = []
        self.size: int = 0
        self.failure: Exception | None = None
        # False while held items fill a whole request, so that what follows them could never be sent.
        self.may_hold: bool = True
        self.progressed: threading.Event = threading.Event()
        # The writes that a flush has, each with its extent at that time.
        self._carried: list[tuple[_Write, tuple[int, bool]]] = []
        self._ended_parts: set[str] = set()
        with _senders_lock:
            self._sender: _Sender = _senders.get(lease.transport) or _senders.setdefault(lease.transport, _Sender())
        if lease.backlog:
            lease.backlog.on_empty = self._resume

    def _resume(self) -> None:
        """Its writes have waited for the checkpoints before them."""
        with self._sender.lock:
            if self.lease.backlog and self.lease.backlog.failure:
                self.failure = self.lease.backlog.failure
                self.progressed.set()
            elif self.writes and not self._carried:
                self._sender.schedule(self)
                self._sender.hurry.set()

    def add(self, part: Part, value: bytes) -> None:
        with self._sender.lock:
            write = self._open_write(part)
            write.values.append(value)
            size = len(value) + 1
            write.size += size
            self.size += size
            part.count += 1
            part.may_continue = True
            self._sender.schedule(self)
            if part.is_urgent:
                part.is_urgent = False
                self._sender.hurry.set()

    def release(self, part: Part) -> None:
        """Lets readers have all that the part has so far."""
        with self._sender.lock:
            if part.may_continue and self.writes:
                self._sender.schedule(self)
            part.may_continue = False

    def end(self, part: Part, checkpoints: list[str], note: str) -> None:
        """Branches can share an empty part. Its first end counts, and a node refuses a request that has a second."""
        with self._sender.lock:
            part.may_continue = False
            if part.name in self._ended_parts:
                return
            self._ended_parts.add(part.name)
            write = self._open_write(part)
            write.end = checkpoints
            write.note = note
            self._sender.schedule(self)

    def replace(self, new: Part) -> None:
        """A write of a higher version discards the items of the earlier ones."""
        with self._sender.lock:
            self.size -= sum(write.size for write in self.writes if write.part.identity == new.identity)
            self.writes = [write for write in self.writes if write.part.identity != new.identity]
            self._open_write(new)
            self._sender.schedule(self)

    def flush(self) -> None:
        """Waits for the writes of all parts that cannot continue, or for a failure or the end of the lease."""
        with self._sender.lock:
            awaited = {write.part for write in self.writes if not write.part.may_continue}
        while awaited and not self.failure and not self.lease.ended.is_set():
            with self._sender.lock:
                if not any(write.part in awaited and not write.part.may_continue for write in self.writes):
                    return
                self.progressed.clear()
            self._sender.hurry.set()
            self.progressed.wait(2 * INTERVAL_SECONDS)

    def commit(self) -> None:
        self.flush()
        if self.failure:
            raise RejectedItem(self.failure)

    def begin_carrying(self) -> bytes | None:
        """Includes the writes that the sender has in flight, since the cluster ignores what it gets twice."""
        with self._sender.lock:
            is_large = self.size > CARRIED_BYTES or len(self.writes) > CARRIED_WRITES
            if self.failure or self._carried or is_large or any(write.part.may_continue for write in self.writes):
                return None
            self._carried = [(write, write.extent) for write in self.writes]
            self._sender.unschedule(self)
            return b",".join(write.encoded(may_hold=False) for write in self.writes)

    def end_carrying(self, is_accepted: bool) -> None:
        with self._sender.lock:
            accepted = {id(write) for write, extent in self._carried if is_accepted and write.extent == extent}
            self._carried = []
            self.writes = [write for write in self.writes if id(write) not in accepted]
            self.size = sum(write.size for write in self.writes)
            self.progressed.set()
            if self.writes:
                self._sender.schedule(self)

    def accept(self, counts: dict[int, int]) -> bool:
        """Takes the number of accepted values by the ID of each write. Returns whether anything was accepted."""
        before = self.size, len(self.writes)
        remaining = []
        for write in self.writes:
            count = counts.get(id(write))
            if count == len(write.values):
                self.size -= write.size
                continue
            if count:
                size = sum(map(len, write.values[:count])) + count
                del write.values[:count]
                write.index += count
                write.size -= size
                self.size -= size
            elif count == 0 and write.index == 0:
                write.part.is_urgent = write.part.count < URGENT_ITEMS
            write.is_sent = False
            remaining.append(write)
        self.writes = remaining
        if not self.progressed.is_set():
            self.progressed.set()
        return (self.size, len(remaining)) != before

    def _open_write(self, part: Part) -> _Write:
        last = self.writes[-1] if self.writes else None
        if not last or last.part is not part or last.is_sent or last.size >= WRITE_BYTES:
            last = _Write(part, part.count, [])
            self.writes.append(last)
        return last


@dataclass(slots=True)
class _Share:
    """What one request has of an outbox."""

    outbox: Outbox
    writes: list[_Write]
    encoded: list[bytes]
    fills_request: bool = False


class _Sender:
    """Its thread runs only while agents emit."""

    def __init__(self) -> None:
        self.lock: threading.RLock = threading.RLock()
        self.hurry: threading.Event = threading.Event()
        self._has_work: threading.Condition = threading.Condition(self.lock)
        # An ordered set.
        self._scheduled: dict[Outbox, None] = {}
        self._is_running: bool = False

    def schedule(self, outbox: Outbox) -> None:
        """The caller holds the lock."""
        if not self._is_running:
            with Inside(None):
                threading.Thread(target=self._run, name="amas-stream", daemon=True).start()
            self._is_running = True
        if not self._scheduled:
            self._has_work.notify()
        self._scheduled[outbox] = None

    def unschedule(self, outbox: Outbox) -> None:
        """The caller holds the lock."""
        self._scheduled.pop(outbox, None)

    def _run(self) -> None:
        while True:
            with self.lock:
                if not self._has_work.wait_for(lambda: self._scheduled, IDLE_SECONDS):
                    self._is_running = False
                    return
                self.hurry.clear()
                requests = math.ceil(len(self._scheduled) / REQUEST_STREAMS)
                next_request = time.monotonic() + INTERVAL_SECONDS / requests
                shares = self._take()
            if shares:
                self._send(shares)
            self.hurry.wait(next_request - time.monotonic())

    def _take(self) -> list[_Share]:
        shares: list[_Share] = []
        size = count = 0
        for outbox in list(itertools.islice(self._scheduled, REQUEST_STREAMS)):
            del self._scheduled[outbox]
            if outbox.failure or outbox.lease.ended.is_set() or not outbox.writes:
                continue
            if outbox.lease.backlog and not outbox.lease.backlog.is_committed:
                # Otherwise, the backlog schedules the outbox again when it is empty.
                outbox.failure = outbox.lease.backlog.failure
                continue
            share = _Share(outbox, [], [])
            shares.append(share)
            for write in outbox.writes:
                if size >= REQUEST_BYTES or count >= REQUEST_WRITES:
                    share.fills_request = len(shares) == 1
                    self._scheduled[outbox] = None
                    self.hurry.set()
                    return shares
                write.is_sent = True
                share.writes.append(write)
                share.encoded.append(write.encoded(outbox.may_hold))
                size += len(share.encoded[-1])
                count += 1
        return shares

    def _send(self, shares: list[_Share]) -> None:
        body = b'{"writes":[%b]}' % b",".join(write for share in shares for write in share.encoded)
        leases = [share.outbox.lease for share in shares]

        def is_held() -> bool:
            return not all(lease.ended.is_set() for lease in leases)

        try:
            reply = leases[0].transport.call("POST", "/work/emit", body, timeout=CALL_SECONDS, retry=is_held)
            accepted = iter(reply["accepted"])
        except Exception as error:
            self._isolate(shares, error)
            return
        stale = []
        with self.lock:
            for share in shares:
                counts = {id(write): next(accepted) for write in share.writes}
                if None in counts.values():
                    stale.append(share.outbox.lease)
                elif share.writes:
                    share.outbox.may_hold = share.outbox.accept(counts) or not share.fills_request
        for lease in stale:
            lease.end("the lease has ended, or the task was cancelled")

    def _isolate(self, shares: list[_Share], error: Exception) -> None:
        """One task's item must not fail the others of its request."""
        if len(shares) > 1:
            for share in shares:
                self._send([share])
            return
        is_rejected = isinstance(error, APIError) and error.status in REJECTED_STATUSES
        shares[0].outbox.failure = (NonRetryableError if is_rejected else Error)(
            f"an emitted item was rejected: {error}"
        )


_senders: "weakref.WeakKeyDictionary[Transport, _Sender]" = weakref.WeakKeyDictionary()
_senders_lock: threading.Lock = threading.Lock()
