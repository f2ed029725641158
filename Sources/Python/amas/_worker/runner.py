"""Runs one claimed step from its first line to its completion."""

import contextlib
import contextvars
import inspect
import os
import threading
import traceback
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor

from .._checkpoints.attempt import RELEASE, Attempt
from .._checkpoints.slots import Slots
from .._checkpoints.tracing import join_trace
from .._output.observer import Observer
from .._replay.current import Inside
from .._transport.endpoints import log
from .._transport.lease import DOWNLOAD_SECONDS, Lease
from ..context import Context
from ..errors import Error, Interrupted
from ..outcome import report
from .loop import EventLoop

# How long a worker keeps a step of an agent that it lacks, so that it does not claim it again at once.
UNKNOWN_AGENT_SECONDS: float = 1


class Runner:
    def __init__(self, agents: Mapping[str, Callable[[Context], object]], slots: Slots, settle_seconds: float) -> None:
        self._agents: Mapping[str, Callable[[Context], object]] = agents
        self._slots: Slots = slots
        self._settle_seconds: float = settle_seconds
        self._executor: ThreadPoolExecutor = ThreadPoolExecutor(32 + 2 * slots.count, "amas-store")
        self._lock: threading.Lock = threading.Lock()
        self._loop: EventLoop | None = None
        self._attempts: set[Attempt] = set()
        self.create_observer: Callable[[Attempt], Observer] | None = None

    def attempts(self) -> list[Attempt]:
        with self._lock:
            return list(self._attempts)

    def run(self, lease: Lease) -> None:
        """Never raises, whatever the agent does."""
        # An agent that waited in memory may have taken the slot for which this step was claimed.
        self._slots.acquire(lease)
        attempt = Attempt(lease, self._slots, self._settle_seconds, self._report_overdue)
        if self.create_observer:
            attempt.observer = self.create_observer(attempt)
        with self._lock:
            self._attempts.add(attempt)
        try:
            # A new context keeps the variables of one task from the next one of this thread.
            value, error = contextvars.Context().run(self._call_agent, attempt)
            self._report(attempt, value, error)
        finally:
            self._slots.remove(lease)
            with self._lock:
                self._attempts.discard(attempt)

    def replace_blocked_loop(self, seconds: float) -> list[Lease]:
        """Replaces the event loop if an agent whose lease has ended still blocks it. Returns the leases it held up."""
        with self._lock:
            loop = self._loop
            if not loop or loop.blocked_seconds() < seconds:
                return []
            leases = list(loop.leases)
            if not any(lease.ended.is_set() for lease in leases):
                return []
            self._loop = None
        log.warning("an async agent blocks the event loop; starting another, and releasing the steps of the old one")
        loop.close()
        return [lease for lease in leases if not lease.ended.is_set()]

    def close(self) -> None:
        with self._lock:
            if self._loop:
                self._loop.close()

    def _call_agent(self, attempt: Attempt) -> tuple[object, BaseException | None]:
        lease = attempt.lease
        value, failure = None, None
        try:
            function = self._load(attempt)
            attempt.package = str(getattr(function, "__module__", "")).partition(".")[0]
            join_trace(lease.job["traceparent"])
            context = attempt.context = Context(lease, attempt, self._executor)
            with Inside(attempt.top.root), attempt.activity.in_this_thread():
                value = function(context)
            if inspect.isawaitable(value):
                value = self._event_loop().run(value, lease, attempt.top.root)
        except BaseException as error:
            failure = error
        if os.getpid() != lease.pid:
            _exit_child(failure)
        return value, failure

    def _load(self, attempt: Attempt) -> Callable[[Context], object]:
        lease = attempt.lease
        lease.check()
        if lease.job["agent"] not in self._agents:
            log.warning(
                "releasing the step of %s: this worker has no agent %s", lease.job["task_id"], lease.job["agent"]
            )
            lease.ended.wait(UNKNOWN_AGENT_SECONDS)
            attempt.suspend(RELEASE)
        has_checkpoints = lease.job["has_checkpoints"] or lease.is_dry
        verb = "continues from its checkpoints" if has_checkpoints else "starts"
        if lease.is_dry:
            verb = "starts a backtest" if lease.is_backtest else "starts a dry replay"
        lease.transport.announce(f"{lease.job['agent']} {verb}:", lease.job["task_id"])
        if lease.job["deferred"]:
            lease.job = lease.post("job", {}, "the request for the job", timeout=DOWNLOAD_SECONDS)
        if has_checkpoints:
            attempt.load()
        return self._agents[lease.job["agent"]]

    def _event_loop(self) -> EventLoop:
        with self._lock:
            self._loop = self._loop or EventLoop(self._slots.count)
            return self._loop

    def _report_overdue(self, attempt: Attempt) -> None:
        self._report(attempt, None, None)

    def _report(self, attempt: Attempt, value: object, error: BaseException | None) -> None:
        lease = attempt.lease
        try:
            if not report(attempt, value, error):
                # Another thread is sending the completion.
                lease.ended.wait()
        except (Interrupted, Error) as problem:
            lease.transport.report_lost_step(lease.job["task_id"], problem)
        except BaseException:
            log.exception("cannot report the outcome of %s; its lease will expire", lease.job["task_id"])
        # This stops what the agent has left running in other threads or tasks.
        lease.end("the step has ended")
        is_failure = error is not None or attempt.suspension is not None
        attempt.close(cancels_checkpoints=is_failure)
        if attempt.directory:
            attempt.directory.close()
        if is_failure and (loop := self._loop):
            # The agent may have left hung threads in it.
            loop.renew_executor()


def _exit_child(failure: BaseException | None) -> None:
    """A process that the agent has forked must not go on as a worker, or report on its parent's lease."""
    code = failure.code if isinstance(failure, SystemExit) else failure
    if failure is not None and not isinstance(failure, SystemExit):
        with contextlib.suppress(Exception):
            traceback.print_exception(failure)
    os._exit(code if isinstance(code, int) else int(code is not None))
