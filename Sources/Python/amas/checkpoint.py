"""Options for one checkpoint."""

import hashlib
import random
import re
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NamedTuple

from ._values.encoding import clean
from .errors import NonRetryableError, RetryLater

Key = str | int | uuid.UUID
MOST_DOUBLINGS: int = 32
# A key is part of a stored name. One that is longer, or has a character that structures names, gets a digest.
KEY_BYTES: int = 64
_RESERVED: re.Pattern[str] = re.compile(r"[\x00-\x1f/#:~\[\]]")


@dataclass(frozen=True)
class RetryPolicy:
    """Calls a checkpoint's function again after an error, with the same idempotency key.

    Attributes:
        attempts: The most calls within one attempt of the step.
        backoff_seconds: The first delay, which doubles. Jitter adds up to 25%.
        max_backoff_seconds: The longest delay.
        on: The errors to retry: a class, a tuple of them, or a predicate. `NonRetryableError` and `RetryLater` are
            never retried.
    """

    attempts: int = 3
    backoff_seconds: float = 1
    max_backoff_seconds: float = 60
    on: type[Exception] | tuple[type[Exception], ...] | Callable[[Exception], bool] = Exception

    def __post_init__(self) -> None:
        if self.attempts < 1:
            raise ValueError(f"attempts is {self.attempts}; it must be at least 1")
        if not (self.backoff_seconds >= 0 and self.max_backoff_seconds >= 0):
            raise ValueError("backoff_seconds and max_backoff_seconds must be at least 0")
        if not (isinstance(self.on, tuple) or callable(self.on)):
            raise TypeError(f"on is {self.on!r}; it must be an exception class, a tuple of them, or a predicate")

    def _delay(self, error: Exception, failures: int) -> float | None:
        """The seconds until the next call, or None if the error is final."""
        if failures >= self.attempts or isinstance(error, NonRetryableError | RetryLater):
            return None
        if not (isinstance(error, self.on) if isinstance(self.on, type | tuple) else self.on(error)):
            return None
        delay = self.backoff_seconds * 2.0 ** min(failures - 1, MOST_DOUBLINGS)
        # The jitter keeps tasks that have failed together from retrying together.
        return min(self.max_backoff_seconds, delay * random.uniform(1, 1.25))


@dataclass(frozen=True)
class Checkpoint:
    """Pass it to `ctx.step` or `ctx.astep` in place of the name.

    Attributes:
        name: The checkpoint's name.
        retry: By default the function's error is raised at once.
        returns: The type of the value, for a function without a return annotation, such as a lambda.
        key: Such as an order's ID. The name and the key alone then identify the call, whatever its arguments and its
            branch. An attempt can use each pair once.
        may_change: Lets a call without a key get what another version has stored for other arguments. Unlike a key, it
            can be added while tasks wait.
        tool: Gives the call a span `execute_tool TOOL` in the task's trace. It plays no part in a replay.
        read_only: The function has no effect, apart from model calls and its own checkpoints. A backtest calls no other
            function. It calls this one if it had called a model, has no record with these arguments, or has other code
            around it than the record.
        once: For an effect that takes no idempotency key. If an earlier attempt has started the function and has not
            stored its outcome, the call raises `OutcomeUnknown`. The function's own exception is kept for later
            attempts.
    """

    name: str
    retry: RetryPolicy | None = None
    returns: object = None
    key: Key | None = None
    may_change: bool = False
    tool: str | None = None
    read_only: bool = False
    once: bool = False

    def __post_init__(self) -> None:
        for option in "read_only", "once":
            if not isinstance(value := getattr(self, option), bool):
                raise TypeError(f"{option} is {value!r}; it must be True or False")
        if self.once and self.read_only:
            raise ValueError("a checkpoint cannot be both read_only and once")

    def _label(self) -> str:
        return self.name if self.key is None else f"{self.name}[{label_of(self.key, 'the key of a checkpoint')}]"


class RecordedAs(NamedTuple):
    """How a backtest treats a call that the package makes for the agent."""

    # Identifies the call within its framework's run, in place of a name that has a turn's number or a generated ID.
    kind: str = ""
    # These take the place of the call's own arguments.
    arguments: tuple[object, ...] | None = None
    # Set if `arguments` has only those that identify the call.
    all_arguments: tuple[object, ...] | None = None
    # The framework's object that has the user's function.
    code: object = None
    # True if `code` is a handler that may emit, and that a backtest does not call even if the checkpoint runs.
    has_handler: bool = False
    is_read_only: bool = False
    # True if the function changes nothing outside the attempt, so that it may run ahead. A read-only one may still
    # write to something that a backtest replaces, such as a framework's session.
    has_no_effect: bool = False
    # False for a read-only function that reads what has changed since the task, such as the clock.
    runs_for_new_code: bool = True
    is_wait: bool = False
    is_model_turn: bool = False
    # True for a read-only function whose arguments do not determine its value.
    always_runs: bool = False
    # False if a changed value is no difference by itself.
    is_reported: bool = True
    # Turns a stored value into what is compared and shown.
    comparable: Callable[[Any], object] = lambda stored: stored
    # True if the caller gets the recorded value when the new one compares equal.
    keeps_equal_record: bool = False


AS_CALLED: RecordedAs = RecordedAs()


@dataclass(frozen=True)
class FrameworkCheckpoint(Checkpoint):
    """For adapters: a model turn, a tool or the start of a run."""

    recorded_as: RecordedAs = AS_CALLED
    tool_call_id: str | None = None


class Settled(NamedTuple):
    """What an adapter's checkpoint returns if a user has supplied the tool's output."""

    output: Any


def label_of(key: Key, subject: str) -> str:
    if not isinstance(key, Key) or isinstance(key, bool) or key == "":
        given = "empty" if key == "" else f"of type {type(key).__name__}"
        raise NonRetryableError(f"{subject} is {given}; it must be text, an integer or a UUID")
    # `str` of an enum member depends on the Python version.
    text = str.__str__(key) if isinstance(key, str) else str(int(key) if isinstance(key, int) else key)
    if text == clean(text, KEY_BYTES) and not _RESERVED.search(text):
        return text
    digest = hashlib.blake2b(text.encode(errors="surrogatepass"), digest_size=16).hexdigest()
    return f"{_RESERVED.sub('_', clean(text, KEY_BYTES // 2))}~{digest}"
