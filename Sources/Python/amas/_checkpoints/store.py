"""Writes the outcome of a checkpoint to the cluster, and turns a stored one back into a value or an exception."""

import asyncio
import copy
import json
import secrets
from dataclasses import dataclass, field
from typing import Any, NamedTuple, NoReturn, cast

from .._replay import cancellation
from .._replay.caught import INNER_ERRORS, Raised, follows
from .._replay.clock import tick
from .._replay.entry import Entry
from .._replay.history import ATTACHMENT_PREFIX
from .._replay.tree import Call
from .._transport.backlog import Write
from .._transport.flushes import LARGEST_BODY_BYTES, Writing, run_blocking
from .._transport.lease import DOWNLOAD_SECONDS, NoRoomForChild, check_size
from .._values import conversion, exceptions, files
from .._values.annotations import return_annotation
from .._values.encoding import clean, decode_large, encode, encode_large, is_small
from ..checkpoint import FrameworkCheckpoint, Settled
from ..errors import Cancelled, Error, NonRetryableError, OutcomeUnknown
from .attempt import RELEASE, Attempt

TOOL_NAME_BYTES: int = 256
# A function that takes longer may have paid for a model's response, also without the gateway.
COSTLY_SECONDS: float = 0.001
# JSON returns an equal value of the same type, and the agent cannot change it.
_UNCHANGED_TYPES: tuple[type, ...] = (str, int, bool, type(None))


@dataclass(frozen=True)
class NewChild:
    """As the value of a checkpoint, it makes the cluster create the task and store its ID in one commit."""

    task: dict[str, Any]
    is_detached: bool


class Address(NamedTuple):
    """A conversation of the task's owner. The names are those of the protocol."""

    agent: str
    key: str
    shared: bool


@dataclass(frozen=True)
class NewTurn:
    """Like `NewChild`, for a message. Without `to`, it goes to the conversation that the task descends from."""

    message: dict[str, Any]
    to: Address | None = None
    is_awaited: bool = False

    def content(self) -> dict[str, object]:
        """Members of the request."""
        target = {"to": {**self.to._asdict(), "waits": self.is_awaited}} if self.to else {}
        return {"message": self.message, **target}


@dataclass(frozen=True)
class OfferedMessages:
    """As the value of a checkpoint, it makes the cluster take the steered messages and store them in one commit."""

    name: str
    # Gets them once they are stored, even if the caller has been cancelled meanwhile.
    taken: list[Any] = field(default_factory=list)


@dataclass(frozen=True)
class CancelledChild:
    """As the value of a checkpoint, it makes the cluster cancel the task and store null in one commit."""

    task_id: str


class Store:
    """Its methods block, except where noted and those that return a `Writing`."""

    def __init__(self, attempt: Attempt) -> None:
        self._attempt: Attempt = attempt
        # Errors inside a checkpoint with a retry policy. Its next try calls their functions again, so they are
        # stored only when the function goes on from them to another checkpoint.
        self._deferred: list[Raised] = []

    def is_prepared(self, call: Call) -> bool:
        """Whether its function may start without `prepare`, `reserve` and `catching_up`. Does not block."""
        if self._deferred or self._is_behind(call) or (call.needs_reservation and not self.skips_reservation(call)):
            return False
        return not any(each.needs_reservation for each in call.branch.enclosing_calls())

    def skips_reservation(self, call: Call) -> bool:
        """Such a call reserves its name only if it reads its key or has checkpoints inside, and does not wait then."""
        lease = self._attempt.lease
        # The cluster finds a stored model response by that name, which a replay could give to a parallel call.
        needs_name = lease.stores_model_calls and call.branch.level.is_parallel
        return lease.backlog is not None and call.has_no_effect and not needs_name

    def catching_up(self, call: Call) -> Writing[None]:
        """An effect must not depend on a value that a crash can still lose."""
        if (backlog := self._attempt.lease.backlog) and self._is_behind(call):
            yield from backlog.committing()

    def _is_behind(self, call: Call) -> bool:
        lease = self._attempt.lease
        # A forked process has only a copy of the backlog, which nothing sends.
        return bool(lease.backlog and not lease.backlog.is_committed and not call.has_no_effect and not lease.is_forked)

    def prepare(self, call: Call) -> None:
        """Stores what must be known in a replay before the function has any effect."""
        if outer := call.branch.level.call:
            self.reserve(outer)
            for raised in self._take_deferred(call.branch.enclosing_calls()[-1], reaction=call):
                self._write_error(raised.call, raised.error)

    def reserve(self, call: Call) -> None:
        """Binds the name, and so the idempotency key, to this call."""
        if call.needs_reservation:
            self.write_reservation(call)
            call.needs_reservation = False

    def write_reservation(self, call: Call) -> None:
        run_blocking(self.reserving(call))

    def reserving(self, call: Call) -> Writing[None]:
        yield from self._writing(call, {"pending": True, "once": "started"} if call.options.once else {"pending": True})
        call.is_reserved = True

    def discard_deferred(self, outer: Call) -> None:
        """Does not block."""
        self._take_deferred(outer)

    def saving_value(self, call: Call, value: object, fields: dict[str, object] | None = None) -> Writing[object]:
        """Returns the value as a replay will return it. `fields` are further members of the request."""
        if isinstance(value, NewChild):
            subject = f"the child of type {value.task['task_type']!r}"
            content: dict[str, object] = {"task": value.task, "detached": value.is_detached}
            return (yield from self._spawning(call, "spawn", content, subject))
        if isinstance(value, NewTurn):
            subject = "the message to the conversation"
            return (yield from self._spawning(call, "send", value.content(), subject))
        if isinstance(value, OfferedMessages):
            taken = yield from self._spawning(call, "new_messages", {}, "the request for new messages")
            value.taken.extend(cast(list[Any], taken))
            return taken
        if isinstance(value, CancelledChild):
            yield from self._writing(call, {"cancel_child": value.task_id}, encode(None))
            return None
        if not is_small(value):
            # Its conversion must not block the event loop that all async agents share.
            yield None
        encoded, restored = self.encode(call, value)
        yield from self._writing(call, fields or {}, encoded)
        return restored

    def save_error(self, call: Call, error: BaseException) -> None:
        if call.is_inside_retry and not call.options.once:
            with self._attempt.lease.lock:
                self._deferred.append(Raised(call, error, tick(), None))
        else:
            self._write_error(call, error)

    def save_abandonment(self, call: Call, topic: str | None = None) -> None:
        """Records that the agent has cancelled the call. `topic` is that of a message which it has left unread."""
        self._attempt.observer.note_abandonment(call)
        marker = asyncio.CancelledError("the agent has cancelled the call")
        vars(marker)["seconds"] = self._attempt.lease.elapsed()
        if topic:
            vars(marker)["topic"] = topic
            self._write_error(call, marker)
        else:
            self.save_error(call, marker)

    def save_cancellation(self, call: Call) -> None:
        """Records that the call has raised `Cancelled`."""
        run_blocking(self._writing(call, {"error": cancellation.STORED}))
        with self._attempt.lease.lock:
            self._attempt.caught.note_value(call)

    def replay(self, call: Call, entry: Entry) -> object:
        """Blocks only for an entry with `value_bytes`."""
        for repeat in entry.on_replay:
            repeat()
        if entry.error and entry.error.get("task_cancelled"):
            raise Cancelled
        if entry.error is not None:
            self._raise_again(call, entry, entry.error)
        if "value_bytes" in entry.content:
            stored = self.fetch(call.name)
        elif call.is_inside_retry:
            stored = copy.deepcopy(entry.content["value"])
        else:
            stored = entry.content.pop("value")
        with self._attempt.lease.lock:
            self._attempt.caught.note_value(call)
        if entry.once == "settled":
            return self._settled_value(call, stored)
        if not (entry.identity and entry.identity.is_typed):
            return files.restore_files(stored)
        try:
            return conversion.from_typed_json(stored, _annotation(call))
        except Exception as error:
            problem = f"the stored value of checkpoint {call.name!r} does not fit its function's annotation: {error}"
            self._attempt.suspend(self._attempt.guard.mismatch(problem))

    def _settled_value(self, call: Call, stored: object) -> object:
        """A user has written this JSON."""
        if isinstance(call.options, FrameworkCheckpoint):
            return Settled(stored)
        try:
            return conversion.from_typed_json(stored, _annotation(call))
        except Exception as error:
            problem = f"the settled value of checkpoint {call.name!r} does not fit its function's annotation: {error}"
            self._attempt.suspend(NonRetryableError(f"{problem}. Settle it again with another value."))

    def _raise_again(self, call: Call, entry: Entry, stored: dict[str, Any]) -> NoReturn:
        try:
            error = exceptions.rebuild(stored)
        except exceptions.UnknownError as problem:
            self._attempt.suspend(
                self._attempt.guard.mismatch(
                    f"checkpoint {call.name!r} raised {stored.get('type')} in an earlier attempt, and the replay "
                    f"cannot raise it again: {problem}. Catch it inside the function, and resume the task from "
                    "this checkpoint."
                )
            )
        with self._attempt.lease.lock:
            self._attempt.caught.note_error(call, error, entry.sequence)
        raise error

    def fetch(self, name: str) -> object:
        subject = f"the request for the value of checkpoint {name!r}"
        try:
            return self._attempt.lease.post("value", {"name": name}, subject, timeout=DOWNLOAD_SECONDS)
        except (NonRetryableError, Error) as error:
            # An agent that caught this would take a branch that its first run did not take.
            self._attempt.suspend(error)

    def read_attachment(self, entry: Entry) -> object:
        """Blocks only for an entry with `value_bytes`."""
        return self.fetch(entry.name) if "value_bytes" in entry.content else entry.content["value"]

    def _attach(self, topic: str, value: object) -> str:
        """Returns its name, which is new each time because a failed checkpoint can run again."""
        name = f"{ATTACHMENT_PREFIX}{topic} {secrets.token_hex(8)}"
        encoded = encode_large(value)
        try:
            self._attempt.lease.post("checkpoint", {"name": name}, f"checkpoint {name!r}", ("value", encoded))
        except (NonRetryableError, Error) as error:
            self._attempt.suspend(error)
        with self._attempt.lease.lock:
            # The next try of an outer checkpoint may need it.
            self._attempt.history.attachments[name] = Entry(name, None, 0, {"value": value})
        return name

    def _spawning(self, call: Call, route: str, content: dict[str, object], subject: str) -> Writing[object]:
        fields: dict[str, object] = {
            "name": call.name,
            "call": call.identity.to_text(),
            "started": call.started_seconds,
        }
        try:
            value = (yield from self._attempt.stream.posting(call, route, fields | content, subject))["value"]
        except NoRoomForChild:
            self._attempt.suspend(RELEASE)
        except NonRetryableError:
            # The cause may be a cancellation that no heartbeat has reported yet. This response reports it.
            yield from self.reserving(call)
            if cancellation.applies_to(call):
                raise Cancelled from None
            raise
        except Error as error:
            self._attempt.suspend(error)
        self.note_stored(call, {}, encode(value))
        return value

    def encode(self, call: Call, value: object) -> tuple[bytes, object]:
        """The JSON, and the value as a replay returns it."""
        subject = f"checkpoint {call.name!r}"
        encoded = _plain(value) if call.options.returns is None else None
        if encoded is not None:
            check_size(encoded, subject)
            if type(value) in _UNCHANGED_TYPES:
                return encoded, value
            decoded = decode_large(encoded)
            return encoded, files.restore_files(decoded) if files.MARK in encoded else decoded
        try:
            annotation = _annotation(call)
            encoded = encode_large(conversion.to_typed_json(value, annotation))
            restored = conversion.from_typed_json(decode_large(encoded), annotation)
        except Exception as error:
            raise NonRetryableError(f"{subject} cannot be stored as JSON: {error}") from None
        check_size(encoded, subject)
        call.identity = call.identity._replace(is_typed=True)
        return encoded, restored

    def _take_deferred(self, outer: Call, reaction: Call | None = None) -> list[Raised]:
        """With `reaction`, only the errors to which that call may react."""
        with self._attempt.lease.lock:
            taken = [raised for raised in self._deferred if outer in raised.call.branch.enclosing_calls()]
            if reaction:
                taken = [raised for raised in taken if _may_react(reaction, raised)]
            for raised in taken:
                self._deferred.remove(raised)
            return taken

    def _write_error(self, call: Call, error: BaseException) -> None:
        lease = self._attempt.lease
        try:
            description = json.loads(lease.redact(encode(exceptions.describe(error)).decode()))
        except Exception:
            description = {"type": type(error).__name__, "message": "(the exception cannot be described)"}
        if call.has_doubtful_stream:
            description["doubtful_stream"] = True
        if call.level and call.level.checkpoints:
            with lease.lock:
                if inner := self._attempt.caught.inner_errors(call, error, self._attempt.history.last_sequence):
                    description[INNER_ERRORS] = inner
        if call.recording and (output := call.recording()):
            description["attachment"] = self._attach("output", output)
        content: dict[str, object] = {"error": description}
        if isinstance(error, OutcomeUnknown) and error.checkpoint == call.name:
            description["arguments"] = json.loads(lease.redact(encode(call.shown_arguments).decode()))
            content["once"] = "unknown"
        run_blocking(self._writing(call, content))
        with lease.lock:
            self._attempt.caught.note_error(call, error, None)

    def _writing(self, call: Call, content: dict[str, Any], value: bytes | None = None) -> Writing[None]:
        """Raises `NonRetryableError` if the cluster rejects the value. Any other failure ends the attempt."""
        lease = self._attempt.lease
        identity = call.identity
        if ("pending" in content and call.has_key) or ("error" in content and call.has_read_key):
            identity = identity._replace(is_in_doubt=True)
        fields = {"name": call.name, "call": identity.to_text(), "started": call.started_seconds, **content}
        if "pending" not in content:
            fields["ended"] = lease.elapsed()
            if call.options.tool and lease.reports_tools:
                fields["tool"] = clean(call.options.tool, TOOL_NAME_BYTES)
            call_id = call.options.tool_call_id if isinstance(call.options, FrameworkCheckpoint) else None
            if call_id and lease.reports_tool_call_ids:
                fields["tool_call_id"] = clean(call_id, TOOL_NAME_BYTES)
            call.recording = None
            for topic, attached in call.attachments:
                yield None
                self._attach(topic, attached)
        subject = f"checkpoint {call.name!r}"
        may_run_ahead = self.skips_reservation(call) if "pending" in content else value and not content
        if may_run_ahead and self._store_ahead(call, fields, subject, value):
            self.note_stored(call, content, value)
            return
        try:
            if "pending" in content:
                response = yield from lease.posting("checkpoint", fields, subject)
            else:
                encoded = ("value", value) if value else None
                response = yield from self._attempt.stream.posting(call, "checkpoint", fields, subject, encoded)
        except (NonRetryableError, Error) as error:
            if value and isinstance(error, NonRetryableError):
                raise
            self._attempt.suspend(error)
        if not response["stored"] and ("pending" not in content or call.options.once):
            self._attempt.suspend(Error(f"checkpoint {call.name!r} already has other content; the step must replay it"))
        if response.get("cancelling"):
            lease.is_cancelling = True
        self.note_stored(call, content, value)

    def _store_ahead(self, call: Call, fields: dict[str, object], subject: str, value: bytes | None) -> bool:
        """For a value or a reservation. Returns false if the agent must wait for the commit. Does not block."""
        lease = self._attempt.lease
        # The cluster applies the rest of a flush after a name that another process has filled.
        if not lease.backlog or not call.has_no_effect or lease.may_be_shared:
            return False
        if value and (len(value) > LARGEST_BODY_BYTES or self._attempt.stream.has_items_before(call)):
            return False
        body = lease.body_of(fields, subject, ("value", value) if value else None)
        is_costly = bool(value) and lease.elapsed() - call.started_seconds > COSTLY_SECONDS
        with lease.lock:
            # A running effect, such as an enclosing one, could act on the value at any time.
            if not all(each.has_no_effect for each in self._attempt.running):
                return False
            return lease.backlog.add(Write(body, subject, is_costly, is_reservation=not value))

    def note_stored(self, call: Call, content: dict[str, Any], value: bytes | None) -> None:
        """Blocks only for a large value."""
        stored = {"value": decode_large(value)} if value and call.is_inside_retry else content
        with self._attempt.lease.lock:
            if value:
                self._attempt.caught.note_value(call)
            call.is_stored |= "pending" not in content
            if self._attempt.directory and "pending" not in content:
                self._attempt.directory.note_stored(call, has_value=bool(value))
            is_late = "pending" in content and call.name in self._attempt.history.checkpoints.entries
            if call.name.startswith(ATTACHMENT_PREFIX):
                self._attempt.history.attachments[call.name] = Entry(call.name, None, 0, content)
            elif call.is_inside_retry and (call.options.once or not is_late):
                self._attempt.history.checkpoints.add(Entry(call.name, call.identity, 0, stored, call))


def _may_react(call: Call, raised: Raised) -> bool:
    """A branch that has got the error and still runs may have caught it, and asked any other for a fallback."""
    origin = raised.call.branch
    may_be_caught = raised.call.has_returned and origin.level.is_open and not origin.has_failed
    return follows(raised, call.branch, call.started) or (may_be_caught and call.started > raised.at)


def _plain(value: object) -> bytes | None:
    try:
        return encode_large(value)
    except (TypeError, ValueError, RecursionError):
        return None


def _annotation(call: Call) -> object:
    return return_annotation(call.function) if call.options.returns is None else call.options.returns
