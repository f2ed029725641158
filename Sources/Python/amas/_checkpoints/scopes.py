"""The block of `ctx.branch`."""

import contextlib
from collections.abc import Iterator
from typing import Any

from .._replay.current import Inside
from ..checkpoint import Key, label_of
from ..errors import NonRetryableError
from .attempt import Attempt


class Scope:
    """Works with `with` and with `async with`."""

    def __init__(self, attempt: Attempt, name: Key) -> None:
        self._block: contextlib.AbstractContextManager[None] = _block(attempt, label_of(name, "a branch's name"))

    def __enter__(self) -> None:
        self._block.__enter__()

    def __exit__(self, *outcome: Any) -> None:
        self._block.__exit__(*outcome)

    async def __aenter__(self) -> None:
        self.__enter__()

    async def __aexit__(self, *outcome: Any) -> None:
        self.__exit__(*outcome)


@contextlib.contextmanager
def _block(attempt: Attempt, name: str) -> Iterator[None]:
    parent = attempt.branch()
    with attempt.lease.lock:
        branch = parent.enter(name)
        if not branch:
            problem = f"two blocks of ctx.branch({name!r}) run at the same time; give each its own name, such as an ID"
            attempt.suspend(NonRetryableError(problem))
        attempt.stream.close_part(parent)
    try:
        with Inside(branch):
            yield
    except BaseException:
        branch.has_failed = True
        raise
    finally:
        with attempt.lease.lock:
            attempt.stream.close_part(branch)
            branch.is_finished = True
            parent.is_compensating |= branch.is_compensating
