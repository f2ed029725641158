"""`delay`, `receive`, `select`, `approval`, `spawn`, `join`, `ask` and others as sequences of waits and checkpoints.

Each is a generator that yields its calls and gets their values, so that the sync and the async form share it.
"""

import contextlib
import hashlib
import json
from collections.abc import Callable, Coroutine, Generator, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any, TypeVar, cast

from .._backtests.backtest import Backtest
from .._checkpoints import once
from .._checkpoints.attempt import Attempt
from .._checkpoints.steps import Steps
from .._checkpoints.store import Address, CancelledChild, NewChild, NewTurn, OfferedMessages
from .._operations import Selected
from .._replay.current import is_on_event_loop
from .._replay.tree import Branch, Call
from .._transport.lease import DOWNLOAD_SECONDS
from .._transport.lease_files import LeaseFiles
from .._transport.new_files import Attachment, NewFile, attachments_of
from .._values.conversion import to_plain_json
from .._values.encoding import clean
from .._values.files import restore_files
from .._values.stored_state import agents_part
from ..checkpoint import AS_CALLED, Checkpoint, RecordedAs
from ..client import FINISHED, Task, TaskFailed
from ..errors import Error, NonRetryableError, Rejected
from .conditions import (
    LABEL_BYTES,
    MOST_CHILDREN,
    When,
    approval_conditions,
    conditions_of,
    digest_of,
    name_of,
    seconds_of,
    strings_of,
)
from .waits import Waits

Value = TypeVar("Value")
Site = tuple[str, int]
CHILDREN_PER_REQUEST: int = 200
# For what reads the cluster: a backtest gets what the recorded task has read.
_READING: RecordedAs = RecordedAs(is_read_only=True, has_no_effect=True, runs_for_new_code=False, is_reported=False)


@dataclass(frozen=True)
class _WaitFor:
    verb: str
    conditions: dict[str, Any]


@dataclass(frozen=True)
class _ReadChildren:
    ids: list[str]


@dataclass(frozen=True)
class _ReadState:
    of: Address


Request = _WaitFor | _ReadChildren | _ReadState | NewFile | NewChild | NewTurn | CancelledChild | OfferedMessages
Operation = Generator[Request, Any, Value]


def delay(when: When) -> Operation[None]:
    yield _WaitFor("delay", conditions_of((), (), when))


def receive(topic: str, timeout: When | None) -> Operation[Any]:
    outcome = yield _WaitFor("receive", conditions_of([topic], (), timeout))
    return restore_files(outcome.get("value"))


def select(topics: Iterable[str], children: Iterable[str], timeout: When | None) -> Operation[Selected]:
    conditions = conditions_of(topics, children, timeout)
    if "children" in conditions:
        conditions["any"] = True
    while True:
        outcome = yield _WaitFor("select", conditions)
        if outcome["kind"] == "message":
            return Selected("message", outcome["topic"], restore_files(outcome["value"]), outcome["sent_by"])
        if outcome["kind"] == "timeout":
            return Selected("timeout")
        if finished := (yield from _read_finished([outcome["task_id"]])):
            return Selected("child", task=finished[outcome["task_id"]])


def approval(
    name: str,
    subject: str | None,
    details: Mapping[str, object] | None,
    timeout: When | None,
    is_public: bool,
    granted: Callable[[str, str], Value],
) -> Operation[Value]:
    """`granted` creates the result from the user and the reason."""
    outcome = yield _WaitFor("approval", approval_conditions(name, subject, details or {}, timeout, is_public))
    if outcome["kind"] == "timeout":
        raise Rejected(name, None, "", timed_out=True)
    if not outcome["approved"]:
        raise Rejected(name, outcome["decided_by"], outcome["reason"], timed_out=False)
    return granted(outcome["decided_by"], outcome["reason"])


def spawn(
    task_type: str,
    parameters: Mapping[str, object] | None,
    detached: bool,
    files: Iterable[Attachment] | None,
    fields: Mapping[str, object],
) -> Operation[str]:
    with _converting(f"the child of type {task_type!r}"):
        task = _as_json({"title": task_type, "task_type": task_type, "parameters": dict(parameters or {}), **fields})
    task |= yield from _attach(files)
    value = yield NewChild(task, detached)
    return str(value["task_id"])


def send_to_conversation(
    value: object,
    files: Iterable[Attachment] | None,
    fields: Mapping[str, object],
    to: Address | None = None,
    is_awaited: bool = False,
) -> Operation[str]:
    with _converting("the message to the conversation"):
        message = _as_json({**fields, "value": value})
    message |= yield from _attach(files)
    turn = yield NewTurn(message, to, is_awaited)
    return str(turn["task_id"])


def ask(
    value: object, files: Iterable[Attachment] | None, fields: Mapping[str, object], to: Address, timeout: When
) -> Operation[Any]:
    # An invalid timeout must fail before the message is sent.
    seconds_of(timeout)
    task_id = yield from send_to_conversation(value, files, fields, to, is_awaited=True)
    finished: dict[str, Task] = {}
    while not finished:
        outcome = yield _WaitFor("ask", conditions_of((), [task_id], timeout))
        if outcome["kind"] == "timeout":
            raise TimeoutError(f"the turn {task_id} of {to.agent} has not finished within the timeout of ask")
        finished = yield from _read_finished([task_id])
    if finished[task_id].status != "completed":
        raise TaskFailed(finished[task_id])
    return finished[task_id].data


def conversation_state(of: Address) -> Operation[Any]:
    return (yield _ReadState(of))


def take_messages(request: OfferedMessages) -> Operation[list[dict[str, Any]]]:
    """Each has the `task_id` and the `message` of a steered turn."""
    return list((yield request))


def _attach(files: Iterable[Attachment] | None) -> Operation[dict[str, Any]]:
    """Each upload is a checkpoint, because the worker of a replay may lack the local file."""
    try:
        attachments = attachments_of(files)
    except (TypeError, ValueError) as error:
        raise NonRetryableError(str(error)) from None
    stored = []
    for each in attachments:
        stored.append((yield each) if isinstance(each, NewFile) else each)
    return {"files": _as_json(stored)} if stored else {}


@contextlib.contextmanager
def _converting(subject: str) -> Iterator[None]:
    try:
        yield
    except (TypeError, ValueError, RecursionError) as error:
        raise NonRetryableError(f"{subject} cannot be stored as JSON: {error}") from None


def _as_json(value: object) -> Any:
    return json.loads(json.dumps(to_plain_json(value), allow_nan=False))


def cancel(child: str) -> Operation[None]:
    if not isinstance(child, str):
        raise NonRetryableError(f"ctx.cancel needs the ID that ctx.spawn has returned, not {type(child).__name__}")
    yield CancelledChild(child)


def join(children: Iterable[str]) -> Operation[list[Task]]:
    ids = strings_of(children, "children", MOST_CHILDREN)
    tasks: dict[str, Task] = {}
    while remaining := sorted(set(ids) - tasks.keys()):
        yield _WaitFor("join", conditions_of((), remaining, None))
        tasks |= yield from _read_finished(remaining)
    return [tasks[task_id] for task_id in ids]


def _read_finished(ids: list[str]) -> Operation[dict[str, Task]]:
    """Leaves out a child that a user has resumed since the wait ended."""
    tasks = {}
    while ids:
        page = yield _ReadChildren(ids[:CHILDREN_PER_REQUEST])
        for task_id, task in zip(ids, page, strict=False):
            if task is None:
                tasks[task_id] = _missing(task_id)
            elif task["status"] in FINISHED:
                # The value is inline, so there is no file to download.
                (task["result"] or {}).pop("data_file", None)
                tasks[task_id] = Task(task)
        ids = ids[len(page) :]
    return tasks


def _missing(task_id: str) -> Task:
    details = {"reason": "not_found", "message": "the task was deleted, or is not a child of this task"}
    absent = dict.fromkeys(["title", "task_type", "result", "summary", "cost_usd"])
    return Task(absent, task_id=task_id, status="failed", error_details=details)


class Operations:
    """Makes the calls that an operation yields."""

    def __init__(self, attempt: Attempt, steps: Steps) -> None:
        self.waits: Waits = Waits(attempt, steps)
        self._attempt: Attempt = attempt
        self._steps: Steps = steps
        self._files: LeaseFiles = LeaseFiles(attempt.lease)

    def run(self, operation: Operation[Value], site: Site) -> Value:
        value: object = None
        with contextlib.ExitStack() as stack:
            while True:
                try:
                    request = operation.send(value)
                except StopIteration as end:
                    return cast(Value, end.value)
                value = self._perform(request, site, stack)

    def run_async(self, operation: Operation[Value], site: Site) -> Coroutine[Any, Any, Value]:
        """The first call is counted now, in the order of the program and not in that of the event loop."""
        try:
            request = next(operation)
        except StopIteration as end:
            return _returning(cast(Value, end.value))
        return self._continue(operation, request, self._begin(request, site), site)

    async def _continue(self, operation: Operation[Value], request: Request, call: Call, site: Site) -> Value:
        with contextlib.ExitStack() as stack:
            while True:
                value = await self._perform_async(request, call, stack)
                try:
                    request = operation.send(value)
                except StopIteration as end:
                    return cast(Value, end.value)
                call = self._begin(request, site)

    def _perform(self, request: Request, site: Site, stack: contextlib.ExitStack) -> object:
        if isinstance(request, _WaitFor) and is_on_event_loop():
            problem = f"ctx.{request.verb} would block the event loop; use await ctx.a{request.verb}(...)"
            raise NonRetryableError(problem)
        call = self._begin(request, site)
        if isinstance(request, _WaitFor):
            return self.waits.run(call, request.conditions, stack)
        if isinstance(request, _ReadChildren):
            return self._steps.run(call, lambda: self._read(request.ids))
        if isinstance(request, _ReadState):
            return self._steps.run(call, lambda: self._read_state(request.of))
        if isinstance(request, NewFile):
            return self._steps.run(call, lambda: self._files.create(request))
        return self._steps.run(call, lambda: self._value_of(request))

    async def _perform_async(self, request: Request, call: Call, stack: contextlib.ExitStack) -> object:
        if isinstance(request, _WaitFor):
            return await self.waits.run_async(call, request.conditions, stack)
        if isinstance(request, _ReadChildren):
            return await self._steps.run_async(call, lambda: self._steps.in_thread(call, self._read, request.ids))
        if isinstance(request, _ReadState):
            return await self._steps.run_async(call, lambda: self._steps.in_thread(call, self._read_state, request.of))
        if isinstance(request, NewFile):
            return await self._steps.run_async(call, lambda: self._steps.in_thread(call, self._files.create, request))
        return await self._steps.run_async(call, lambda: self._value_of(request))

    def _value_of(self, request: Request) -> object:
        """The store turns it into a call to the cluster. Nobody steers a backtest beyond its record."""
        return [] if isinstance(request, OfferedMessages) and self._attempt.lease.is_backtest else request

    def _begin(self, request: Request, site: Site) -> Call:
        arguments: tuple[object, ...] = ()
        if isinstance(request, _WaitFor):
            name = name_of(request.verb, request.conditions)
        elif isinstance(request, _ReadChildren):
            name = f"(results) {digest_of(request.ids)}"
        elif isinstance(request, NewFile):
            name = "(file)"
            content = hashlib.sha256(request.body).hexdigest() if isinstance(request.body, bytes) else None
            arguments = request.name, content
        elif isinstance(request, CancelledChild):
            name = f"(cancel) {clean(request.task_id, LABEL_BYTES)}"
        elif isinstance(request, OfferedMessages):
            name = request.name
        elif isinstance(request, _ReadState):
            name = f"(state) {clean(request.of.agent, LABEL_BYTES)}"
            arguments = (digest_of([json.dumps(request.of)]),)
        elif isinstance(request, NewTurn) and request.to:
            name = f"(send) {clean(request.to.agent, LABEL_BYTES)}"
            arguments = (digest_of([json.dumps(request.content(), sort_keys=True)]),)
        elif isinstance(request, NewTurn):
            name = "(send)"
            arguments = (digest_of([json.dumps(request.message, sort_keys=True)]),)
        else:
            name = f"(spawn) {clean(str(request.task['task_type']), LABEL_BYTES)}"
            arguments = digest_of([json.dumps(request.task, sort_keys=True)]), request.is_detached
        branch = self._attempt.branch()
        if isinstance(request, _WaitFor):
            once.refuse_inside(self._attempt, branch, f"ctx.{request.verb}")
        recorded_as = _recorded_as(request, branch) if self._attempt.lease.is_recorded else AS_CALLED
        call = Call(Checkpoint(name), branch, _returning, arguments, {}, site, has_key=False, recorded_as=recorded_as)
        call.started_seconds = self._attempt.lease.elapsed()
        if isinstance(request, _WaitFor):
            # A wait in an `except` clause undoes nothing, so an error that is raised again after it is still retried.
            call.reacts_to = None
        self._steps.begin(call)
        return call

    def _read(self, ids: list[str]) -> object:
        subject = "the request for the children's results"
        return self._attempt.lease.post("children", {"task_ids": ids}, subject, timeout=DOWNLOAD_SECONDS)["tasks"]

    def _read_state(self, of: Address) -> object:
        if isinstance(self._steps, Backtest):
            self._steps.diverge(f"the recorded task has not read this state of a conversation of {of.agent}")
        subject = f"the request for the state of a conversation of {of.agent}"
        try:
            response = self._attempt.lease.post("conversation_state", of._asdict(), subject, timeout=DOWNLOAD_SECONDS)
        except Error as error:
            # It may be temporary, so it must not become the checkpoint's outcome.
            self._attempt.suspend(error)
        return agents_part(response["state"])


def _recorded_as(request: Request, branch: Branch) -> RecordedAs:
    if isinstance(request, NewChild):
        return RecordedAs(arguments=(request.task | {"detached": request.is_detached},))
    if isinstance(request, NewTurn):
        return RecordedAs(arguments=(request.content() if request.to else request.message,))
    if isinstance(request, _ReadState | OfferedMessages):
        return _READING
    if isinstance(request, _WaitFor) and (asked := request.conditions.get("approval")):
        # An adapter's name for the request has the ID of a tool call.
        kind = f"decision {asked['subject' if branch.enclosing_run() else 'name']}"
        return RecordedAs(kind, (asked["details"] or asked["subject"],), is_wait=True)
    return RecordedAs(is_wait=isinstance(request, _WaitFor))


async def _returning(value: Value) -> Value:
    return value
