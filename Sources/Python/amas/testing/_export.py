"""Turns the output of `amas task export` into a task in memory."""

import itertools
import json
import os
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from .._worker.definitions import INSTRUCTIONS, uses_own
from ._cluster import MemoryCluster
from ._conversation import MemoryConversation
from ._task import Json, Mail, MemoryTask

FORMAT: str = "amas-task-export 1"
Export = str | os.PathLike[str] | Mapping[str, Any]
# The other fields of a job depend on the claim.
_TASK_FIELDS: tuple[str, ...] = (
    "parent_id",
    "step",
    "task_type",
    "idempotency_key",
    "title",
    "description",
    "target",
    "inputs",
    "budget_left_usd",
    "created_by",
    "prompt",
    "model",
    "replay_model_calls",
    "cancel_grace_seconds",
    "deadline",
)


def read_step(export: Export, step_id: str | None) -> Json:
    source = "the document" if isinstance(export, Mapping) else os.fspath(export)
    try:
        # Given bytes, the parser also accepts a byte order mark and UTF-16, which Windows shells write.
        document = json.loads(json.dumps(dict(export)) if isinstance(export, Mapping) else Path(export).read_bytes())
    except ValueError as error:
        raise ValueError(f"{source} is not valid JSON ({error}); create it with amas task export") from None
    if not isinstance(document, dict) or document.get("format") != FORMAT:
        raise ValueError(f"{source} does not have the format {FORMAT!r}; create it with amas task export")
    steps: dict[str, Json] = {step["job"]["step"]: step for step in document["steps"]}
    if step_id is None and len(steps) == 1:
        return next(iter(steps.values()))
    if step_id is None or step_id not in steps:
        raise ValueError(f"{source} has the steps {sorted(steps)}; pass one of them as step")
    return steps[step_id]


def restore(cluster: MemoryCluster, step: Json, contents: Iterable[bytes] = ()) -> MemoryTask:
    """Queues a dry replay of the step. `contents` are those of its files."""
    job = step["job"]
    task = MemoryTask(
        job["agent"], {"parameters": job["parameters"], "files": job.get("files") or []}, {}, id=job["task_id"]
    )
    task.exported_job = {name: job[name] for name in _TASK_FIELDS}
    task.customer = job.get("customer")
    for name in INSTRUCTIONS:
        # The task's worker has used the value of its own code.
        if uses_own(name, job, job.get("version")) and name in cluster.definitions[job["agent"]]:
            del task.exported_job[name]
    task.claims = job["attempt"] - 1
    task.checkpoints = {entry["name"]: entry for entry in step["checkpoints"]}
    task.approvals = step["approvals"]
    task.rejections = step["rejections"]
    task.open_approval = step["open_approval"]
    task.mailbox = [Mail({"kind": "message", **message}) for message in step["messages"]]
    task.model_responses = step["model_responses"]
    task.is_dry = True
    stored = [*step["checkpoints"], *task.approvals.values(), *task.rejections.values(), *task.model_responses]
    with cluster.changed:
        last = max([next(cluster.sequence), *(each.get("sequence", 0) for each in stored)])
        cluster.sequence = itertools.count(last + 1)
        if job.get("cancelling"):
            task.grace_deadline = cluster.now + job["cancel_grace_seconds"]
        if turn := step.get("conversation"):
            _restore_conversation(cluster, task, turn)
        cluster.files.restore(cluster.owner_of(task), step, contents)
        cluster.tasks.append(task)
        cluster.move(task, "queued")
    return task


def _restore_conversation(cluster: MemoryCluster, task: MemoryTask, turn: Json) -> None:
    start = turn["start"]
    task.turn = {"key": start["key"], "turn": start["turn"], "public": turn["public"]}
    conversation = MemoryConversation(start["key"], start["state"], turn["history"], customer=task.customer)
    conversation.directory = (start.get("directory") or {}).get("packs", [])
    conversation.turns[task] = {name: start[name] for name in ("sender", "message", "unfinished_turns")}
    conversation.turns[task]["files"] = start.get("files") or []
    conversation.turns[task]["context"] = start.get("context")
    cluster.conversations[task.agent, start["key"]] = conversation
    cluster.conversation_of[task] = conversation
