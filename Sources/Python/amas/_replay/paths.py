"""The paths that identify branches in every replay. This is a stored format."""

import hashlib
from collections.abc import Callable

from .identity import digest

# The path of the threads and tasks whose start was not observed.
UNKNOWN: str = "?"
# A timeline is named by the path of its branch, except that the timeline of a framework's run starts with this.
RUN_TIMELINE: str = "run "
# A longer path is replaced by its digest in the paths of its children.
PATH_CHARACTERS: int = 160


def child_path(parent: str, function: str, arguments: tuple[object, ...], count: Callable[[str], int]) -> str:
    """The path of a task, thread or job. `count` numbers the children of equal function and arguments.

    Only strings and integers count as arguments. These tasks keep their paths if a replay has `urls` in another order:

        await asyncio.gather(*(crawl(ctx, url) for url in urls))
    """
    start = digest(repr((function, [value for value in arguments if type(value) in (str, int)])))
    if len(parent) >= PATH_CHARACTERS:
        parent = f".{digest(parent)}"
    return f"{parent}.{start}{count(start)}"


def block_path(scope: str) -> str:
    """The path of a block of `ctx.branch`. It depends only on the names of the block and of the blocks around it."""
    return f".:{hashlib.blake2b(scope.encode(), digest_size=8).hexdigest()}"
