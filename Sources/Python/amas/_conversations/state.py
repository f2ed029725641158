"""`ctx.state`, and the checks that keep a checkpoint's function from changing it."""

import contextlib
import functools
from collections.abc import Callable, Iterator
from typing import Any

from .._checkpoints.attempt import Attempt
from .._replay.tree import Call
from ..errors import NonRetryableError
from . import values

SUBJECT: str = "ctx.state"
# The key, the value and its JSON, by the value's `id`. The reference keeps that from being reused.
Snapshots = dict[int, tuple[str, object, bytes | None]]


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
        result = method(state, *args, **kwargs)
        state._watch_new_values()
        return result

    return change


class State(dict[str, Any]):
    """Its values are the agent's own objects, so a reference to one of them stays valid."""

    def __init__(self, attempt: Attempt, content: dict[str, Any]) -> None:
        super().__init__(content)
        self._attempt: Attempt = attempt
        # For each checkpoint whose function is running.
        self._watched: dict[Call, Snapshots] = {}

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

    @contextlib.contextmanager
    def _watching(self, call: Call) -> Iterator[None]:
        """No value may change in place while a function runs, because it cannot be known which branch changed it."""
        watched: Snapshots = {}
        # The package's own calls run no code of the agent.
        if call.has_key:
            self._watched[call] = watched
            self._watch_new_values()
        try:
            yield
        finally:
            self._watched.pop(call, None)
            for key, value, before in list(watched.values()):
                if _snapshot(value) != before:
                    # The change has happened, so the agent must not catch this and go on.
                    self._attempt.suspend(
                        NonRetryableError(
                            f"{_read_only(SUBJECT, call)} ctx.state[{key!r}] has changed in place. "
                            "If a parallel branch did that, let it assign a new value to the key instead."
                        )
                    )

    def _watch_new_values(self) -> None:
        if not (running := list(self._watched.values())):
            return
        for key, value in dict(self).items():
            is_scalar = type(value) in (str, int, float, bool)
            if not is_scalar and any(id(value) not in watched for watched in running):
                snapshot = key, value, _snapshot(value)
                for watched in running:
                    watched.setdefault(id(value), snapshot)


def _snapshot(value: object) -> bytes | None:
    """Only the state at the end of the turn has to be storable."""
    try:
        return values.dump(value, SUBJECT)
    except NonRetryableError:
        return None
