"""Claims steps from a queue and runs them."""

import contextlib
import json
import math
import os
import queue as queues
import re
import socket
import ssl
import threading
import time
import uuid
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal, TypeVar, overload

from ._backtests.backtest import stop_if_overdue
from ._checkpoints.directory.options import Directory
from ._checkpoints.slots import MOST_LEASES, Slots
from ._digests.program import program_definitions, program_digest
from ._replay.current import Inside
from ._transport.endpoints import Transport, log, within
from ._transport.flushes import Flusher
from ._transport.lease import CALL_SECONDS, Lease, renew
from ._worker import definitions
from ._worker.claims import CLAIM_TIMEOUT_SECONDS, CLAIM_WAIT_SECONDS, Claims, Job
from ._worker.log_capture import capture_logging
from ._worker.runner import Runner
from ._worker.signals import stopping_on_signals
from ._worker.tracking import track_branches
from .context import Context
from .errors import AccessDenied, APIError, Error, Interrupted, Unavailable

Agent = TypeVar("Agent", bound=Callable[[Context], object])
MOST_SLOTS: int = 1_024
SHORTEST_LEASE_SECONDS: int = CLAIM_WAIT_SECONDS + 1
CLAIM_BACKOFF_SECONDS: float = 0.25
HEARTBEAT_SECONDS: float = 0.5
HEARTBEAT_RETRY_SECONDS: float = 0.1
# How long a step may take to reach its next checkpoint once the grace period is over.
RELEASE_SECONDS: float = 5
# How long an agent keeps its slot after its lease has ended.
ABANDON_SECONDS: float = 3
# Python cannot stop a thread. With more hung ones than this and its slots, the worker exits so that it is restarted.
MOST_HUNG_THREADS: int = 256
LOG_SECONDS: float = 0.25
CLAIM_AGENTS: int = 500
VERSION: re.Pattern[str] = re.compile(r"[A-Za-z0-9][A-Za-z0-9._+:@/-]{0,127}")


class Worker:
    """Runs the agents that `agent` registers.

    Args:
        queue: The queue whose steps it claims.
        version: Names its code. The default is AMAS_VERSION. A step stays with the version that first claims it.
        backtests: With "only" it runs nothing else, and so needs no production credentials; "never" is the reverse.
        run_ahead: An agent waits for the commit of a read-only checkpoint only when something depends on it.
        slots: How many steps run at once, at most 1,024.
        lease_seconds: How long a silent worker keeps its steps, at least 3.
        grace_seconds: How long running steps may take at shutdown.
        settle_seconds: How long an approval request or a failure waits for the checkpoints that run beside it.
        idle_seconds: How long a waiting agent stays in memory.
        name: Shown in `amas workers`. The default has the host and the process ID.
        url: As for `Client`.
        token: As for `Client`.
        tls: As for `Client`.
    """

    def __init__(
        self,
        queue: str,
        *,
        version: str | None = None,
        backtests: Literal["only", "never"] | None = None,
        run_ahead: bool = False,
        slots: int = 16,
        lease_seconds: int = 3,
        grace_seconds: float = 20,
        settle_seconds: float = 30,
        idle_seconds: float = 5,
        name: str | None = None,
        url: str | Sequence[str] | None = None,
        token: str | None = None,
        tls: ssl.SSLContext | None = None,
    ) -> None:
        if not 1 <= slots <= MOST_SLOTS:
            raise ValueError(f"slots is {slots}; it must be 1 to {MOST_SLOTS}")
        if lease_seconds < SHORTEST_LEASE_SECONDS:
            raise ValueError(f"lease_seconds is {lease_seconds}; it must be at least {SHORTEST_LEASE_SECONDS}")
        if not settle_seconds >= 0:
            raise ValueError(f"settle_seconds is {settle_seconds}; it must be at least 0")
        if not idle_seconds >= 0:
            raise ValueError(f"idle_seconds is {idle_seconds}; it must be at least 0")
        if backtests not in (None, "only", "never"):
            raise ValueError(f"backtests is {backtests!r}; it must be 'only' or 'never'")
        version = (os.environ.get("AMAS_VERSION") or None) if version is None else version
        if version is not None and not (isinstance(version, str) and VERSION.fullmatch(version)):
            raise ValueError(
                f"the version {version!r} must be a string of 1 to 128 letters, digits and . _ + - : @ /, "
                "and start with a letter or a digit"
            )
        self.queue: str = queue
        self.version: str | None = version
        self._backtests: str | None = backtests
        self._runs_ahead: bool = run_ahead
        self.name: str = name or f"{socket.gethostname()[:64]}-{os.getpid()}-{uuid.uuid4().hex[:4]}"
        self._slots: Slots = Slots(slots, idle_seconds, self._wake_claims)
        self._lease_seconds: int = lease_seconds
        self._grace_seconds: float = grace_seconds
        # Connected by `run`, so that a module with agents can be imported without credentials.
        self._connect: Callable[[], Transport] = lambda: Transport(url, token, tls)
        self._agents: dict[str, Callable[[Context], object]] = {}
        self._runner: Runner = Runner(self._agents, self._slots, min(settle_seconds, threading.TIMEOUT_MAX))
        self._definitions: list[dict[str, object]] = []
        # Requests to stop, each with the error that caused it. `put` is safe in a signal handler.
        self._stops: queues.SimpleQueue[BaseException | None] = queues.SimpleQueue()
        self._stopping: threading.Event = threading.Event()
        self._stopped: threading.Event = threading.Event()
        self._ready: queues.SimpleQueue[Lease | None] = queues.SimpleQueue()
        # Guards the three below.
        self._changed: threading.Condition = threading.Condition()
        self._leases: set[Lease] = set()
        # Leases that have ended, and whose threads have not returned. They count neither as slots nor as threads.
        self._hung: set[Lease] = set()
        self._threads: int = 0

    @overload
    def agent(self, function: Agent, /) -> Agent: ...

    @overload
    def agent(
        self,
        agent_id: str | None = None,
        /,
        *,
        conversation: bool = ...,
        conversation_agents: Sequence[str] = ...,
        directory: bool | Directory = ...,
        public_tools: Sequence[str] = ...,
        public_approvals: Sequence[str] = ...,
        replay_model_calls: bool = ...,
        record_days: int = ...,
        gateway_only: bool = ...,
        read_only_tools: Sequence[str] = ...,
        read_only_nodes: Sequence[str] = ...,
        once_tools: Sequence[str] = ...,
        tool_keys: Mapping[str, Sequence[str]] = ...,
        child_task_types: Sequence[str] = ...,
        cancel_grace_seconds: int = ...,
        **definition: object,
    ) -> Callable[[Agent], Agent]: ...

    def agent(self, first: Any = None, /, **definition: object) -> Any:
        """Registers a sync or async function as an agent: `@worker.agent`, or `@worker.agent("ID", ...)`.

        An existing agent is never changed. If it lacks `conversation`, `replay_model_calls`, `child_task_types`,
        `conversation_agents` or `cancel_grace_seconds`, it does not run. Other differences are warnings. A worker with
        a version uses its own `prompt` and `model`, unless an operator has overridden them.

        Args:
            first: The function, or the agent's ID: 1 to 64 of a-z, 0-9 and `_`. The default ID is the function's name.
            definition: The options below, which are off or empty by default, and further fields of POST /api/v1/agents,
                such as `prompt` and `model`.

        Keyword Args:
            conversation (bool): Each task is one turn of a conversation; see `Client.conversation`.
            conversation_agents (Sequence[str]): The agents whose conversations `ctx.conversation` reaches.
            directory (bool | Directory): Gives it `ctx.directory`.
            public_tools (Sequence[str]): A framework's tools whose arguments and results a conversation token sees.
            public_approvals (Sequence[str]): A framework's tools whose approvals a conversation token decides.
            replay_model_calls (bool): Stores the responses from `ctx.base_url`, so that model calls need no checkpoint.
            record_days (int): How long the cluster keeps its completed tasks for backtests, at most 365.
            gateway_only (bool): Declares that every model call uses `ctx.base_url`. Without it, a checkpoint that a
                backtest does not run may hide a change.
            read_only_tools (Sequence[str]): A framework's tools that a backtest may run.
            read_only_nodes (Sequence[str]): The LangGraph nodes that a backtest may run.
            once_tools (Sequence[str]): A framework's tools that never run twice; see `Checkpoint`.
            tool_keys (Mapping[str, Sequence[str]]): For each tool, the arguments that identify its call, so that a
                backtest goes on if only others differ.
            child_task_types (Sequence[str]): The types of its children, besides the agents of its queue.
            cancel_grace_seconds (int): How long it may compensate after a cancellation, at most 3,600.
        """
        definitions.validate(definition)

        def register(function: Agent) -> Agent:
            agent_id = first if isinstance(first, str) else function.__name__
            if not re.fullmatch("[a-z0-9_]{1,64}", agent_id):
                raise ValueError(f"the agent ID {agent_id!r} must be 1 to 64 characters of a-z, 0-9 and _")
            if agent_id in self._agents:
                raise ValueError(f"the agent {agent_id} is registered twice")
            self._definitions.append({"name": agent_id, **definition, "agent_id": agent_id, "queue": self.queue})
            self._agents[agent_id] = definitions.guarded(function, self._definitions[-1])
            return function

        return register(first) if callable(first) else register

    def run(self) -> None:
        """Works until `stop`, or in the main thread until SIGTERM or SIGINT. Raises if the cluster rejects the key."""
        if not self._agents:
            raise ValueError("the worker has no agents; register one with @worker.agent")
        if self._stopping.is_set():
            raise RuntimeError("a worker runs only once; create another")
        transport = self._connect()
        # Later, it would depend on what the first tasks have imported, and on files that were edited meanwhile.
        program_digest()
        if any(definition.get("record_days") for definition in self._definitions):
            # Otherwise the first effect would parse the program, perhaps on the event loop.
            program_definitions()
        track_branches()
        capture_logging()
        claims, flusher = self._create_claims(transport)
        with stopping_on_signals(self.stop), contextlib.closing(transport), contextlib.closing(flusher):
            polls = self._start("claims", lambda: self._claim_steps(transport, claims, flusher))
            self._start("heartbeats", lambda: self._send_heartbeats(transport))
            self._start("logs", self._send_logs)
            self._start("watchdog", self._watch_for_hangs)
            try:
                self._await_stop(lambda: True, math.inf)
                self._stopping.set()
                self._drain(transport, lambda: polls.is_alive() or claims.is_open)
            finally:
                self._close()

    def stop(self) -> None:
        """Starts a graceful shutdown, from any thread. A second call ends the grace period."""
        self._stops.put(None)

    def _start(self, role: str, body: Callable[[], None]) -> threading.Thread:
        def guarded() -> None:
            try:
                body()
            except BaseException as error:
                self._stops.put(error)

        # A daemon, so that an agent that never returns cannot keep the process alive.
        thread = threading.Thread(target=guarded, name=f"amas-{role}", daemon=True)
        # An agent's thread may start it during a flush.
        with Inside(None):
            thread.start()
        return thread

    def _held(self) -> list[Lease]:
        with self._changed:
            return [lease for lease in self._leases if not lease.ended.is_set()]

    def _claim_steps(self, transport: Transport, claims: Claims, flusher: Flusher) -> None:
        has_agents = False
        last_problem = ""
        while self._await_slots():
            if flusher.is_crowded:
                # The flushes bring the steps, without further log entries.
                flusher.await_pause()
                continue
            start = time.monotonic()
            try:
                if not has_agents:
                    for definition in self._definitions:
                        definitions.create(transport, definition, self.version)
                    has_agents = True
                    agents = ", ".join(self._agents)
                    version = f" as version {self.version}" if self.version else ""
                    transport.announce(f"worker {self.name} runs {agents} from the queue {self.queue}{version}")
                has_steps = claims.poll()
                last_problem = ""
            except (Unavailable, APIError) as error:
                problem = _claim_problem(error, self.version)
                if problem != last_problem:
                    log.warning("%s, and will keep trying: %s", problem, error)
                last_problem = problem
                has_steps = False
            if not has_steps:
                self._stopping.wait(start + CLAIM_BACKOFF_SECONDS - time.monotonic())

    def _await_slots(self) -> int:
        """The number of free slots, or 0 at shutdown."""
        with self._changed:
            while not self._stopping.is_set():
                if free := self._slots.claimable(len(self._leases)):
                    return free
                self._changed.wait()
            return 0

    def _wake_claims(self) -> None:
        with self._changed:
            self._changed.notify()

    def _create_claims(self, transport: Transport) -> tuple[Claims, Flusher]:
        fields = {"queues": [self.queue], "worker": self.name, "lease_seconds": self._lease_seconds}
        # With more agents than a claim can name, the worker takes any step, and releases those that it cannot run.
        if len(self._agents) <= CLAIM_AGENTS:
            fields["agents"] = list(self._agents)
        if any(definition.get("conversation") for definition in self._definitions):
            fields["conversations"] = True
        if self.version:
            fields["version"] = self.version
        if self._backtests == "only":
            fields["only_backtests"] = True

        def accept(job: Job) -> None:
            try:
                self._accept(Lease(transport, job, self.version, flusher, self._runs_ahead))
            except Exception as error:
                # This may be the thread of another step, whose own call has succeeded.
                self._stops.put(error)

        claims = Claims(transport, fields, self._free_slots, accept, takes_backtests=self._backtests != "never")
        flusher: Flusher = Flusher(transport, claims, lambda body: self._start("flush", body), CALL_SECONDS)
        return claims, flusher

    def _free_slots(self, ending: int) -> int:
        with self._changed:
            if self._stopping.is_set():
                return 0
            return min(self._slots.claimable(len(self._leases) - ending), MOST_LEASES - len(self._leases))

    def _accept(self, lease: Lease) -> None:
        with self._changed:
            if not self._stopping.is_set():
                self._leases.add(lease)
                if self._threads < len(self._leases):
                    self._threads += 1
                    self._start("slot", self._run_steps)
                self._ready.put(lease)
                return
        # This may be the flusher's thread, which must not wait for itself.
        lease.flusher = None
        self._release([lease])

    def _run_steps(self) -> None:
        while lease := self._ready.get():
            self._runner.run(lease)
            with self._changed:
                if lease in self._hung:
                    # Another thread has taken this one's place.
                    self._hung.remove(lease)
                    return
                self._leases.discard(lease)
                self._changed.notify()

    def _watch_for_hangs(self) -> None:
        while not self._stopped.wait(HEARTBEAT_SECONDS):
            self._release(self._runner.replace_blocked_loop(ABANDON_SECONDS))
            for attempt in self._runner.attempts():
                stop_if_overdue(attempt)
                if attempt.directory and attempt.lease.ended.is_set():
                    attempt.directory.stop()
                if attempt.lease.ended.is_set() and time.monotonic() > attempt.lease.ended_at + ABANDON_SECONDS:
                    self._abandon(attempt.lease)

    def _abandon(self, lease: Lease) -> None:
        with self._changed:
            if lease not in self._leases:
                return
            self._leases.remove(lease)
            self._slots.remove(lease)
            self._hung.add(lease)
            self._threads -= 1
            self._changed.notify()
            count = len(self._hung)
        log.warning("agent %s still runs after the end of its lease on %s", lease.job["agent"], lease.job["task_id"])
        if count > MOST_HUNG_THREADS + self._slots.count:
            raise RuntimeError(f"{count} agents hang after the end of their leases; restart the worker")

    def _send_logs(self) -> None:
        while not self._stopped.wait(LOG_SECONDS):
            for attempt in self._runner.attempts():
                if not attempt.lines.is_empty and not attempt.lease.ended.is_set():
                    attempt.lines.send(LOG_SECONDS)

    def _send_heartbeats(self, transport: Transport) -> None:
        delay = HEARTBEAT_SECONDS
        while not self._stopped.wait(delay):
            start, interval = time.monotonic(), HEARTBEAT_SECONDS
            try:
                if leases := self._held():
                    renew(transport, leases)
            except AccessDenied:
                raise
            except Error as error:
                # The steps continue: leases do not expire while the cluster has no leader.
                log.info("heartbeat failed: %s", error)
                interval = HEARTBEAT_RETRY_SECONDS
            delay = max(0, start + interval - time.monotonic())

    def _drain(self, transport: Transport, is_claiming: Callable[[], bool]) -> None:
        self._slots.idle_seconds = 0
        self._wake_claims()
        transport.announce(f"worker {self.name} is stopping with {len(self._held())} running steps")
        is_hurried = self._await_stop(lambda: bool(self._leases), self._grace_seconds)
        # The last claim would take the steps that are released here, and keep them until their leases expire.
        is_hurried |= self._await_stop(is_claiming, CLAIM_TIMEOUT_SECONDS)
        if not is_hurried:
            for lease in self._held():
                lease.should_release = True
                log.info("releasing the step of %s at its next checkpoint", lease.job["task_id"])
            self._await_stop(lambda: bool(self._leases), RELEASE_SECONDS)
        self._release(self._held())

    def _await_stop(self, is_busy: Callable[[], bool], seconds: float) -> bool:
        """Waits while `is_busy`. Returns true if a request to stop has ended the wait."""
        waiting = within(seconds)
        while is_busy() and waiting():
            # A signal that the kernel gives to another thread does not interrupt this wait.
            with contextlib.suppress(queues.Empty):
                if error := self._stops.get(timeout=0.1):
                    raise error
                return True
        return False

    def _release(self, leases: list[Lease]) -> None:
        """Does not insist: a lease that is not released expires."""
        waiting = within(CALL_SECONDS)
        for lease in leases:
            lease.end("the worker is shutting down")
        for lease in leases:
            if waiting():
                with contextlib.suppress(Interrupted, Error):
                    lease.post("complete", {"release": True}, "the release")

    def _close(self) -> None:
        with self._changed:
            self._stopping.set()
            self._stopped.set()
            self._changed.notify()
            for lease in self._leases:
                lease.end("the worker has stopped")
            for _ in range(self._threads):
                self._ready.put(None)
        self._runner.close()


def _claim_problem(error: Unavailable | APIError, version: str | None) -> str:
    """Raises the error if repeating the claim cannot help."""
    if isinstance(error, Unavailable) or error.status >= 500:
        return "cannot claim steps"
    if "only_backtests" in json.dumps(error.problem):
        return "cannot claim only backtests until the cluster is upgraded to state machine version 14"
    is_unknown_field = any(entry["field"] in ("version", "features") for entry in error.problem.get("errors", []))
    if version and (error.code == "wrong_state" or is_unknown_field):
        return "cannot claim steps with a version until the cluster is upgraded to state machine version 13"
    if error.code == "wrong_state":
        return "cannot claim steps until the cluster is upgraded to state machine version 12"
    raise error
