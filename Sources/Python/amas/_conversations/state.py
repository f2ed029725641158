"""`ctx.state`, and the checks that keep a checkpoint's function from changing it."""

import contextlib
import copy
import functools
from collections.abc import Callable, Iterator
from typing import Any

from .._checkpoints.attempt import Attempt
from .._replay.tree import Call
from ..errors import NonRetryableError
from . import values
from .references import NestedValues, reaches

SUBJECT: str = "ctx.state"


def check_writable(attempt: Attempt, subject: str) -> None:
    if call := attempt.branch().level.call:
        raise _read_only(subject, call)


def _read_only(subject: str, call: Call) -> NonRetryableError:
    return NonRetryableError(
        f"{subject} is read-only inside checkpoint {call.name!r}, because a replay skips its function. "
        "Return the value, and make the change after the checkpoint."
    )


def _checked(method: Callable[..., Any]) -> Any:
    @functools.wraps(method)
    def change(state: "State", /, *args: object, **kwargs: object) -> Any:
        check_writable(state._attempt, SUBJECT)
        return method(state, *args, **kwargs)

    return change


class State(dict[str, Any]):
    """Its values are the agent's own objects, so a reference to one of them stays valid."""

    def __init__(self, attempt: Attempt, content: dict[str, Any]) -> None:
        super().__init__(content)
        self._attempt: Attempt = attempt

    def __reduce__(self) -> tuple[Any, ...]:
        """A copy is an ordinary dictionary."""
        return dict, (dict(self),)

    __setitem__ = _checked(dict.__setitem__)
    __delitem__ = _checked(dict.__delitem__)
    __ior__ = _checked(dict.__ior__)
    clear = _checked(dict.clear)
    pop = _checked(dict.pop)
    popitem = _checked(dict.popitem)
    setdefault = _checked(dict.setdefault)
    update = _checked(dict.update)


class StateGuard:
    """Finds a change to a nested value by comparing the state before and after a checkpoint's function.

    Other branches may rightly change the state meanwhile. A function that runs beside any therefore reads a copy,
    and of the original only the objects to which it has a reference must stay as they are.
    """

    def __init__(self, attempt: Attempt, content: dict[str, Any]) -> None:
        self.state: State = State(attempt, content)
        self._attempt: Attempt = attempt
        # For each running function: the state that it sees, and the JSON that this must keep.
        self._views: dict[Call, tuple[State, bytes | None]] = {}

    def visible_state(self) -> State:
        call = self._attempt.branch().level.call
        if not call:
            return self.state
        with self._attempt.lease.lock:
            if call not in self._views:
                view = State(self._attempt, copy.deepcopy(self.state))
                self._views[call] = view, _snapshot(view)
            return self._views[call][0]

    @contextlib.contextmanager
    def watching(self, call: Call, function: object) -> Iterator[None]:
        fork = call.branch.last_fork
        is_alone = call.branch is self._attempt.top.root and not (fork and fork.is_running)
        # The package's own calls run no code of the agent.
        nested = NestedValues(self.state.values() if call.has_key and not is_alone else ())
        if is_alone:
            self._views[call] = self.state, _snapshot(self.state)
        try:
            yield
        finally:
            view, before = self._views.pop(call, (None, None))
            if view is not None and _snapshot(view) != before:
                # The change has happened, so the agent must not catch this and go on.
                self._attempt.suspend(_read_only(SUBJECT, call))
            if reaches(function, nested.changed(), self._attempt.package):
                advice = "If another branch has made the change, give the function a copy of the value."
                self._attempt.suspend(NonRetryableError(f"{_read_only(SUBJECT, call)} {advice}"))


def _snapshot(state: State) -> bytes | None:
    """Only the state at the end of the turn has to be storable."""
    try:
        return values.dump(state, SUBJECT)
    except NonRetryableError:
        return None
