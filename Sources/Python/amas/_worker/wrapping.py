"""Replaces a library's method inside agents. Outside of them, the wrapper only calls the original."""

import functools
import inspect
from collections.abc import Callable
from typing import Any

from .._checkpoints.attempt import attempt_of
from .._replay.current import current_branch


def wrap(owner: type, name: str, replacement: Callable[..., object]) -> None:
    """The replacement gets the original, the caller's branch and the method's arguments."""
    original = getattr(owner, name)

    def method(*args: object, **kwargs: object) -> Any:
        branch = current_branch()
        if branch is None or attempt_of(branch).is_closed:
            return original(*args, **kwargs)
        return replacement(original, branch, *args, **kwargs)

    async def async_method(*args: object, **kwargs: object) -> object:
        return await method(*args, **kwargs)

    setattr(owner, name, functools.wraps(original)(async_method if inspect.iscoroutinefunction(original) else method))
