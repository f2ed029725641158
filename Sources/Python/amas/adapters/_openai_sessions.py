"""The sessions of the OpenAI Agents SDK. A replay fills one that was in memory again, and leaves a database alone."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import json
import sys
import weakref
from collections.abc import Awaitable, Callable
from typing import Any

from agents.memory.session import SessionABC, _session_accepts_wrapper

from .._values.conversion import subclasses
from ..context import Context, current
from ._backtests import INTERNAL, running_backtest
from ._runs import Run, Unit, digest, is_dry_replay, refuse, wrap

# An attribute of the wrapped methods, which subclasses inherit.
WATCHED: str = "_amas_is_watched"
# For each attempt: the sessions from which it has removed items outside of checkpoints, as every replay does.
_shortened: "weakref.WeakKeyDictionary[Context, set[str]]" = weakref.WeakKeyDictionary()
# For each backtest: the sessions whose recorded items lack what it would have added.
_outdated: "weakref.WeakKeyDictionary[Context, set[str]]" = weakref.WeakKeyDictionary()


def watch_sessions() -> None:
    """An agent may clear its session before the first run, and import the session's class at any time."""
    for kind in subclasses(SessionABC)[1:]:
        _watch(kind)

    def watch_subclass(kind: Any, /, **options: object) -> None:
        super(SessionABC, kind).__init_subclass__(**options)
        _watch(kind)

    SessionABC.__init_subclass__ = classmethod(watch_subclass)


class DurableSession:
    """Otherwise a replay would read its own earlier messages as history, and add them again."""

    def __init__(self, session: Any, run: Run, begun: Awaitable[None]) -> None:
        if hasattr(session, "run_compaction") or _session_accepts_wrapper(session):
            refuse(f"a {type(session).__name__} is not durable; pass the history as the run's input")
        _watch(type(session))
        self.session_id: str = _id_of(session)
        self.session_settings: object = getattr(session, "session_settings", None)
        self._session: Any = session
        self._run: Run = run
        self._begun: Awaitable[None] = begun

    async def get_items(self, limit: int | None = None) -> Any:
        await self._begun
        if (backtest := running_backtest()) and self.session_id in _outdated.get(current(), ()):
            backtest.hidden.append(f"{self._run.name} session read")
        return await self._run.step("session read", lambda: self._session.get_items(limit), INTERNAL)

    async def add_items(self, items: list[Any]) -> None:
        await self._begun
        if (backtest := running_backtest()) and backtest.differences.calls:
            _outdated.setdefault(current(), set()).add(self.session_id)
        before = await self._run.step("session state", self._state, INTERNAL)
        async with self._run.part_async("session write") as name:
            unit = Unit(name, lambda: self._add_once(items, before), recorded_as=INTERNAL)
            await unit.run_async()
        if not unit.has_run and self._may_have_lost_items() and await self._state() == before:
            await self._restore(name, items)

    async def pop_item(self) -> None:
        refuse("removing items from a session during a run is not durable")

    async def clear_session(self) -> None:
        await self.pop_item()

    async def _state(self) -> str:
        return digest(json.dumps(await self._session.get_items(), sort_keys=True, default=str))

    async def _add_once(self, items: list[Any], before: str) -> None:
        """A worker may have died between this write and its checkpoint."""
        if self._run.context._lease.is_dry:
            return
        if await self._state() == before or await self._session.get_items(len(items)) != items:
            await self._session.add_items(items)

    def _may_have_lost_items(self) -> bool:
        if is_dry_replay():
            return False
        return not _is_persistent(self._session) or _topic(self._session) in _shortened.get(current(), ())

    async def _restore(self, name: str, items: list[Any]) -> None:
        """Leaves out the items that a later checkpoint has removed."""
        write = self._run.stored_part(name)
        removals = current()._attempt.history.attachments_of(_topic(self._session))
        lengths = [entry.content["value"] for entry in removals if write and entry.sequence >= write.sequence]
        remaining = min(lengths) - len(await self._session.get_items()) if lengths else sys.maxsize
        if remaining > 0:
            await self._session.add_items(items[:remaining])


def _watch(kind: Any) -> None:
    for name in "clear_session", "pop_item":
        if hasattr(kind, name) and not hasattr(getattr(kind, name), WATCHED):
            wrap(kind, name, _remove_items)
            setattr(getattr(kind, name), WATCHED, True)


async def _remove_items(original: Callable[..., Any], session: Any, /, *args: object, **kwargs: object) -> Any:
    if is_dry_replay():
        return next(iter(await session.get_items(1)), None) if original.__name__ == "pop_item" else None
    result = await original(session, *args, **kwargs)
    context = current()
    if call := context._attempt.branch().level.call:
        length = len(await session.get_items()) if original.__name__ == "pop_item" else 0
        call.attachments += ((_topic(session), length),)
    else:
        _shortened.setdefault(context, set()).add(_topic(session))
    return result


def _id_of(session: Any) -> str:
    """An `OpenAIConversationsSession` raises an error while it has no conversation."""
    try:
        return session.session_id
    except (AttributeError, ValueError):
        return ""


def _topic(session: Any) -> str:
    return f"session length {digest(_id_of(session), _is_persistent(session))}"


def _is_persistent(session: Any) -> bool:
    """A class that is not the SDK's must say so."""
    if hasattr(session, "is_persistent"):
        return bool(session.is_persistent)
    if hasattr(session, "underlying_session"):
        return _is_persistent(session.underlying_session)
    bases = (base.__module__ for base in type(session).__mro__)
    if not any(module.startswith("agents.") and module != SessionABC.__module__ for module in bases):
        return False
    if hasattr(session, "db_path"):
        return str(session.db_path) not in ("", ":memory:")
    if hasattr(session, "engine") and session.engine.name == "sqlite":
        return session.engine.url.database not in (None, "", ":memory:")
    return True
