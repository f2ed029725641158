"""Replays what a tool has changed in its run's usage, `context` or `deps`, since a replay does not call the tool."""

import contextlib
import dataclasses
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

from ..context import Context
from . import _objects
from ._backtests import tool_call
from ._recordings import Recording, items_before_failure_async
from ._runs import Run, Tool, Unit, refuse

AddUsage = Callable[[Any, Any], object]


async def tool_step(
    run: Run,
    tool: Tool,
    arguments: object,
    title: str,
    function: Callable[[], Awaitable[dict[str, object]]],
    state: Any,
    usage: object,
    add: AddUsage,
) -> Any:
    """Returns the checkpoint's value, which has the members that `function` returns.

    A replay calls `add` with the run's `usage` and each increase that the tool has recorded for it.
    """

    async def call() -> dict[str, object]:
        recording = Recording(usage)
        before = _snapshot(state)
        stored = await function()
        if recording.items:
            stored["usage"] = recording.items
        after = _snapshot(state)
        fields = public_fields(state)
        changed = {name: fields[name] for name in after if name not in before or after[name] != before[name]}
        changed = {name: value for name, value in changed.items() if value is not usage}
        if lost := [name for name in before if name in fields and name not in after]:
            refuse(f"{title} has put a value that cannot be stored into {lost[0]!r} of the run's context or deps")
        removed = [name for name in before if name not in fields]
        return {**stored, "changed": changed, "removed": removed} if changed or removed else stored

    async with run.part_async(title) as name:
        for increase in await items_before_failure_async(name):
            add(usage, increase)
        unit = Unit(name, call, tool=tool, recorded_as=tool_call(tool.name, arguments, tool.code))
        outcome = await unit.run_async()
    if not unit.has_run and "changed" in outcome:
        _apply(state, outcome["changed"], outcome["removed"])
    for increase in () if unit.has_run else outcome.get("usage", ()):
        add(usage, increase)
    return outcome


@contextlib.contextmanager
def unchanged(state: Any, subject: str, is_exempt: Callable[[Any], bool] = lambda _: False) -> Iterator[None]:
    """Fails the step if the block changes a field in place, where a replay could not restore that."""
    before = _snapshot(state)
    yield
    after = _snapshot(state)
    for name in {**before, **after}:
        if before.get(name) != after.get(name) and not is_exempt(name):
            refuse(f"{name!r} of {subject} was changed in place, which is not durable; return an update of the state")


def public_fields(state: Any) -> dict[Any, object]:
    if isinstance(state, dict):
        return dict(state)
    if isinstance(state, list):
        return {"items": state}
    if dataclasses.is_dataclass(state):
        return {field.name: getattr(state, field.name, None) for field in dataclasses.fields(state)}
    attributes = {} if isinstance(state, Context) else dict(getattr(state, "__dict__", {}))
    return {name: value for name, value in attributes.items() if not name.startswith("_")}


def _snapshot(state: object) -> dict[Any, object]:
    """Leaves out clients, connections and whatever else is no data."""
    snapshot = {}
    for name, value in public_fields(state).items():
        with contextlib.suppress(TypeError, RecursionError):
            snapshot[name] = _objects.dump(value)
    return snapshot


def _apply(state: Any, changed: dict[Any, Any], removed: list[Any]) -> None:
    fields = public_fields(state)
    for name, value in changed.items():
        old = fields.get(name)
        # The agent may have its own reference to a collection.
        if isinstance(old, list) and isinstance(value, list):
            old[:] = value
        elif isinstance(old, dict) and isinstance(value, dict):
            old.clear()
            old.update(value)
        elif isinstance(state, dict):
            state[name] = value
        else:
            object.__setattr__(state, name, value)
    for name in fields.keys() & removed:
        del (state if isinstance(state, dict) else vars(state))[name]
