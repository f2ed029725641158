"""Client and worker for AMAS. The manual is docs/workers.md in the repository."""

from ._checkpoints.directory.options import Directory
from ._conversations.history import History
from ._conversations.others import OtherConversation
from ._conversations.turn import UnfinishedTurn
from ._operations import Selected
from ._values.files import File
from ._waits.races import Winner
from .async_client import AsyncClient, AsyncConversation
from .checkpoint import Checkpoint, RetryPolicy
from .client import Client, Conversation, Task, TaskFailed
from .context import Approval, Context, current
from .errors import (
    AccessDenied,
    APIError,
    Cancelled,
    Error,
    Interrupted,
    NonRetryableError,
    OutcomeUnknown,
    Rejected,
    RetryLater,
    Unavailable,
)
from .outcome import Result
from .streams import AsyncStream, Stream, StreamItem, Transcript
from .worker import Worker

__all__ = [
    "APIError",
    "AccessDenied",
    "Approval",
    "AsyncClient",
    "AsyncConversation",
    "AsyncStream",
    "Cancelled",
    "Checkpoint",
    "Client",
    "Context",
    "Conversation",
    "Directory",
    "Error",
    "File",
    "History",
    "Interrupted",
    "NonRetryableError",
    "OtherConversation",
    "OutcomeUnknown",
    "Rejected",
    "Result",
    "RetryLater",
    "RetryPolicy",
    "Selected",
    "Stream",
    "StreamItem",
    "Task",
    "TaskFailed",
    "Transcript",
    "Unavailable",
    "UnfinishedTurn",
    "Winner",
    "Worker",
    "current",
]
