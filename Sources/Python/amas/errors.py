"""The exceptions of the package."""

from typing import Any


class Error(Exception):
    """A call to the cluster failed."""


class Unavailable(Error):
    """No endpoint served the call in time. A write may still take effect."""


class APIError(Error):
    """An error response.

    Attributes:
        status: The HTTP status.
        problem: The whole RFC 9457 document.
        code: What to match on, such as `not_found`.
    """

    def __init__(self, status: int, problem: dict[str, Any]) -> None:
        super().__init__(status, problem)
        self.status: int = status
        self.problem: dict[str, Any] = problem
        self.code: str = str(problem.get("type", "")).rpartition("/")[2]

    def __str__(self) -> str:
        fields = "; ".join(f"{entry['field']}: {entry['message']}" for entry in self.problem.get("errors", []))
        return f"{self.status} {self.code}: {fields or self.problem.get('detail') or self.problem.get('title')}"


class AccessDenied(APIError):
    """The key is invalid (401) or lacks a permission (403).

    Attributes:
        status: The HTTP status.
        problem: The whole RFC 9457 document.
        code: As in `APIError`.
    """

    def __str__(self) -> str:
        return super().__str__() + (" (check the key in AMAS_TOKEN)" if self.status == 401 else "")


class NonRetryableError(Exception):
    """Raise it in an agent to fail the step without another attempt."""


class RetryLater(Exception):
    """Raise it in an agent to set the delay before the next attempt. It counts as a failure.

    Args:
        message: The attempt's error message.
        seconds: The delay. It may also be text or a `timedelta`. If it is no duration, the default backoff applies.
    """

    def __init__(self, message: str, seconds: float) -> None:
        super().__init__(message)
        self.seconds: float = seconds


class Rejected(NonRetryableError):
    """An approval request was rejected or has timed out. Uncaught, it fails the step.

    Attributes:
        request: The request's name.
        rejected_by: Who has rejected it. None after the timeout.
        reason: The reason that they gave, or empty.
        timed_out: Whether the timeout has passed without a decision.
    """

    def __init__(self, request: str, rejected_by: str | None, reason: str, timed_out: bool) -> None:
        super().__init__(request, rejected_by, reason, timed_out)
        self.request: str = request
        self.rejected_by: str | None = rejected_by
        self.reason: str = reason
        self.timed_out: bool = timed_out

    def __str__(self) -> str:
        if self.timed_out:
            return f"the approval request {self.request!r} has timed out"
        reason = f": {self.reason}" if self.reason else ""
        return f"{self.rejected_by} has rejected the request {self.request!r}{reason}"


class OutcomeUnknown(NonRetryableError):
    """The function of a checkpoint with `once` had started, but its outcome is not stored. It is not called again.

    Catch it to check with the receiver. Uncaught, it fails the step until a user settles it.

    Attributes:
        checkpoint: The checkpoint's name.
    """

    def __init__(self, checkpoint: str) -> None:
        super().__init__(checkpoint)
        self.checkpoint: str = checkpoint

    def __str__(self) -> str:
        return f"the outcome of checkpoint {self.checkpoint!r} is unknown: an earlier attempt had started it"


class Cancelled(BaseException):
    """The task was cancelled, and the agent has its `cancel_grace_seconds` for compensating checkpoints.

    It is not an `Exception`, so that `except Exception` lets it pass. Raise it again to end the task as cancelled.
    """

    def __str__(self) -> str:
        return "the task was cancelled"


class Interrupted(BaseException):
    """Unwinds an agent whose lease has ended, that is suspended while it waits, or whose worker is shutting down.

    It is not an `Exception`, so that `except Exception` lets it pass.
    """
