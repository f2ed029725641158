"""Runs or replays checkpoints."""

import asyncio
import contextlib
import inspect
import time
from collections.abc import Awaitable, Callable, Iterator
from concurrent.futures import Executor, wait
from typing import TypeVar

from .._replay import cancellation
from .._replay.clock import tick
from .._replay.current import Inside, current_branch, is_on_event_loop
from .._replay.entry import Entry
from .._replay.history import invalid_name
from .._replay.identity import Ticket
from .._replay.matching import Matcher
from .._replay.mismatch import AmbiguousCall, difference
from .._replay.mutations import discount_mutations
from .._replay.order import Order
from .._replay.tree import Call, Level
from .._transport.flushes import Writing, run_blocking
from ..errors import Cancelled, Error, Interrupted, NonRetryableError
from . import once
from .attempt import POLL_SECONDS, RELEASE, Attempt, attempt_of
from .background import BackgroundWrite, result_of
from .directory.calls import DirectoryCalls
from .holding import Delays
from .match_checks import check_match
from .store import Store
from .tracing import checkpoint_span
from .turns import pass_turn, wait_for_turn, wait_for_turn_async

Value = TypeVar("Value")
Outcome = tuple[object, BaseException | None]
_NO_DIRECTORY: contextlib.nullcontext[None] = contextlib.nullcontext()
# How long a call waits for other branches to show whether a stored checkpoint is theirs.
MATCH_SECONDS: float = 2
# The same, for a name whose earlier call has waited in vain.
LATER_MATCH_SECONDS: float = 0.1
# How much later than in its first run a cancelled checkpoint may be cancelled in a replay.
CANCEL_MARGIN_SECONDS: float = 10


class Steps:
    def __init__(self, attempt: Attempt, executor: Executor) -> None:
        self.store: Store = Store(attempt)
        self._attempt: Attempt = attempt
        # Makes the blocking calls of async checkpoints. It is not the loop's executor, which agents can fill.
        self._executor: Executor = executor
        self._match_seconds: dict[str, float] = {}
        # Gets the inside of a checkpoint whose function has made calls and has returned.
        self.before_storing: Callable[[Level], Writing[None]] | None = None
        self.directory: DirectoryCalls | None = None

    def around(self, call: Call) -> contextlib.AbstractContextManager[None]:
        """Encloses a checkpoint or a wait that has its name."""
        return self.directory.around(call) if self.directory else _NO_DIRECTORY

    def around_async(self, call: Call) -> contextlib.AbstractAsyncContextManager[None]:
        return self.directory.around_async(call) if self.directory else _NO_DIRECTORY

    def begin(self, call: Call) -> None:
        if not call.options.name:
            raise invalid_name("")
        if call.options.once:
            once.check_allowed(self._attempt, call)
        self._attempt.observer.note_call(call)
        level = call.branch.level
        with self._attempt.lease.lock:
            call.branch.check_not_replaced()
            self._attempt.calls += 1
            self._attempt.stream.note_call(call)
            if not level.checkpoints:
                names = self._attempt.history.checkpoints
                level.checkpoints = Matcher(level, names)
                level.order = Order(filter(None, map(_ticket, names.identified(level.prefix))))
            try:
                if call.options.key is None:
                    call.follows_new_work = self._attempt.guard.follows_new_work(call)
                    level.checkpoints.begin(call)
                else:
                    self._match_by_key(call)
            except AmbiguousCall as error:
                self._attempt.suspend(self._attempt.guard.mismatch(error))
            self._reach(call)
        if problem := self._attempt.untracked.check(call):
            self._attempt.suspend(problem)

    def _reach(self, call: Call) -> None:
        """The caller holds the lock, so a new call that has waited for this one cannot start before a refusal."""
        self._attempt.guard.path.reach(call)
        if call.entry:
            check_match(self._attempt, call)

    def _match_by_key(self, call: Call) -> None:
        names = self._attempt.history.checkpoints
        name = call.identity.prefix + call.identity.base
        if not names.claim(name):
            self._attempt.suspend(repeated_key(call))
        call.name = name
        call.identity = call.identity._replace(position=1)
        call.entry = names.entries.get(name)
        if call.entry:
            call.entry.taken_by = call

    def run(self, call: Call, function: Callable[[], object]) -> object:
        may_block = not is_on_event_loop()
        for delay in self.match(call, may_block):
            time.sleep(delay)
        entry = finished_entry(call)
        with self.around(call):
            try:
                if entry:
                    self._attempt.check()
                    outcome = _outcome_of(self.store.replay, call, entry)
                else:
                    self._attempt.guard.hold(self.clearance(call, may_block))
                    outcome = self._execute(call, function)
                if may_block:
                    wait_for_turn(call, is_replay=bool(entry))
            finally:
                pass_turn(call)
        self._transcribe(self._attempt.stream.transcripts.note_return, call)
        return unwrap(outcome)

    async def run_async(self, call: Call, function: Callable[[], object]) -> object:
        for delay in self.match(call, may_wait=True):
            await asyncio.sleep(delay)
        async with self.around_async(call):
            try:
                if entry := finished_entry(call):
                    outcome = await self.replay_async(call, entry)
                else:
                    await self._attempt.guard.hold_async(self.clearance(call, may_wait=True))
                    outcome = await self._supervise(call, function)
                await wait_for_turn_async(call)
            finally:
                pass_turn(call)
        if isinstance(outcome[1], Interrupted):
            await self._attempt.settle_async()
        self._attempt.failures.note(outcome[1])
        self._transcribe(self._attempt.stream.transcripts.note_return, call)
        return unwrap(outcome)

    def _transcribe(self, note: Callable[[Call], None], call: Call) -> None:
        if self._attempt.lease.is_recorded:
            with self._attempt.lease.lock:
                note(call)

    def clearance(self, call: Call, may_wait: bool, takes_message: bool = False) -> Delays:
        """Yields delays until a call without a stored outcome may act. In a dry replay it never may."""
        yield from self._attempt.guard.check_call(call, may_wait, takes_message)
        self._attempt.check(only_replays=False)
        if dry_replay := self._attempt.dry_replay:
            yield from dry_replay.stop_before(call, may_wait)

    def bind_key(self, call: Call) -> None:
        """Records whose idempotency key this is, so that a replay notices if another call would get it."""
        is_unrecorded = call.has_data and not (call.entry or call.is_reserved or call.has_read_key)
        if is_unrecorded and is_on_event_loop() and (not call.needs_reservation or self.store.skips_reservation(call)):
            # The loop must not block, so this runs beside the function.
            with Inside(None):
                call.reservation = self._executor.submit(self.store.write_reservation, call)
            return
        call.needs_reservation |= is_unrecorded
        self.store.reserve(call)

    def match(self, call: Call, may_wait: bool) -> Iterator[float]:
        """Yields delays until the call has its name."""
        deadline = time.monotonic() + self._match_seconds.get(call.options.name, MATCH_SECONDS)
        delay = POLL_SECONDS / 8
        while not call.name:
            self._attempt.check()
            if time.monotonic() > deadline:
                self._match_seconds[call.options.name] = LATER_MATCH_SECONDS
                may_wait = False
            try:
                with self._attempt.lease.lock:
                    call.branch.check_not_replaced()
                    if matcher := call.branch.level.checkpoints:
                        call.follows_new_work = self._attempt.guard.follows_new_work(call)
                        matcher.resolve(call, may_wait)
                    self._reach(call)
            except AmbiguousCall as error:
                self._attempt.suspend(self._attempt.guard.mismatch(error))
            if not call.name:
                call.branch.waiting = call
                yield delay
                delay = min(2 * delay, 8 * POLL_SECONDS)
        call.branch.waiting = None
        if call.entry:
            call.identity = call.identity._replace(ticket=_ticket(call.entry))
            # An async call may have begun earlier, when the calls after it still confirmed its place.
            check_match(self._attempt, call)
            if call.is_matched_by_name and call.entry.identity and (dry_replay := self._attempt.dry_replay):
                changed = difference(call, call.entry.identity)
                dry_replay.remark(f"{call.name!r} was found by its name alone: it differs in {changed}.")
            if call.entry.error and call.entry.error.get("doubtful_stream"):
                with self._attempt.lease.lock:
                    self._attempt.stream.kept.distrust(call)

    def _execute(self, call: Call, function: Callable[[], object]) -> Outcome:
        self._admit(call, function)
        try:
            if self.directory:
                self.directory.start(call)
            self.store.prepare(call)
            is_strict = self._attempt.guard.is_strict and not self.store.skips_reservation(call)
            if is_strict and call.branch.fork and not is_on_event_loop():
                # Other branches may store what depends on this function, and a replay must know that it had begun.
                self.store.reserve(call)
            if self._starts_once(call):
                run_blocking(self.store.reserving(call))
            run_blocking(self.store.catching_up(call))
            self._check_start(call, function)
            with checkpoint_span(self._attempt.lease, call.name):
                value = self._try_repeatedly(call, function)
        except BaseException as error:
            if self.directory:
                error = self.directory.end(call, error) or error
            return run_blocking(self._finishing(call, None, error))
        failure = self.directory.end(call, None) if self.directory else None
        return run_blocking(self._finishing(call, value, failure))

    def _starts_once(self, call: Call) -> bool:
        """Whether a function that must not run twice needs its reservation now."""
        if not call.options.once or once.has_started(call):
            return False
        return not cancellation.replaces(call, self._attempt.history)

    def _check_start(self, call: Call, function: Callable[[], object]) -> None:
        """Raises the outcome of a call whose function must not start."""
        if once.has_started(call):
            raise once.unknown_outcome(call, function)
        if cancellation.replaces(call, self._attempt.history):
            raise Cancelled

    def _try_repeatedly(self, call: Call, function: Callable[[], object]) -> object:
        failures = 0
        while True:
            try:
                with self._level(call):
                    value = function()
            except Exception as error:
                failures += 1
                if (delay := self._retry_delay(call, error, failures)) is None:
                    raise
            else:
                if inspect.iscoroutine(value):
                    value.close()
                    problem = f"the function of checkpoint {call.name!r} is async; use await ctx.astep(...)"
                    raise NonRetryableError(problem)
                return value
            for pause in self._back_off(call, delay):
                time.sleep(pause)
            if self.directory:
                self.directory.start(call)

    async def replay_async(self, call: Call, entry: Entry) -> Outcome:
        self._attempt.check()
        if entry.was_abandoned:
            await self.await_cancellation(call, entry, entry.attribute("seconds"))
        if "value_bytes" in entry.content:
            return await self.in_thread(call, _outcome_of, self.store.replay, call, entry)
        return _outcome_of(self.store.replay, call, entry)

    async def await_cancellation(self, call: Call, entry: Entry, seconds: float) -> None:
        """The agent cancelled this call, by a timeout or because it lost a race, and is expected to do so again."""
        problem = Error(f"checkpoint {call.name!r} was cancelled in an earlier attempt but not in this one")
        try:
            await asyncio.sleep(seconds + CANCEL_MARGIN_SECONDS)
        finally:
            with self._attempt.lease.lock:
                self._attempt.caught.note_error(call, problem, entry.sequence)
        self._attempt.suspend(problem)

    async def _supervise(self, call: Call, function: Callable[[], object]) -> Outcome:
        """The function has a task of its own, so that a suspension that cancels the caller does not cancel it."""
        self._admit(call, function)
        # `create_task` would make it a branch.
        task = asyncio.Task(self._execute_async(call, function))
        self._attempt.activity.add_task(task)
        cancel = call.cancel = _canceller(call, task)
        try:
            await asyncio.wait([task])
        except asyncio.CancelledError:
            if self._attempt.failures.may_have_cancelled and self._attempt.suspension is None:
                # The function may have had its effect, which the next attempt would repeat.
                await asyncio.wait([task], timeout=self._attempt.settle_seconds)
            await self._attempt.settle_async()
            cancel()
            await asyncio.wait([task])
            raise
        return task.result()

    async def _execute_async(self, call: Call, function: Callable[[], object]) -> Outcome:
        value, failure = None, None
        try:
            if self.directory:
                await self.directory.start_async(call)
            if call.options.once or not self.store.is_prepared(call):
                call.reservation = BackgroundWrite(self._preparing(call), call.branch, self._executor).start()
                await result_of(call.reservation)
            self._check_start(call, function)
            with checkpoint_span(self._attempt.lease, call.name):
                value = await self._try_repeatedly_async(call, function)
        except GeneratorExit:
            raise
        except BaseException as error:
            failure = error
        call.cancel = None
        if self.directory:
            failure = await self.directory.end_async(call, failure)
        finishing = BackgroundWrite(self._finishing(call, value, failure), call.branch, self._executor)
        return await result_of(finishing.start())

    async def _try_repeatedly_async(self, call: Call, function: Callable[[], object]) -> object:
        failures = 0
        while True:
            try:
                with self._level(call):
                    pending = function()
                    return await pending if inspect.isawaitable(pending) else pending
            except Exception as error:
                failures += 1
                if (delay := self._retry_delay(call, error, failures)) is None:
                    raise
            for pause in self._back_off(call, delay):
                await asyncio.sleep(pause)
            if self.directory:
                await self.directory.start_async(call)

    def _preparing(self, call: Call) -> Writing[None]:
        """A sync function reserves its name when it reads its key. In an async one, that would block the loop."""
        if call.branch.level.call:
            yield None
            self.store.prepare(call)
            if not self.store.skips_reservation(call):
                self.store.reserve(call)
        elif call.needs_reservation:
            yield from self.store.reserving(call)
            call.needs_reservation = False
        if self._starts_once(call):
            yield from self.store.reserving(call)
        # A reservation has taken the backlog along.
        yield from self.store.catching_up(call)

    def _admit(self, call: Call, function: Callable[[], object]) -> None:
        self._attempt.observer.note_function_start(call, function)
        self._attempt.admit(call)
        level = call.branch.level
        call.started_seconds = self._attempt.lease.elapsed()
        if call.entry:
            call.branch.has_rerun_call = True
        elif call.has_key and not call.options.once and not cancellation.applies_to(call):
            is_reordered = bool(level.checkpoints and level.checkpoints.is_reordered)
            # With a version, code that renames the call after a crash must notice that its key may have been used.
            call.needs_reservation = level.is_parallel or is_reordered or self._attempt.guard.is_strict

    @contextlib.contextmanager
    def _level(self, call: Call) -> Iterator[None]:
        level = call.level = Level(self._attempt, call)
        try:
            with Inside(level.root), self._attempt.around_function(call):
                yield
        finally:
            level.is_open = False

    def _retry_delay(self, call: Call, error: Exception, failures: int) -> float | None:
        return call.options.retry._delay(error, failures) if call.options.retry and not call.is_spoiled else None

    def _back_off(self, call: Call, seconds: float) -> Iterator[float]:
        """Yields delays until the next try, which also waits for the checkpoints that the last one has left running."""
        attempt = self._attempt
        earliest = time.monotonic() + seconds
        if attempt.directory:
            attempt.directory.release(call)
        while True:
            if attempt.suspension is not None or attempt.lease.should_release or attempt.lease.ended.is_set():
                call.is_spoiled = True
                attempt.suspend(RELEASE)
            if cancellation.applies_to(call):
                raise Cancelled
            with attempt.lease.lock:
                is_busy = any(call in other.branch.enclosing_calls() for other in attempt.running)
                remaining = earliest - time.monotonic()
                if remaining <= 0 and (not is_busy or -remaining > attempt.settle_seconds):
                    if call.level:
                        call.level.is_replaced = True
                    self.store.discard_deferred(call)
                    attempt.history.checkpoints.rewind(f"{call.name}/")
                    attempt.history.requests.rewind(f"{call.name}/")
                    attempt.stream.restart(call)
                    return
            yield min(max(remaining, POLL_SECONDS), 10 * POLL_SECONDS)

    def _finishing(self, call: Call, value: object, error: BaseException | None) -> Writing[Outcome]:
        """Stores the outcome, and never raises."""
        try:
            if call.reservation and (call.is_inside_retry or call.options.once):
                # If it arrived during the next try, that would find its name taken, and get another idempotency key.
                yield None
                wait([call.reservation])
            self._attempt.lease.check()
            if call.is_spoiled:
                raise Interrupted("the step continues in a later claim")
            if error is None and call.level and self._attempt.guard.path.has_timelines(call.level):
                yield None
                self._attempt.guard.hold(self._attempt.guard.check_return(call, not is_on_event_loop()))
            if error is None and call.level and call.level.checkpoints and self.before_storing:
                yield from self.before_storing(call.level)
            self._attempt.stream.check_replay(call, has_returned=error is None)
            discount_mutations(call)
            self._transcribe(self._attempt.stream.transcripts.note_function_end, call)
            self._attempt.observer.note_function_end(call, value)
            if error is None:
                fields: dict[str, object] = {}
                if self._attempt.directory and self._attempt.directory.writes(call):
                    yield None
                    fields = self._attempt.directory.fields_for_value(call)
                self.take_ticket(call)
                try:
                    return (yield from self.store.saving_value(call, value, fields)), None
                except (NonRetryableError, Cancelled) as rejection:
                    error = rejection
            yield None
            self._save_error(call, error)
            return None, error
        except BaseException as interruption:
            return None, interruption
        finally:
            with self._attempt.lease.lock:
                self._attempt.running.discard(call)
                call.level = None
                self.store.discard_deferred(call)
            if self._attempt.directory:
                self._attempt.directory.release(call)

    def _save_error(self, call: Call, error: BaseException) -> None:
        is_abandoned = isinstance(error, asyncio.CancelledError) and call.is_cancelled
        if is_abandoned and any(outer.keeps_output for outer in call.branch.enclosing_calls()):
            # Stored without that output, it would wait for a cancellation that nothing causes in a replay.
            return
        is_own = once.has_started(call) or (is_abandoned and call.keeps_output)
        if self._attempt.suspension is not None and not is_own:
            # The suspension may have caused the error, for example by closing a client.
            for outer in call.branch.enclosing_calls():
                outer.is_spoiled = True
            return
        if self._attempt.directory and (is_abandoned or isinstance(error, Cancelled | Exception)):
            self._attempt.directory.roll_back(call)
        if is_abandoned:
            self.store.save_abandonment(call)
        elif isinstance(error, Cancelled):
            self.take_ticket(call)
            self.store.save_cancellation(call)
        elif isinstance(error, Exception):
            self.take_ticket(call)
            self.store.save_error(call, error)

    def take_ticket(self, call: Call) -> None:
        if not call.identity.ticket and (order := call.branch.level.order):
            with self._attempt.lease.lock:
                ticket = (self._attempt.lease.job["attempt"], tick())
                call.identity = call.identity._replace(ticket=ticket)
                if not call.has_returned:
                    order.append(ticket)

    def in_thread(self, call: Call, function: Callable[..., Value], *args: object) -> Awaitable[Value]:
        """The function runs to its end even if the caller is cancelled."""

        def work() -> Value:
            with Inside(call.branch):
                return function(*args)

        with Inside(None):
            job = self._executor.submit(work)
        return asyncio.shield(asyncio.wrap_future(job))


def finished_entry(call: Call) -> Entry | None:
    return call.entry if call.entry and not call.entry.is_pending else None


def repeated_key(call: Call) -> NonRetryableError:
    return NonRetryableError(
        f"checkpoint {call.options.name!r} was called a second time with the key {call.options.key!r}, at "
        f"{call.identity.site}. Give each call its own key; to try one again, use a RetryPolicy."
    )


def _ticket(entry: Entry) -> Ticket | None:
    return entry.identity.ticket if entry.identity and not entry.is_pending else None


def _canceller(call: Call, task: "asyncio.Task[Outcome]") -> Callable[[], None]:
    """The result can be called from any thread. It does nothing once the function has ended."""

    def cancel_if_computing() -> None:
        if call.cancel:
            call.is_cancelled = True
            call.keeps_output |= bool(call.recording) and attempt_of(call.branch).suspension is None
            task.cancel()

    def cancel() -> None:
        # The loop of a sync agent may have been closed.
        with contextlib.suppress(RuntimeError):
            task.get_loop().call_soon_threadsafe(cancel_if_computing)

    return cancel


def _outcome_of(function: Callable[..., object], *args: object) -> Outcome:
    try:
        return function(*args), None
    except BaseException as error:
        return None, error


def unwrap(outcome: Outcome) -> object:
    value, error = outcome
    if isinstance(error, Cancelled) and (branch := current_branch()):
        cancellation.note_raised(branch)
    if error is not None:
        raise error
    return value
