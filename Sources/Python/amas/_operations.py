"""The result of `ctx.select`. It cannot move: the adapters store its values as `amas._operations:Selected`."""

from dataclasses import dataclass
from typing import Any, Literal

from .client import Task


@dataclass(frozen=True)
class Selected:
    """What has ended a `ctx.select`: a message with `topic`, `value` and `sent_by`, a child's `task`, or the time."""

    kind: Literal["message", "child", "timeout"]
    topic: str | None = None
    value: Any = None
    sent_by: str | None = None
    task: Task | None = None
