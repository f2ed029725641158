"""Reports how an agent's function has ended."""

from dataclasses import dataclass

from ._json import clean
from ._lease import Lease
from ._transport import log
from .errors import NonRetryableError, RetryLater

ERROR_BYTES: int = 4_000
LONGEST_DELAY_SECONDS: int = 86_400


@dataclass(frozen=True)
class Result:
    """Return it in place of a plain value to add a summary, a Markdown report, or a quality from 0 to 1."""

    data: object = None
    summary: str | None = None
    output: str | None = None
    quality: float | None = None


def report(lease: Lease, value: object, error: BaseException | None) -> None:
    """Ends the lease. Raises `Interrupted` if it has ended already."""
    try:
        if lease.suspension:
            lease.post("complete", lease.suspension, "the approval request")
        elif error is None:
            lease.post("complete", _result(value), "the result")
        else:
            _fail(lease, error)
    except NonRetryableError as rejection:
        _fail(lease, rejection)


def _result(value: object) -> dict[str, object]:
    if not isinstance(value, Result):
        return {"result": value}
    fields = {"summary": value.summary, "output": value.output, "quality": value.quality}
    return {"result": value.data, **{name: field for name, field in fields.items() if field is not None}}


def _fail(lease: Lease, error: BaseException) -> None:
    log.warning("agent %s failed on %s", lease.job["agent"], lease.job["task_id"], exc_info=error)
    is_ours = isinstance(error, NonRetryableError | RetryLater) and str(error)
    message = str(error) if is_ours else f"{type(error).__name__}: {error}"
    failure: dict[str, object] = {
        "message": clean(message.replace(lease.token, "[lease]"), ERROR_BYTES),
        "retry": not isinstance(error, NonRetryableError),
    }
    if isinstance(error, RetryLater):
        failure["retry_after_seconds"] = max(0, min(LONGEST_DELAY_SECONDS, error.seconds))
    lease.post("complete", {"error": failure}, "the error")
