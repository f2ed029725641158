"""One process of a program, from its start or resume to its exit. The thread of a checkpoint handles its events."""

import contextlib
import json
import logging
import os
import queue
import shutil
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from ..._replay import cancellation
from ..._transport.endpoints import within
from ..._worker.proxy import HOST, loopback_url
from ...context import Context
from ...errors import Error, NonRetryableError
from .key import protect_key
from .process import Exit, Line, Process
from .program import PROMPT, Command, CommandEnded, Launch, Program, Purpose, Reply
from .relay import BudgetSpent, HeldRequest, ModelEvent, Order, Relay, Response, Text
from .session import Session

POLL_SECONDS: float = 0.1
TRANSCRIPT_POLL_SECONDS: float = 0.01
TRANSCRIPT_SECONDS: float = 30
# How long a snapshot waits for commands that outlast their tool calls. One may be a server, which never ends.
COMMAND_SECONDS: float = 120
# Any other variable of the worker may be a credential.
INHERITED_VARIABLES: tuple[str, ...] = ("LANG", "LC_ALL", "LOGNAME", "PATH", "SHELL", "TMPDIR", "TZ", "USER")
LOGGER: str = "amas.command"


class BrokenResponse(Error):
    """A model's stream has ended before its last event."""


@dataclass(frozen=True)
class Options:
    name: str
    model: str
    executable: str | os.PathLike[str]
    arguments: Sequence[str]
    environment: Mapping[str, str]


class Driver:
    def __init__(self, ctx: Context, program: Program, options: Options, home: Path, prompt: str) -> None:
        self.session: Session = Session(program, home)
        # The commands that the program has reported since the caller last cleared the list.
        self.commands: list[str] = []
        # Set once the program has exited without an error.
        self.result: str | None = None
        self._ctx: Context = ctx
        self._program: Program = program
        self._events: queue.SimpleQueue[ModelEvent | Line | Exit] = queue.SimpleQueue()
        self._request: HeldRequest | None = None
        self._response: bytes | None = None
        # The tool results in the last request. None before the first one.
        self._sent: set[str] | None = None
        self._running_commands: set[str] = set()
        self._reply: str = ""
        self._failure: str = ""
        if not (executable := shutil.which(options.executable)):
            raise NonRetryableError(
                f"{program.title} is not installed: {os.fspath(options.executable)!r} is not an executable file or a "
                "program in PATH. Install it on the worker, or pass executable=."
            )
        if self.session.id and not self.session.transcript():
            raise self._lost_session("its transcript is missing")
        # The key of `amas.testing` is no secret.
        if not ctx._lease.transport.checks_directories:
            protect_key(ctx._lease.transport.token)
        with contextlib.ExitStack() as cleanup:
            relay = Relay(program, loopback_url(), ctx.api_key, self._events.put)
            cleanup.callback(relay.close)
            launch = Launch(options.model, self.session.id, options.arguments, home, relay.url, relay.key)
            arguments, variables = program.prepare(launch)
            environment = _environment(home, variables | dict(options.environment))
            command = [os.path.abspath(executable), *arguments]
            cleanup.callback(Process(command, environment, ctx.directory, prompt, self._events.put).stop)
            self._cleanup: contextlib.ExitStack = cleanup.pop_all()

    def stop(self) -> None:
        self._cleanup.close()

    def advance(self) -> None:
        """Returns when the program has exited, or waits for a model's response and could be resumed from the disk."""
        while not self._request and self.result is None:
            self._handle_event()
        is_early = within(COMMAND_SECONDS)
        while self._running_commands and self.result is None and is_early():
            self._handle_event()
        self._running_commands.clear()

    def call_model(self) -> bytes:
        """Forwards the waiting request, and those that repeat it after an error. It emits the response's text."""
        forwarded = None
        self._response = None
        while self._response is None:
            request = self._waiting_turn()
            if request is not forwarded:
                request.orders.put(Order.FORWARD)
                forwarded = request
            self._handle_event()
        return self._response

    def respond(self, response: bytes) -> None:
        self._waiting_turn().orders.put(response)
        self._request = None

    def _waiting_turn(self) -> HeldRequest:
        self.advance()
        while self._request and self._request.purpose is Purpose.COMPACTION:
            self._release(self._request)
            self._request = None
            self.advance()
        if not self._request:
            raise Error(f"{self._program.title} has exited before it got the model's response: {self.result}")
        return self._request

    def _handle_event(self) -> None:
        self._check()
        try:
            event = self._events.get(timeout=POLL_SECONDS)
        except queue.Empty:
            return
        match event:
            case HeldRequest():
                self._accept(event)
            case Text():
                if event.request is self._request:
                    self._ctx.emit(event.text)
            case Response():
                if event.request is self._request:
                    if event.body is None:
                        raise BrokenResponse(f"the model's response to {self._program.title} has broken off")
                    self._response = event.body
            case BudgetSpent():
                raise Error(f"a model call of {self._program.title} was refused: {event.message}")
            case Line():
                self._read(event)
            case Exit():
                self._finish(event)

    def _check(self) -> None:
        self._ctx._attempt.check()
        if self._ctx._lease.is_cancelling:
            cancellation.interrupt_checkpoint(self._ctx._attempt.branch())

    def _accept(self, request: HeldRequest) -> None:
        results = set(self._program.results_in(json.loads(request.body)))
        if request.purpose is Purpose.COMPACTION and not self._follows_tools(request, results):
            self._release(request)
            return
        if self._sent is None:
            if self.session.id not in (None, request.session):
                raise self._lost_session(f"the program has started the session {request.session} instead")
            if not self.session.results <= results:
                raise self._lost_session("the program has resumed without its last tool results")
            self.session.update(request.session, self.session.results)
            self._await_transcript({PROMPT})
        elif added := results - self._sent:
            self.session.update(request.session, added)
            self._await_transcript(added)
        self._sent = results
        if self._request:
            self._release(self._request)
        self._request = request

    def _follows_tools(self, request: HeldRequest, results: set[str]) -> bool:
        """Such a compaction gets a snapshot before it, so that a crash during it repeats no command."""
        is_own = request.session == self.session.id
        return is_own and not self._request and self._sent is not None and not results <= self._sent

    def _release(self, request: HeldRequest) -> None:
        """Forwards a compaction, or drops a turn's request that the program has repeated."""
        if request.purpose is not Purpose.COMPACTION:
            request.orders.put(Order.DROP)
            return
        if request.session == self.session.id:
            self.session.update(request.session, ())
        request.orders.put(Order.FORWARD)

    def _await_transcript(self, marks: set[str]) -> None:
        """A program may send a request before it has written what the request contains."""
        is_early = within(TRANSCRIPT_SECONDS)
        while not self.session.has_saved(marks):
            self._check()
            if not is_early():
                raise Error(
                    f"{self._program.title} has not saved its session within {TRANSCRIPT_SECONDS:.0f} s, so it could "
                    "not be resumed. Use a tested version, and no option that turns off its session files."
                )
            time.sleep(TRANSCRIPT_POLL_SECONDS)

    def _read(self, line: Line) -> None:
        for output in self._program.outputs_in(line.value):
            if isinstance(output, Command):
                self._note_command(output)
            elif isinstance(output, CommandEnded):
                self._running_commands.discard(output.id)
            elif isinstance(output, Reply):
                self._reply = output.text
            else:
                self._failure = output.text

    def _note_command(self, command: Command) -> None:
        self.commands.append(command.text)
        if command.id:
            self._running_commands.add(command.id)
        # A checkpoint lists a command only when it has finished. The log line does not depend on the logging level.
        record = logging.LogRecord(LOGGER, logging.INFO, "", 0, command.text, None, None)
        call = self._ctx._attempt.branch().level.call
        self._ctx._attempt.lines.add(record, call.name if call else None)

    def _finish(self, ending: Exit) -> None:
        if ending.code or self._failure:
            raise Error(f"{self._program.title} has exited with code {ending.code}: {self._failure or ending.errors}")
        if self._sent is None:
            raise NonRetryableError(
                f"{self._program.title} has exited without a model request that is known as a turn of its session; "
                f"use a tested version. Its output was: {self._reply or ending.errors}"
            )
        self._request = None
        self.result = self._reply

    def _lost_session(self, reason: str) -> NonRetryableError:
        return NonRetryableError(
            f"the session {self.session.id} of {self._program.title} cannot be continued: {reason}. "
            "Resume the task from an earlier checkpoint, or pass another name= to start a new session."
        )


def _environment(home: Path, variables: dict[str, str]) -> dict[str, str]:
    inherited = {name: os.environ[name] for name in INHERITED_VARIABLES if name in os.environ}
    direct = ",".join(filter(None, [variables.get("no_proxy") or variables.get("NO_PROXY"), HOST]))
    return inherited | variables | {"HOME": str(home), "no_proxy": direct, "NO_PROXY": direct}
