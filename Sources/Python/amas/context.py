"""What an agent's function receives."""

import asyncio
import datetime
import functools
import io
import math
import os
import sys
import time
import uuid
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Mapping
from concurrent.futures import Executor
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ParamSpec, TypeVar, cast

from ._backtests.backtest import Backtest
from ._checkpoints.attempt import POLL_SECONDS, Attempt, attempt_of
from ._checkpoints.directory.calls import DirectoryCalls
from ._checkpoints.directory.durable import DurableDirectory
from ._checkpoints.directory.options import Directory
from ._checkpoints.patches import Patches
from ._checkpoints.scopes import Scope
from ._checkpoints.steps import Steps
from ._checkpoints.store import OfferedMessages
from ._conversations.history import History
from ._conversations.others import OtherConversation
from ._conversations.state import check_writable
from ._conversations.turn import Turn, UnfinishedTurn
from ._digests.fingerprint import Opaque
from ._operations import Selected
from ._output import chat_items
from ._replay import cancellation
from ._replay.current import Inside, current_branch, is_on_event_loop
from ._replay.paths import UNKNOWN
from ._replay.tree import Branch, Call
from ._transport.lease import Lease
from ._transport.lease_files import LeaseFiles
from ._transport.new_files import Attachment, Source, new_file
from ._values.encoding import clean
from ._values.files import File, file_of, read_from, restore_files, write_atomically
from ._waits import approvals, operations
from ._waits.conditions import When, seconds_of
from ._waits.operations import Operation, Operations
from ._waits.races import Race, Winner
from ._worker import proxy
from ._worker.tool_calls import PublicTools, ToolCall, describing
from .checkpoint import AS_CALLED, Checkpoint, FrameworkCheckpoint, Key, RecordedAs
from .client import Task
from .errors import Error, Interrupted, NonRetryableError

Arguments = ParamSpec("Arguments")
Value = TypeVar("Value")
PROGRESS_BYTES: int = 500
CANCELLATION_CHECK_SECONDS: float = 0.25
_CLOCK: RecordedAs = RecordedAs(
    arguments=(), is_read_only=True, has_no_effect=True, runs_for_new_code=False, is_reported=False
)


@dataclass(frozen=True)
class Approval:
    """A granted approval request.

    Attributes:
        approved_by: Who has approved it.
        reason: The reason that they gave, or empty.
    """

    approved_by: str
    reason: str


class Context(Opaque):
    """What an agent's function receives for one attempt at one step of a task. The worker creates it.

    Attributes:
        version: The worker's version.
        task_id: The task's ID.
        parent_id: The ID of the task's parent.
        step_id: The step's ID in the task's plan.
        agent: The agent's ID.
        attempt: Counts from 1, and also increases after a suspension or a resume.
        title: The task's title.
        description: The task's description.
        task_type: The task's type.
        target: The task's target, such as a URL or `upload:ID`.
        created_by: Who has created the task.
        customer: The application's label of the task or its conversation. The holder of a token cannot choose it.
        parameters: The task's parameters.
        inputs: The results of the steps and tasks that this step needs.
        files: The files that came with the task, or with the message of a turn.
        prompt: The agent's prompt, from its definition or from the code of the worker's version.
        model: The agent's model, likewise.
        deadline: The task's deadline in RFC 3339.
        budget_left_usd: What was left of the task's budget when the attempt began.
        traceparent: The W3C trace context, as the parent of your spans.
        is_public: Whether this is a turn that conversation tokens may read.
    """

    def __init__(self, lease: Lease, attempt: Attempt, executor: Executor) -> None:
        job = lease.job
        self._lease: Lease = lease
        self._attempt: Attempt = attempt
        self._backtest: Backtest | None = Backtest(attempt, executor) if lease.is_backtest else None
        self._steps: Steps = self._backtest or Steps(attempt, executor)
        self._operations: Operations = Operations(attempt, self._steps)
        self._patches: Patches = Patches(attempt)
        self._files: LeaseFiles = LeaseFiles(lease)
        self.version: str | None = lease.version
        self.task_id: str = job["task_id"]
        self.parent_id: str | None = job.get("parent_id")
        self.step_id: str = job["step"]
        self.agent: str = job["agent"]
        self.attempt: int = job["attempt"]
        self.title: str = job["title"]
        self.description: str = job["description"]
        self.task_type: str = job["task_type"]
        self.target: str | None = job["target"]
        self.created_by: str = job["created_by"]
        self.customer: str | None = job.get("customer")
        self.parameters: dict[str, Any] = restore_files(job["parameters"])
        self.inputs: dict[str, Any] = restore_files(job["inputs"])
        self.prompt: str = job["prompt"]
        self.model: str = job["model"]
        self.deadline: str | None = job["deadline"]
        self.budget_left_usd: float | None = job["budget_left_usd"]
        self.traceparent: str | None = job["traceparent"]
        self.is_public: bool = bool((job.get("conversation") or {}).get("public"))
        self._public_tools: PublicTools = PublicTools()
        # The tools of a framework, and the nodes of a graph, that a backtest may run.
        self._read_only_tools: frozenset[str] = frozenset()
        self._read_only_nodes: frozenset[str] = frozenset()
        self._once_tools: frozenset[str] = frozenset()
        # The arguments by which a backtest finds the record of a tool's call.
        self._tool_keys: Mapping[str, Iterable[str]] = {}
        self._turn: Turn | None = Turn(attempt, executor) if job.get("conversation") else None
        self.files: list[File] = self._turn.files if self._turn else [file_of(each) for each in job.get("files") or ()]

    @property
    def message(self) -> Any:
        """The JSON value that has started this turn of a conversation."""
        return self._require_turn().message

    @property
    def message_context(self) -> Any:
        """The JSON that came with the message, such as the page that the user sees, or None. It is untrusted."""
        return self._require_turn().context

    @property
    def sender(self) -> str:
        """Who has sent the message: a user's name, `rule:ID`, `task:ID` or `token:ID`. The cluster sets it."""
        return self._require_turn().sender

    @property
    def conversation_key(self) -> str:
        """The key of this turn's conversation."""
        return self._require_turn().key

    @property
    def turn(self) -> int:
        """The number of this turn, from 1. Failed and cancelled turns count."""
        return self._require_turn().number

    @property
    def state(self) -> dict[str, Any]:
        """The conversation's state. Its changes commit with the turn's result. It is read-only inside a checkpoint."""
        return self._require_turn().state

    @state.setter
    def state(self, content: dict[str, Any]) -> None:
        content = dict(content)
        self.state.clear()
        self.state.update(content)

    @property
    def history(self) -> History:
        """The conversation's history, with the same rules as `state`."""
        return self._require_turn().history

    @history.setter
    def history(self, items: Iterable[object]) -> None:
        self.history.replace(items)

    @property
    def unfinished_turns(self) -> list[UnfinishedTurn]:
        """The turns that have failed or were cancelled since the last completed one, oldest first."""
        return self._require_turn().unfinished

    def new_messages(self) -> list[Any]:
        """Takes the messages that were sent with `if_busy="steer"` during this turn, oldest first, as a checkpoint.

        It does not wait. If this turn completes, they count as handled; otherwise each becomes a turn.
        """
        return self._operations.run(self._taking_messages(), _caller(1))

    def anew_messages(self) -> Coroutine[Any, Any, list[Any]]:
        """`new_messages` for `await`. Do not cancel it: it may have taken messages by then."""
        return self._operations.run_async(self._taking_messages(), _caller(1))

    def conversation(self, agent: str, key: str, *, shared: bool = False) -> OtherConversation:
        """Another conversation of this task's owner, which its first message creates. It sends no request.

        Args:
            agent: One of this agent's `conversation_agents`.
            key: The conversation's key. It may come from a model, because it reaches no other customer.
            shared: Selects a conversation without a customer. Otherwise it has this task's customer.
        """
        self._require_chats("ctx.conversation")
        return OtherConversation(self._operations, agent, key, shared)

    def withhold_message(self) -> None:
        """Call it before a framework's run if a check of the message may finish after the model has got it.

        If such a run ends without a result, the memory gets only the names of its finished tools.
        """
        turn = self._require_turn()
        check_writable(self._attempt, "what a conversation remembers")
        turn.withholds_message = True

    @property
    def directory(self) -> Path:
        """A real directory whose changes commit with the checkpoint that makes them. Use it only inside checkpoints.

        It has the same path on every worker. In a conversation it passes from turn to turn, like `state`.
        """
        if not self._attempt.directory:
            raise NonRetryableError(f"the agent {self.agent} has no directory; register it with directory=True")
        return self._attempt.directory.path

    @property
    def base_url(self) -> str:
        """The cluster's OpenAI-compatible API."""
        return proxy.base_url(self._attempt)

    @property
    def api_key(self) -> str:
        """A key for `base_url` that spends this task's budget and ends with the lease."""
        return proxy.admit(self._attempt)

    @property
    def idempotency_key(self) -> str:
        """A UUID that is the same in every attempt. Inside the function of a checkpoint, it is that checkpoint's."""
        branch = current_branch()
        if branch and branch.level.attempt is not self._attempt:
            branch = None
        if self._attempt.running and not _has_own_key(branch):
            problem = NonRetryableError(
                "ctx.idempotency_key was read in a thread or task that is not known to belong to one checkpoint. "
                "Read it in the checkpoint's function, and pass it on as an argument."
            )
            self._attempt.suspend(problem)
        name = ""
        if branch and (call := branch.level.call):
            name = call.name
            self._steps.bind_key(call)
            for each in branch.enclosing_calls():
                each.has_read_key = True
        return str(uuid.uuid5(uuid.NAMESPACE_URL, f"amas:{self._lease.job['idempotency_key']}/{name}"))

    @property
    def cancelled(self) -> bool:
        """Whether the lease has ended, so that nothing more will be stored."""
        return self._lease.ended.is_set()

    @property
    def cancelling(self) -> bool:
        """Whether the time for compensation is running. A replay may get another value, so read it in checkpoints."""
        is_cancelling = self._lease.is_cancelling
        if is_cancelling and self.replaying:
            self._attempt.guard.has_read_cancellation = True
        return is_cancelling

    @property
    def replaying(self) -> bool:
        """Whether an earlier attempt has already run this code. Use it for metrics and output, not to choose a path."""
        return self._attempt.is_replaying(self._attempt.branch())

    def patched(self, name: str) -> bool:
        """False while a replay is in the part that was stored without this call, and true from then on.

        Args:
            name: Names the change to the code.
        """
        return self._patches.is_patched(name)

    def branch(self, name: Key) -> Scope:
        """A `with` block whose calls are named `NAME:call`, and are found whichever task or thread runs it.

        Args:
            name: The same in every attempt. Two blocks of one name cannot run at once.
        """
        return Scope(self._attempt, name)

    def now(self) -> datetime.datetime:
        """The time in UTC, as a checkpoint: a replay and a backtest get the stored one."""
        call = self._begin_now()
        return _as_time(self._steps.run(call, self._lease.transport.now))

    def anow(self) -> Coroutine[Any, Any, datetime.datetime]:
        """`now` for `await`."""
        call = self._begin_now()

        async def run() -> datetime.datetime:
            return _as_time(await self._steps.run_async(call, self._lease.transport.now))

        return run()

    def sleep(self, seconds: float) -> None:
        """Like `time.sleep`, but raises `Interrupted` as soon as the lease ends. It holds the slot; see `delay`.

        Inside a checkpoint it also raises `Cancelled`. A backtest skips it outside of checkpoints.

        Args:
            seconds: How long it sleeps.
        """
        if self._backtest and not self._attempt.branch().level.call:
            seconds = min(seconds, POLL_SECONDS)
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0 and not self.cancelled:
            if self._lease.is_cancelling:
                cancellation.interrupt_checkpoint(self._attempt.branch())
            if (branch := self._attempt.branch()).is_in_race:
                branch.check_not_replaced()
            self._lease.ended.wait(min(left, CANCELLATION_CHECK_SECONDS))
        self._attempt.check()

    def progress(self, percent: float, message: str = "") -> None:
        """Reports the step's progress. It does not block: the next heartbeat carries the latest report.

        Args:
            percent: From 0 to 100.
            message: Cut to 500 bytes.
        """
        text = {"message": clean(message, PROGRESS_BYTES)} if message else {}
        if not self._lease.is_dry:
            self._lease.progress = {"percent": int(max(0, min(100, percent))), **text}

    def emit(self, value: object) -> None:
        """Adds a JSON value to the task's stream. Outside an event loop, it waits if the cluster is far behind.

        A replay does not repeat the items of finished work, and a new attempt discards the others.

        Args:
            value: Any JSON. Chats show a string as text of the reply.
        """
        while self._attempt.stream.is_backlogged and not is_on_event_loop():
            self._lease.ended.wait(POLL_SECONDS)
        self._attempt.stream.emit(value)

    async def aemit(self, value: object) -> None:
        """`emit` for an async agent that may produce items faster than the cluster accepts them.

        Args:
            value: Any JSON. Chats show a string as text of the reply.
        """
        while self._attempt.stream.is_backlogged:
            await asyncio.sleep(POLL_SECONDS)
        self._attempt.stream.emit(value)

    def emit_reasoning(self, text: str) -> None:
        """Emits a piece of text that chats show as reasoning. Consecutive pieces form one block.

        Args:
            text: The next piece.
        """
        for item in chat_items.reasoning(text):
            self.emit(item)

    def emit_source(self, url: str, title: str | None = None) -> None:
        """Emits a link that chats show as a source of the reply.

        Args:
            url: Chats show it only if it starts with `http://`, `https://` or `/`.
            title: The link's text.
        """
        self.emit(chat_items.source(url, title))

    def emit_data(self, name: str, value: object, id: str | None = None) -> None:
        """Emits a data part for the chat's page.

        Args:
            name: Its type: 1 to 64 letters, digits, `-` and `_`.
            value: Any JSON.
            id: A later part with the same name and ID replaces this one.
        """
        self.emit(chat_items.data(name, value, id))

    def emitter(self) -> Callable[[object], None]:
        """Returns an `emit` for a callback that runs elsewhere. Its items belong to the calling checkpoint."""
        owner = self._attempt.stream.caller()
        branch = Branch(owner.level, owner, UNKNOWN, UNKNOWN)

        def emit(value: object) -> None:
            caller = self._attempt.known_branch()
            if not caller or caller.is_shared or all(each.level is not owner.level for each in caller.lineage()):
                self._attempt.stream.check_emitter(owner)
                caller = branch
            with Inside(caller):
                self.emit(value)

        return emit

    def tool_call(
        self, name: str, arguments: object = None, *, public: bool = False
    ) -> AbstractContextManager[ToolCall]:
        """A `with` block that chats show as a tool call. It is not a checkpoint. Set `result` on its value.

        Args:
            name: The tool's name.
            arguments: The call's arguments.
            public: Chats also show the arguments and the result.
        """
        return describing(self.emit, self._attempt.branch(), name, arguments, public)

    def step(
        self,
        name: str | Checkpoint,
        function: Callable[Arguments, Value],
        /,
        *args: Arguments.args,
        **kwargs: Arguments.kwargs,
    ) -> Value:
        """Calls the function and stores its value or error, or replays what an earlier attempt has stored.

        Either way the value has been through JSON: a tuple of JSON values comes back as a list, and a value that JSON
        cannot represent comes back as the type that the function's return annotation names.

        Args:
            name: The checkpoint's name, or a `Checkpoint` with options.
            function: It can run again if its worker dies, unless the checkpoint has `once`.
            args: Passed to the function.
            kwargs: Passed to the function.
        """
        call = self._begin(name, function, args, kwargs)
        return cast(Value, self._steps.run(call, functools.partial(function, *args, **kwargs)))

    def astep(
        self,
        name: str | Checkpoint,
        function: Callable[Arguments, Awaitable[Value]],
        /,
        *args: Arguments.args,
        **kwargs: Arguments.kwargs,
    ) -> Coroutine[Any, Any, Value]:
        """`step` for an async function.

        Args:
            name: The checkpoint's name, or a `Checkpoint` with options.
            function: It can run again if its worker dies, unless the checkpoint has `once`.
            args: Passed to the function.
            kwargs: Passed to the function.
        """
        # Counted in the order of the calls, not in that of the event loop.
        call = self._begin(name, function, args, kwargs)
        return cast(
            Coroutine[Any, Any, Value], self._steps.run_async(call, functools.partial(function, *args, **kwargs))
        )

    def race(self, name: str | Checkpoint, contestants: Mapping[str, Callable[[], object]], /) -> Winner:
        """Runs each function as a branch in a thread. Stores the key and the value or error of the first that ends.

        A replay runs none of them. The others give up their waits and make no further call, but nothing is undone.

        Args:
            name: The checkpoint's name, or a `Checkpoint` with options.
            contestants: Functions without arguments, by the key that `Winner` reports.
        """
        if is_on_event_loop():
            raise NonRetryableError("ctx.race would block the event loop; use await ctx.arace(...)")
        race = self._new_race(name, contestants)
        call = self._begin(race.options, race.run, race.keys, {})
        return race.winner_of(self._steps.run(call, race.run))

    def arace(
        self, name: str | Checkpoint, contestants: Mapping[str, Callable[[], Awaitable[object]]], /
    ) -> Coroutine[Any, Any, Winner]:
        """`race` for async functions. The losers are cancelled.

        Args:
            name: The checkpoint's name, or a `Checkpoint` with options.
            contestants: Functions without arguments, by the key that `Winner` reports.
        """
        race = self._new_race(name, contestants)
        call = self._begin(race.options, race.run_async, race.keys, {})

        async def run() -> Winner:
            return race.winner_of(await self._steps.run_async(call, race.run_async))

        return run()

    def request_approval(
        self,
        name: str,
        subject: str | None = None,
        details: Mapping[str, object] | None = None,
        *,
        timeout: When | None = None,
        catch_rejection: bool = False,
        public: bool = False,
    ) -> Approval:
        """Returns if a user has approved this request with these details. Prefer `approval`.

        Otherwise it raises `Interrupted` and frees the slot. After the approval, the agent runs again from its start.

        Args:
            name: Names the request.
            subject: What the user reads. The default is the name.
            details: JSON that the user sees. A decision holds only for equal details.
            timeout: Seconds, a `timedelta` or a `datetime` with a time zone. By default there is none.
            catch_rejection: A rejection or the timeout raises `Rejected`, instead of failing the step.
            public: In a public turn, the holder of a conversation token sees the request, and may decide it.
        """
        terms: dict[str, object] = {"return_rejection": True} if catch_rejection else {}
        if public:
            terms["public"] = True
        if timeout is not None:
            terms["timeout_seconds"] = max(1, math.ceil(seconds_of(timeout)))
        granted = approvals.request(self._attempt, self._steps, name, subject, details or {}, terms, _caller(1))
        return Approval(granted["approved_by"], granted["reason"])

    def approval(
        self,
        name: str,
        subject: str | None = None,
        details: Mapping[str, object] | None = None,
        *,
        timeout: When | None = None,
        public: bool = False,
    ) -> Approval:
        """Waits for a user's decision while the other branches go on. A rejection or the timeout raises `Rejected`.

        Args:
            name: Names the request.
            subject: What the user reads. The default is the name.
            details: JSON that the user sees. A decision holds only for equal details.
            timeout: Seconds, a `timedelta` or a `datetime` with a time zone. By default there is none.
            public: In a public turn, the holder of a conversation token sees the request, and may decide it.
        """
        return self._operations.run(operations.approval(name, subject, details, timeout, public, Approval), _caller(1))

    def aapproval(
        self,
        name: str,
        subject: str | None = None,
        details: Mapping[str, object] | None = None,
        *,
        timeout: When | None = None,
        public: bool = False,
    ) -> Coroutine[Any, Any, Approval]:
        """`approval` for `await`. If it is cancelled, the request is withdrawn.

        Args:
            name: Names the request.
            subject: What the user reads. The default is the name.
            details: JSON that the user sees. A decision holds only for equal details.
            timeout: Seconds, a `timedelta` or a `datetime` with a time zone. By default there is none.
            public: In a public turn, the holder of a conversation token sees the request, and may decide it.
        """
        operation = operations.approval(name, subject, details, timeout, public, Approval)
        return self._operations.run_async(operation, _caller(1))

    def delay(self, when: When, /) -> None:
        """Waits durably and without a slot, for up to 366 days.

        Args:
            when: Seconds, a `timedelta` or a `datetime` with a time zone.
        """
        self._operations.run(operations.delay(when), _caller(1))

    def adelay(self, when: When, /) -> Coroutine[Any, Any, None]:
        """`delay` for `await`.

        Args:
            when: Seconds, a `timedelta` or a `datetime` with a time zone.
        """
        return self._operations.run_async(operations.delay(when), _caller(1))

    def receive(self, topic: str, timeout: When | None = None) -> Any:
        """Returns the value of the topic's next message, or None after the timeout.

        Args:
            topic: The topic that the sender names.
            timeout: Seconds, a `timedelta` or a `datetime` with a time zone. By default there is none.
        """
        return self._operations.run(operations.receive(topic, timeout), _caller(1))

    def areceive(self, topic: str, timeout: When | None = None) -> Coroutine[Any, Any, Any]:
        """`receive` for `await`. If it is cancelled, the message stays for the next call.

        Args:
            topic: The topic that the sender names.
            timeout: Seconds, a `timedelta` or a `datetime` with a time zone. By default there is none.
        """
        return self._operations.run_async(operations.receive(topic, timeout), _caller(1))

    def select(
        self, topics: Iterable[str] = (), *, children: Iterable[str] = (), timeout: When | None = None
    ) -> Selected:
        """Waits for the first of: a message on one of the topics, the end of one of the children, and the timeout.

        Args:
            topics: Up to 32 topics.
            children: IDs from `spawn`.
            timeout: Seconds, a `timedelta` or a `datetime` with a time zone. By default there is none.
        """
        return self._operations.run(operations.select(topics, children, timeout), _caller(1))

    def aselect(
        self, topics: Iterable[str] = (), *, children: Iterable[str] = (), timeout: When | None = None
    ) -> Coroutine[Any, Any, Selected]:
        """`select` for `await`.

        Args:
            topics: Up to 32 topics.
            children: IDs from `spawn`.
            timeout: Seconds, a `timedelta` or a `datetime` with a time zone. By default there is none.
        """
        return self._operations.run_async(operations.select(topics, children, timeout), _caller(1))

    def spawn(
        self,
        task_type: str,
        parameters: Mapping[str, object] | None = None,
        *,
        detached: bool = False,
        files: Iterable[Attachment] | None = None,
        **fields: object,
    ) -> str:
        """Starts a child task once, and returns its ID.

        Args:
            task_type: An agent of this queue, or one of this agent's `child_task_types`.
            parameters: The child's `ctx.parameters`.
            detached: The child is not cancelled with this task.
            files: As for `Client.submit`.
            fields: Fields of POST /api/v1/tasks, such as `title` or `deadline_seconds`.
        """
        return self._operations.run(operations.spawn(task_type, parameters, detached, files, fields), _caller(1))

    def aspawn(
        self,
        task_type: str,
        parameters: Mapping[str, object] | None = None,
        *,
        detached: bool = False,
        files: Iterable[Attachment] | None = None,
        **fields: object,
    ) -> Coroutine[Any, Any, str]:
        """`spawn` for `await`.

        Args:
            task_type: An agent of this queue, or one of this agent's `child_task_types`.
            parameters: The child's `ctx.parameters`.
            detached: The child is not cancelled with this task.
            files: As for `Client.submit`.
            fields: Fields of POST /api/v1/tasks, such as `title` or `deadline_seconds`.
        """
        return self._operations.run_async(operations.spawn(task_type, parameters, detached, files, fields), _caller(1))

    def send_to_conversation(
        self, value: object, *, files: Iterable[Attachment] | None = None, **fields: object
    ) -> str:
        """In a descendant of a turn, sends a message to that conversation once, and returns the new turn's ID.

        The turn is a detached child of this task.

        Args:
            value: The turn's `ctx.message`.
            files: As for `Client.submit`.
            fields: `public`, `title`, `tags`, `priority`, `budget_usd`, `deadline_seconds`, `on_deadline` and
                `max_attempts`.
        """
        return self._operations.run(operations.send_to_conversation(value, files, fields), _caller(1))

    def asend_to_conversation(
        self, value: object, *, files: Iterable[Attachment] | None = None, **fields: object
    ) -> Coroutine[Any, Any, str]:
        """`send_to_conversation` for `await`.

        Args:
            value: The turn's `ctx.message`.
            files: As for `Client.submit`.
            fields: `public`, `title`, `tags`, `priority`, `budget_usd`, `deadline_seconds`, `on_deadline` and
                `max_attempts`.
        """
        return self._operations.run_async(operations.send_to_conversation(value, files, fields), _caller(1))

    def cancel(self, child: str) -> None:
        """Cancels a child once, unless it has finished. It does not wait for the child's end; `join` does.

        Args:
            child: An ID from `spawn`.
        """
        self._operations.run(operations.cancel(child), _caller(1))

    def acancel(self, child: str) -> Coroutine[Any, Any, None]:
        """`cancel` for `await`.

        Args:
            child: An ID from `spawn`.
        """
        return self._operations.run_async(operations.cancel(child), _caller(1))

    def join(self, children: Iterable[str]) -> list[Task]:
        """Waits until all the children have finished, and returns them in this order, whatever their status.

        Args:
            children: IDs from `spawn`.
        """
        return self._operations.run(operations.join(children), _caller(1))

    def ajoin(self, children: Iterable[str]) -> Coroutine[Any, Any, list[Task]]:
        """`join` for `await`.

        Args:
            children: IDs from `spawn`.
        """
        return self._operations.run_async(operations.join(children), _caller(1))

    def create_file(self, source: Source, *, name: str | None = None, media_type: str | None = None) -> File:
        """Stores a file that belongs to this task's conversation, or else to its root task.

        It is not a checkpoint, but the same content, name and type give the same file in every attempt. Call it inside
        the checkpoint that produces the content, so that a replay needs neither the content nor the upload.

        Args:
            source: A path, which is streamed, or bytes.
            name: The default is that of the path. Bytes need one.
            media_type: The default follows from the first bytes or the name.
        """
        return self._files.create(new_file(source, name, media_type))

    async def acreate_file(self, source: Source, *, name: str | None = None, media_type: str | None = None) -> File:
        """`create_file` without blocking the event loop.

        Args:
            source: A path, which is streamed, or bytes.
            name: The default is that of the path. Bytes need one.
            media_type: The default follows from the first bytes or the name.
        """
        return await asyncio.to_thread(self._files.create, new_file(source, name, media_type))

    def download(self, file: File) -> bytes:
        """`File.read` for a plain thread, which does not know its task.

        Args:
            file: A file of this task's conversation or root task.
        """
        return read_from(self._files, file)

    def read_upload(self, upload: str | None = None) -> bytes:
        """Downloads an upload, and checks its digest.

        Args:
            upload: An `upload:ID` in the task's target or parameters. The default is the target.
        """
        buffer = io.BytesIO()
        self._files.download_upload(self._upload_or_target(upload), buffer)
        return buffer.getvalue()

    def download_upload(self, path: str | os.PathLike[str], upload: str | None = None) -> Path:
        """Like `read_upload`, but streams to a file, which appears only when its digest has been checked.

        Args:
            path: The file to create or replace.
            upload: An `upload:ID` in the task's target or parameters. The default is the target.
        """
        download = functools.partial(self._files.download_upload, self._upload_or_target(upload))
        return write_atomically(Path(path), download)

    def _new_race(self, name: str | Checkpoint, contestants: Mapping[str, Callable[[], object]]) -> Race:
        options = name if isinstance(name, Checkpoint) else Checkpoint(name)
        return Race(self._attempt, self._operations.waits, options, contestants, Approval | Selected)

    def _open_directory(self, options: Directory) -> None:
        attempt = self._attempt
        if attempt.directory:
            return
        if not self._lease.supports_directories:
            raise NonRetryableError(
                "ctx.directory needs a cluster with the feature 'directories'; upgrade all nodes, and resume the task"
            )
        stored = (self._turn and self._turn.directory) or {"key": f"{self.task_id}-{self.step_id}", "packs": []}
        attempt.directory = DurableDirectory(attempt, options, stored["key"], tuple(stored["packs"]))
        self._steps.directory = DirectoryCalls(
            attempt, attempt.directory, self._steps.in_thread, self._steps.store.prepare
        )
        attempt.directory.open()

    def _require_turn(self) -> Turn:
        if not self._turn:
            raise NonRetryableError(
                f"this task is not a turn of a conversation; register the agent {self.agent} with conversation=True"
            )
        return self._turn

    def _require_chats(self, subject: str) -> None:
        if not self._lease.supports_chats:
            problem = f"{subject} needs state machine version 14; finish the cluster's upgrade, and resume the task"
            self._attempt.suspend(NonRetryableError(problem))

    def _taking_messages(self) -> Operation[list[Any]]:
        turn = self._require_turn()
        self._require_chats("ctx.new_messages")
        branch = self._attempt.branch()
        if branch.is_in_race:
            raise NonRetryableError("the loser of a race would drop what ctx.new_messages takes; call it outside")
        new = yield from operations.take_messages(OfferedMessages("(new messages)"))
        # A replay skips a checkpoint's function, and would then find the unread ones again.
        unread = [] if branch.level.call else turn.take_unread()
        return [restore_files(each["message"]) for each in unread + new]

    def _upload_or_target(self, upload: str | None) -> str:
        if upload:
            return upload
        if not (self.target or "").startswith("upload:"):
            raise NonRetryableError("the task's target is not an upload; pass the upload:ID from its parameters")
        return str(self.target)

    def _begin(
        self, name: str | Checkpoint, function: Callable[..., object], args: tuple[object, ...], kwargs: dict[str, Any]
    ) -> Call:
        options = name if isinstance(name, Checkpoint) else Checkpoint(name)
        is_framework = isinstance(options, FrameworkCheckpoint)
        recorded_as = options.recorded_as if isinstance(options, FrameworkCheckpoint) else AS_CALLED
        branch = self._attempt.branch()
        call = Call(options, branch, function, args, kwargs, _caller(2), is_framework, recorded_as=recorded_as)
        self._steps.begin(call)
        return call

    def _begin_now(self) -> Call:
        branch = self._attempt.branch()
        call = Call(Checkpoint("now"), branch, time.time, (), {}, _caller(2), has_key=False, recorded_as=_CLOCK)
        self._steps.begin(call)
        return call

    def _reserve(self, call: Call) -> None:
        self._steps.store.reserve(call)


def current() -> Context:
    """The running agent's context, also in its asyncio tasks and executor jobs. Raises `RuntimeError` elsewhere."""
    branch = current_branch()
    if branch is None:
        raise RuntimeError("amas.current() was called outside of an agent")
    if branch.is_shared:
        raise RuntimeError("amas.current() was called in a plain thread, which may serve any task; pass it the context")
    attempt = attempt_of(branch)
    if not isinstance(context := attempt.context, Context):
        raise Interrupted(attempt.lease.end_reason)
    return context


def _files_of_agent() -> LeaseFiles:
    branch = current_branch()
    if branch is None or branch.is_shared:
        raise Error(
            "this amas.File has no connection outside of an agent, or in a plain thread; "
            "call client.download(file) or ctx.download(file)"
        )
    return LeaseFiles(attempt_of(branch).lease)


File._store_of_agent = _files_of_agent


def _as_time(epoch_seconds: object) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(cast(float, epoch_seconds), datetime.timezone.utc)


def _has_own_key(branch: Branch | None) -> bool:
    """False where the code may be working for any of the running checkpoints."""
    if branch is None or branch.is_shared:
        return False
    return branch is branch.level.root or (branch.level.call is not None and branch.level.is_open)


def _caller(depth: int) -> tuple[str, int]:
    """The file and line that called into the package, `depth` calls above the caller of this function."""
    frame = sys._getframe(depth + 1)
    return frame.f_code.co_filename, frame.f_lineno
