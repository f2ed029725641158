"""The result of `ctx.select`. It cannot move: the adapters store its values as `amas._operations:Selected`."""

from dataclasses import dataclass
from typing import Any, Literal

from .client import Task


@dataclass(frozen=True)
class Selected:
    """What has ended a `ctx.select`. The fields of the other kinds are None.

    Attributes:
        kind: Which of the three it was.
        topic: The message's topic.
        value: The message's value.
        sent_by: The message's sender.
        task: The finished child.
    """

    kind: Literal["message", "child", "timeout"]
    topic: str | None = None
    value: Any = None
    sent_by: str | None = None
    task: Task | None = None
