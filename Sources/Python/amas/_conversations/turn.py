"""One attempt's view of its conversation, and the change that commits with its result."""

import json
import threading
from concurrent.futures import Executor
from dataclasses import dataclass, field
from typing import Any, Protocol

from .._checkpoints.attempt import Attempt
from .._replay.history import ATTACHMENT_PREFIX, DIRECTORY_PREFIX
from .._transport.endpoints import log
from .._transport.lease import DOWNLOAD_SECONDS
from .._values.encoding import encode
from .._values.files import File, file_of, restore_files
from .._values.stored_state import WORKSPACES, agents_part
from ..errors import NonRetryableError
from . import unfinished_runs
from .history import History
from .state import SUBJECT, State
from .unknown_fields import UnknownFields
from .workspaces import Workspaces

STATE_BYTES: int = 64 << 10
CHANGE_BYTES: int = 768 << 10
CHANGE_ITEMS: int = 4_096
# The cluster returns at most this many unfinished turns.
UNFINISHED_TURNS: int = 16


@dataclass(frozen=True)
class UnfinishedTurn:
    """A turn that failed or was cancelled.

    Attributes:
        task_id: The ID of its task.
        status: `failed` or `cancelled`.
        sender: Its `ctx.sender`.
        message: Its `ctx.message`.
        checkpoints: The JSON of the values that it stored, by name.
        omitted_checkpoints: How many further values were too large or too many for the cluster to keep.
        files: The files that came with the message.
    """

    task_id: str
    status: str
    sender: str
    message: Any
    checkpoints: dict[str, Any]
    omitted_checkpoints: int
    files: list[File] = field(default_factory=list)


class FrameworkMemory(Protocol):
    """What an adapter keeps during a turn, and writes to the history at its end."""

    def write_history(self) -> None: ...


class Turn:
    def __init__(self, attempt: Attempt, executor: Executor) -> None:
        """Blocks for one call to the cluster, unless the job has the turn's start."""
        opening = attempt.lease.job["conversation"]
        subject = "the request for the conversation"
        start = opening.get("start") or attempt.lease.post("conversation", {}, subject, timeout=DOWNLOAD_SECONDS)
        stored = start["state"] or {}
        self._first_state: bytes = encode(agents_part(stored))
        self._first_member: dict[str, Any] = {WORKSPACES: stored[WORKSPACES]} if WORKSPACES in stored else {}
        self.key: str = start["key"]
        self.number: int = start["turn"]
        self.sender: str = start["sender"]
        self.message: Any = restore_files(start["message"])
        self.context: Any = start.get("context")
        self.files: list[File] = _files_of(start)
        # The `key` and the `packs` of the conversation's directory. An older cluster has none.
        self.directory: dict[str, Any] | None = start.get("directory")
        self.unfinished: list[UnfinishedTurn] = [_unfinished(turn) for turn in start["unfinished_turns"]]
        self.history: History = History(attempt, executor, start["history_length"], opening.get("history_tail", []))
        # They commit with this turn even if it starts no run.
        self.history._add_json(_recovered_runs(start["unfinished_turns"]))
        self._unknown: UnknownFields = UnknownFields(SUBJECT)
        self.state: State = State(attempt, self._unknown.load(self._first_state))
        self.workspaces: Workspaces = Workspaces(attempt, self.number, self._first_member.get(WORKSPACES, []))
        # The runs of frameworks that use the history, by their branches.
        self.runs: dict[object, FrameworkMemory] = {}
        # The steered messages that a framework's run has taken, and has put back when it ended without a result.
        self.unread: list[dict[str, Any]] = []
        self.withholds_message: bool = False
        self.memory: FrameworkMemory | None = None
        self.memory_lock: threading.Lock = threading.Lock()
        attempt.around_function = self.state._watching

    def take_unread(self) -> list[dict[str, Any]]:
        unread, self.unread = self.unread, []
        return unread

    def change(self) -> dict[str, object]:
        """The field `conversation` of the completion."""
        if self.unread:
            log.warning(
                "the turn completes with the steered messages %s, which are not in the memory because their run has "
                "ended without a result; read them with ctx.new_messages(), or raise the run's error",
                [each["task_id"] for each in self.unread],
            )
        for run in list(self.runs.values()):
            run.write_history()
        if self.memory:
            self.memory.write_history()
        if (count := len(self.history._added)) > CHANGE_ITEMS:
            raise NonRetryableError(f"the turn writes {count} items to ctx.history; the limit is {CHANGE_ITEMS}")
        if WORKSPACES in self.state:
            raise NonRetryableError(f"the key {WORKSPACES!r} of ctx.state is reserved; use another")
        state = self._unknown.dump(self.state)
        self._unknown.warn_of_dropped(SUBJECT)
        _check_size(state, STATE_BYTES, SUBJECT, "Keep what grows in ctx.history.")
        member = self.workspaces.member(STATE_BYTES - len(state))
        has_new_state = state != self._first_state or member != self._first_member
        if member:
            state = encode(json.loads(state) | member)
        change = self.history._change(CHANGE_BYTES - (len(b',"state":' + state) if has_new_state else 0))
        if has_new_state:
            change["state"] = json.loads(state)
        remedy = "Write fewer items, or store large data elsewhere and keep a reference."
        _check_size(encode(change), CHANGE_BYTES, "the turn's change to ctx.state and ctx.history", remedy)
        return change


def _unfinished(turn: dict[str, Any]) -> UnfinishedTurn:
    entries = (entry for entry in turn["checkpoints"] if not _is_internal(entry["name"]))
    checkpoints = {entry["name"]: restore_files(entry["value"]) for entry in entries}
    message = restore_files(turn["message"])
    omitted = turn["omitted_checkpoints"]
    return UnfinishedTurn(
        turn["task_id"], turn["status"], turn["sender"], message, checkpoints, omitted, _files_of(turn)
    )


def _is_internal(name: str) -> bool:
    return name.startswith(ATTACHMENT_PREFIX) or f"/{DIRECTORY_PREFIX}" in name


def _files_of(turn: dict[str, Any]) -> list[File]:
    return [file_of(reference) for reference in turn.get("files") or ()]


def _recovered_runs(turns: list[dict[str, Any]]) -> list[dict[str, Any]]:
    prefix = f"{ATTACHMENT_PREFIX}{unfinished_runs.TOPIC} "
    items: list[dict[str, Any]] = []
    may_lack_turns = len(turns) >= UNFINISHED_TURNS
    for turn in turns:
        notes = [entry["value"] for entry in turn["checkpoints"] if entry["name"].startswith(prefix)]
        is_partial = may_lack_turns or turn["omitted_checkpoints"] > 0
        items += unfinished_runs.items_of(turn["task_id"], notes, turn["status"] == "failed", is_partial)
        # The oldest run is the one that mentions the turns before it.
        may_lack_turns = may_lack_turns and not notes
    if len(turns) >= UNFINISHED_TURNS or any(turn["omitted_checkpoints"] for turn in turns):
        log.warning("ctx.unfinished_turns has reached a limit, so it may lack checkpoints of earlier turns")
    return unfinished_runs.within_limit(items)


def _check_size(encoded: bytes, limit: int, subject: str, remedy: str) -> None:
    if len(encoded) > limit:
        raise NonRetryableError(
            f"{subject} is too large: {len(encoded)} bytes of JSON; the limit is {limit >> 10} KiB. {remedy}"
        )
