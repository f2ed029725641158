"""Client and worker for AMAS. The manual is docs/workers.md in the repository."""

from .checkpoint import Checkpoint, RetryPolicy
from .client import Client, Task, TaskFailed
from .context import Approval, Context
from .errors import AccessDenied, APIError, Error, Interrupted, NonRetryableError, RetryLater, Unavailable
from .outcome import Result
from .worker import Worker

__all__ = [
    "APIError",
    "AccessDenied",
    "Approval",
    "Checkpoint",
    "Client",
    "Context",
    "Error",
    "Interrupted",
    "NonRetryableError",
    "Result",
    "RetryLater",
    "RetryPolicy",
    "Task",
    "TaskFailed",
    "Unavailable",
    "Worker",
]
