"""`ctx.race` and `ctx.arace`: one checkpoint whose function runs the contestants as branches."""

import asyncio
import contextlib
import contextvars
import dataclasses
import inspect
import threading
from collections.abc import Callable, Mapping
from concurrent.futures import Future, InvalidStateError
from typing import Any, NamedTuple

from .._checkpoints.activity import ThreadWork
from .._checkpoints.attempt import Attempt
from .._checkpoints.scopes import Scope
from .._digests.fingerprint import Implementation
from .._replay.current import Inside
from .._replay.tree import Branch, LostRace
from .._values import conversion
from .._values.annotations import return_annotation
from .._values.encoding import encode_large
from ..checkpoint import Checkpoint
from ..errors import Interrupted, NonRetryableError
from .waits import Waits


class Winner(NamedTuple):
    """The contestant of a race that has ended first.

    Attributes:
        key: Its key in `contestants`.
        value: What it has returned.
    """

    key: str
    value: Any


class _Ending(NamedTuple):
    key: str
    value: object
    error: BaseException | None


class Race(Implementation):
    """Its stored value has the winner's `key` and `value`, and `typed` if that value is no plain JSON."""

    def __init__(
        self,
        attempt: Attempt,
        waits: Waits,
        options: Checkpoint,
        contestants: Mapping[str, Callable[[], object]],
        default_annotation: object,
    ) -> None:
        """`default_annotation` is for a contestant without one, such as a lambda."""
        _check(options, contestants)
        self.options: Checkpoint = dataclasses.replace(options, returns=None)
        self.keys: tuple[str, ...] = tuple(sorted(contestants))
        self._attempt: Attempt = attempt
        self._waits: Waits = waits
        self._contestants: dict[str, Callable[[], object]] = dict(contestants)
        self._returns: object = options.returns
        self._default_annotation: object = default_annotation

    def run(self) -> dict[str, object]:
        first: Future[_Ending] = Future()
        root = self._attempt.branch()
        branches = {key: root.spawn("contestant", (key,)) for key in self._contestants}
        # With this future, the attempt counts as waiting when all contestants do.
        threads = {key: ThreadWork(future=first) for key in branches}
        remaining = set(branches)

        def contest(key: str) -> None:
            threads[key].thread = threading.get_ident()
            ending = self._call(key, branches[key])
            with self._attempt.lease.lock, contextlib.suppress(InvalidStateError):
                remaining.discard(key)
                # A contestant that had lost in an earlier attempt cannot win in this one.
                if not isinstance(ending.error, LostRace) or not remaining:
                    first.set_result(ending)
            self._attempt.activity.remove_thread(threads[key])

        for key, branch in branches.items():
            branch.is_contestant = True
            self._attempt.activity.add_thread(threads[key])
        for key in branches:
            context = contextvars.copy_context()
            with Inside(None):
                threading.Thread(target=context.run, args=(contest, key), name="amas-race", daemon=True).start()
        ending = first.result()
        self._stop_losers(branches, ending)
        if not isinstance(ending.error, Interrupted):
            # A loser that sleeps must not keep the agent in memory.
            for work in threads.values():
                self._attempt.activity.remove_thread(work)
        return self._stored(ending)

    async def run_async(self) -> dict[str, object]:
        branches: dict[str, Branch] = {}
        endings: list[_Ending] = []

        async def contest(key: str) -> None:
            branch = branches[key] = self._attempt.branch()
            branch.is_contestant = True
            try:
                with Scope(self._attempt, key):
                    pending = self._contestants[key]()
                    endings.append(_Ending(key, await pending if inspect.isawaitable(pending) else pending, None))
            except BaseException as error:
                endings.append(_Ending(key, None, error))
                raise

        tasks = [asyncio.create_task(contest(key)) for key in self._contestants]
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        await self._waits.in_thread(lambda: self._stop_losers(branches, endings[0]))
        return self._stored(endings[0])

    def winner_of(self, stored: Any) -> Winner:
        key = stored["key"]
        if key not in self._contestants:
            problem = f"the race {self.options.name!r} was won by {key!r}, which is no longer one of its contestants"
            self._attempt.suspend(self._attempt.guard.mismatch(problem))
        if not stored.get("typed"):
            return Winner(key, stored["value"])
        try:
            return Winner(key, conversion.from_typed_json(stored["value"], self._annotation(key)))
        except Exception as error:
            problem = f"the stored value of the race {self.options.name!r} does not fit its annotation: {error}"
            self._attempt.suspend(self._attempt.guard.mismatch(problem))

    def _call(self, key: str, branch: Branch) -> _Ending:
        try:
            with Inside(branch), Scope(self._attempt, key):
                value = self._contestants[key]()
            if inspect.iscoroutine(value):
                value.close()
                raise NonRetryableError(f"the contestant {key!r} is async; use await ctx.arace(...)")
        except BaseException as error:
            branch.has_failed = True
            branch.has_error = isinstance(error, Exception)
            return _Ending(key, None, error)
        finally:
            branch.is_finished = True
        return _Ending(key, value, None)

    def _stop_losers(self, branches: dict[str, Branch], ending: _Ending) -> None:
        """A suspension decides nothing, so the race continues in the next attempt."""
        if isinstance(ending.error, Interrupted):
            return
        losers = [branch for key, branch in branches.items() if key != ending.key]
        # After an error a wait stays pending, so that the next attempt keeps its deadline.
        self._waits.give_up(losers, keeps_pending=ending.error is not None)

    def _stored(self, ending: _Ending) -> dict[str, object]:
        if isinstance(ending.error, LostRace):
            # This race may itself be inside a contestant that has lost.
            self._attempt.branch().check_not_replaced()
            raise NonRetryableError(f"all contestants of {self.options.name!r} have lost in earlier attempts")
        if ending.error is not None:
            raise ending.error
        if self._returns is None:
            with contextlib.suppress(TypeError, ValueError, RecursionError):
                encode_large(ending.value)
                return {"key": ending.key, "value": ending.value}
        try:
            value = conversion.to_typed_json(ending.value, self._annotation(ending.key))
        except Exception as error:
            raise NonRetryableError(f"the value of {ending.key!r} cannot be stored as JSON: {error}") from None
        return {"key": ending.key, "value": value, "typed": True}

    def _annotation(self, key: str) -> object:
        annotation = self._returns or return_annotation(self._contestants[key])
        return self._default_annotation if annotation is Any else annotation


def _check(options: Checkpoint, contestants: object) -> None:
    if options.once:
        raise NonRetryableError(f"the race {options.name!r} cannot have once=True; give it to a checkpoint inside")
    if not isinstance(contestants, Mapping) or not contestants:
        raise NonRetryableError(f"the race {options.name!r} needs a dictionary with at least one function")
    for key, contestant in contestants.items():
        if not (key and isinstance(key, str) and callable(contestant)):
            raise NonRetryableError(
                f"the contestant {key!r} of the race {options.name!r} needs a text as its key and a function as its "
                'value, as in {"timeout": lambda: ctx.delay(60)}'
            )
