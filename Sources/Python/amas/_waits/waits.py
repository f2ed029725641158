"""Runs or replays waits: checkpoints whose value the cluster decides.

Beside other branches, a wait takes its outcome only when it is its turn to return. The loser of a race is therefore
cancelled before it has taken a message.
"""

import asyncio
import concurrent.futures
import contextlib
import logging
import math
import threading
import time
from collections.abc import Awaitable, Callable
from typing import Any, cast

from .._checkpoints.attempt import RELEASE, Attempt
from .._checkpoints.holding import Delays
from .._checkpoints.steps import Steps, finished_entry, unwrap
from .._checkpoints.turns import pass_turn, wait_for_turn, wait_for_turn_async
from .._replay.entry import Entry
from .._replay.tree import Branch, Call, Level, LostRace
from .._transport.flushes import Writing, run_blocking
from .._transport.lease import CALL_SECONDS
from .._values.encoding import encode
from ..errors import Cancelled, Error, Interrupted, NonRetryableError
from .parking import Parking, Wait
from .readiness import Readiness
from .threads import ThreadWaits
from .unread import Unread, UnreadMessage, marker_of

Outcome = dict[str, Any]

# The task's journal gets its records too.
_journal: logging.Logger = logging.getLogger("amas.replay")
KEPT_MESSAGE: str = (
    "the loser of a race had begun to handle a message on the topic %r, which no later wait gets. "
    "Race only the receive, and handle its value after the race."
)
UNWANTED_MESSAGE: str = (
    "in %s, a message on the topic %r went to a thread that the agent no longer waits for. "
    "A thread cannot be cancelled: use ctx.race or ctx.select"
)

# The task's journal gets its records too.
log: logging.Logger = logging.getLogger("amas.waits")


class Waits:
    def __init__(self, attempt: Attempt, steps: Steps) -> None:
        self.parking: Parking = Parking(attempt, self._is_ready, lambda wait: bool(self._first_unread(wait)))
        self.threads: ThreadWaits = ThreadWaits(attempt)
        self._attempt: Attempt = attempt
        self._steps: Steps = steps
        self._unread: Unread = Unread(attempt.history)
        self._readiness: Readiness = Readiness()
        # A message that may yet be put back must not be overtaken by the next one.
        self._taking: threading.Lock = threading.Lock()
        # The latest wait of each branch inside a race.
        self._racing: dict[Branch, Wait] = {}
        steps.before_storing = self._giving_up_threads

    def run(self, call: Call, conditions: dict[str, Any], operation: contextlib.ExitStack) -> Outcome:
        """The wait keeps its place before later ones until `operation` ends, so that a join can read its results."""
        for delay in self._steps.match(call, may_wait=True):
            time.sleep(delay)
        with self._steps.around(call):
            return self._run(call, conditions, operation)

    def _run(self, call: Call, conditions: dict[str, Any], operation: contextlib.ExitStack) -> Outcome:
        wait = self._open(call, conditions, is_sync=True)
        # Nothing can cancel this call or return before it, so it may take a message as soon as that is sent.
        is_alone = self._attempt.activity.is_sequential and not call.branch.level.is_parallel
        wait.receives = is_alone and bool(wait.topics and self._attempt.lease.flusher)
        self._attempt.guard.hold(self._clearance(wait))
        try:
            self._attempt.check()
            if entry := finished_entry(call):
                if call.branch.is_in_race and (entry.was_abandoned or call.name in self._unread.cancelled):
                    raise LostRace("it has lost the race in an earlier attempt")
                wait.outcome = cast(Outcome, self._steps.store.replay(call, entry))
                wait_for_turn(call, is_replay=True)
            else:
                operation.enter_context(self._readiness.opened(wait))
                self._wait(wait)
        finally:
            pass_turn(call)
        _check_wanted(wait)
        outcome = self._deliver(wait)
        if outcome["kind"] == "message" and _is_unwanted(call.branch):
            log.warning(UNWANTED_MESSAGE, self._attempt.lease.job["task_id"], outcome["topic"])
        return outcome

    def _wait(self, wait: Wait) -> None:
        call = wait.call
        if call.branch.level.is_parallel and not self._register(wait):
            self.parking.park(wait)
        while not wait.outcome:
            _check_wanted(wait)
            for earlier, seconds in self._readiness.earlier(wait):
                concurrent.futures.wait([earlier], seconds)
            self._steps.take_ticket(call)
            wait_for_turn(call, is_replay=False)
            if not self._take(wait):
                _return_ticket(call)
                self.parking.park(wait)

    async def run_async(self, call: Call, conditions: dict[str, Any], operation: contextlib.ExitStack) -> Outcome:
        for delay in self._steps.match(call, may_wait=True):
            await asyncio.sleep(delay)
        async with self._steps.around_async(call):
            return await self._run_async(call, conditions, operation)

    async def _run_async(self, call: Call, conditions: dict[str, Any], operation: contextlib.ExitStack) -> Outcome:
        wait = self._open(call, conditions, is_sync=False)
        try:
            await self._attempt.guard.hold_async(self._clearance(wait))
            self._attempt.check()
            if entry := finished_entry(call):
                await self._replay_async(wait, entry)
            else:
                operation.enter_context(self._readiness.opened(wait))
                await self._wait_async(wait)
        except asyncio.CancelledError:
            await self._abandon(wait)
            raise
        except Interrupted:
            pass_turn(call)
            await self._attempt.settle_async()
            raise
        finally:
            pass_turn(call)
        return self._deliver(wait)

    def give_up(self, losers: list[Branch], keeps_pending: bool) -> None:
        """Stops the losers of a race. A message that one has received without making a further call is put back."""
        with self._attempt.lease.lock:
            for loser in losers:
                loser.has_lost = True
            waits = [wait for branch, wait in self._racing.items() if any(map(losers.__contains__, branch.lineage()))]
            given_up = [wait for wait in waits if not wait.is_abandoned and _is_open_or_unread(wait, losers[0].level)]
            for wait in waits:
                del self._racing[wait.call.branch]
            kept = [wait.outcome.get("topic") for wait in waits if wait.outcome and wait not in given_up]
            for wait in given_up:
                wait.is_abandoned = True
                self._put_back_if_abandoned(wait)
            self.parking.wake_receivers()
        for topic in filter(None, kept):
            _journal.warning(KEPT_MESSAGE, topic)
        for wait in given_up if not self._attempt.lease.is_dry else ():
            self._store_cancellation(wait, keeps_pending)

    def _giving_up_threads(self, level: Level) -> Writing[None]:
        """A replay skips the checkpoint, so a message that one of its threads took afterwards would be lost."""
        for wait in self.threads.take_left_inside(level):
            yield None
            with self._attempt.lease.lock:
                self._racing[wait.call.branch] = wait
            self.give_up([wait.call.branch], keeps_pending=False)

    def in_thread(self, function: Callable[[], None]) -> Awaitable[None]:
        """For the function of a checkpoint that must block."""
        return self._steps.in_thread(self._attempt.branch().enclosing_calls()[0], function)

    def _open(self, call: Call, conditions: dict[str, Any], is_sync: bool) -> Wait:
        wait = Wait(call, conditions)
        self.threads.note(wait, is_sync)
        if call.branch.is_in_race:
            with self._attempt.lease.lock:
                call.branch.check_not_replaced()
                self._racing[call.branch] = wait
        return wait

    def _clearance(self, wait: Wait) -> Delays:
        if not finished_entry(wait.call):
            yield from self._steps.clearance(wait.call, may_wait=True, takes_message=bool(wait.topics))

    async def _replay_async(self, wait: Wait, entry: Entry) -> None:
        call = wait.call
        if call.name in self._unread.cancelled:
            pass_turn(call)
            await self._steps.await_cancellation(marker_of(call), entry, self._unread.cancelled[call.name])
        wait.outcome = cast(Outcome, unwrap(await self._steps.replay_async(call, entry)))
        await wait_for_turn_async(call)

    async def _wait_async(self, wait: Wait) -> None:
        call = wait.call
        if call.branch.level.is_parallel and not await self._steps.in_thread(call, self._register, wait):
            await self.parking.park_async(wait)
        while not wait.outcome:
            for earlier, seconds in self._readiness.earlier(wait):
                await asyncio.wait([asyncio.wrap_future(earlier)], timeout=seconds)
            self._steps.take_ticket(call)
            await wait_for_turn_async(call)
            if not await self._steps.in_thread(call, self._take, wait):
                _return_ticket(call)
                await self.parking.park_async(wait)

    def _deliver(self, wait: Wait) -> Outcome:
        outcome = cast(Outcome, wait.outcome)
        if outcome["kind"] == "cancelled":
            self._attempt.lease.is_cancelling = True
            unwrap((None, Cancelled()))
        return outcome

    def _first_unread(self, wait: Wait) -> UnreadMessage | None:
        with self._attempt.lease.lock:
            return self._unread.first(wait.topics)

    def _is_ready(self, wait: Wait, seconds: int) -> bool:
        fields = _fields(wait, take=False)
        headers = {"Prefer": f"wait={seconds}"}
        lease = self._attempt.lease
        response = lease.post("wait", fields, _subject(wait), timeout=CALL_SECONDS + seconds, headers=headers)
        self._readiness.note(wait, response.get("ready_epoch_seconds"))
        return bool(response["ready"])

    def _register(self, wait: Wait) -> bool:
        """Stores the wait as pending. Returns whether it may be ready."""
        with wait.writing:
            return wait.is_abandoned or bool(self._first_unread(wait) or self._store(wait, take=False)["ready"])

    def _take(self, wait: Wait) -> bool:
        """Stores the outcome if there is one, and otherwise the wait as pending."""
        with wait.writing, self._taking if wait.topics else contextlib.nullcontext():
            if wait.is_abandoned:
                return False
            if message := self._first_unread(wait):
                outcome = self._take_unread(wait.call, message)
            else:
                response = self._store(wait, take=True)
                if not response["ready"]:
                    return False
                outcome = response["value"]
                self._steps.store.note_stored(wait.call, {}, encode(outcome))
            with self._attempt.lease.lock:
                wait.outcome = outcome
                self._put_back_if_abandoned(wait)
            return True

    def _take_unread(self, call: Call, message: UnreadMessage) -> Outcome:
        store = self._steps.store
        store.prepare(call)
        call.identity = call.identity._replace(source=message.source)
        outcome = run_blocking(store.saving_value(call, message.outcome or store.fetch(message.source)))
        with self._attempt.lease.lock:
            self._unread.remove(message)
        return cast(Outcome, outcome)

    def _store(self, wait: Wait, take: bool) -> Any:
        attempt = self._attempt
        if attempt.lease.should_release:
            attempt.suspend(RELEASE)
        self._steps.store.prepare(wait.call)
        try:
            response = run_blocking(attempt.stream.posting(wait.call, "wait", _fields(wait, take), _subject(wait)))
        except (NonRetryableError, Error) as error:
            # An agent that caught this would take a branch that its replay does not take.
            attempt.suspend(error)
        if not (take and response["ready"]):
            self._readiness.note(wait, response.get("ready_epoch_seconds"))
        left = response["seconds_left"]
        wait.deadline = math.inf if left is None else time.monotonic() + left
        with attempt.lease.lock:
            attempt.caught.note_value(wait.call)
        return response

    async def _abandon(self, wait: Wait) -> None:
        """Records that the agent has cancelled the call, so that its replay takes no message."""
        attempt = self._attempt
        is_known = finished_entry(wait.call) and not wait.outcome
        if is_known or attempt.suspension is not None or attempt.lease.ended.is_set():
            return
        with attempt.lease.lock:
            wait.is_abandoned = True
            self._put_back_if_abandoned(wait)
        pass_turn(wait.call)
        # After another branch's failure the wait stays pending, so that the next attempt keeps its deadline.
        if not attempt.failures.may_have_cancelled and not attempt.lease.is_dry:
            await self._steps.in_thread(wait.call, self._store_cancellation, wait)

    def _put_back_if_abandoned(self, wait: Wait) -> None:
        if wait.is_abandoned and wait.outcome:
            self._unread.put_back(wait.call.name, wait.outcome, self._attempt.lease.elapsed())
            self.parking.wake_receivers()

    def _store_cancellation(self, wait: Wait, keeps_pending: bool = False) -> None:
        store = self._steps.store
        with wait.writing, contextlib.suppress(Interrupted):
            store.prepare(wait.call)
            if wait.outcome:
                store.save_abandonment(marker_of(wait.call), topic=wait.outcome.get("topic"))
            elif not keeps_pending:
                wait.call.identity = wait.call.identity._replace(ticket=None)
                store.save_abandonment(wait.call)


def _fields(wait: Wait, take: bool) -> dict[str, object]:
    call = wait.call
    fields = {"name": call.name, "call": call.identity.to_text(), "started": call.started_seconds, "take": take}
    return fields | wait.conditions | ({"receive": True} if take and wait.receives else {})


def _check_wanted(wait: Wait) -> None:
    if wait.is_abandoned:
        raise LostRace("another contestant has won the race")


def _is_open_or_unread(wait: Wait, race: Level) -> bool:
    """A checkpoint inside the race may have stored the message that its function has received."""
    call = wait.call
    if not wait.outcome:
        return not call.has_returned and not finished_entry(call)
    return wait.outcome["kind"] == "message" and call.branch.last_call is call and call.branch.level is race


def _is_unwanted(branch: Branch | None) -> bool:
    while branch and not branch.is_unwanted:
        branch = branch.parent
    return branch is not None


def _subject(wait: Wait) -> str:
    return f"the wait {wait.call.name!r}"


def _return_ticket(call: Call) -> None:
    """The calls behind it must not wait for a wait that is not ready."""
    call.branch.waiting = None
    if call.identity.ticket and call.branch.level.order:
        call.branch.level.order.finish(call.identity.ticket)
    call.identity = call.identity._replace(ticket=None)
