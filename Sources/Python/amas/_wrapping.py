"""Replaces a library's method inside agents. Outside of them, the wrapper only calls the original."""

import functools
from collections.abc import Callable

from ._branches import current_branch


def wrap(owner: type, name: str, replacement: Callable[..., object]) -> None:
    """The replacement gets the original, the caller's branch and the method's arguments."""
    original = getattr(owner, name)

    @functools.wraps(original)
    def method(*args: object, **kwargs: object) -> object:
        branch = current_branch()
        if branch is None or branch.level.attempt.is_closed:
            return original(*args, **kwargs)
        return replacement(original, branch, *args, **kwargs)

    setattr(owner, name, method)
