"""Runs Codex in `ctx.directory`. The manual is docs/coding-agents.md in the repository."""

import os
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..context import Context
from ._coding import run as _coding
from ._coding.driver import Options
from ._coding.process import json_object
from ._coding.program import (
    LONGEST_RESPONSE_MILLISECONDS,
    PROMPT,
    Command,
    CommandEnded,
    Failure,
    Launch,
    Output,
    Purpose,
    Reply,
)

__all__ = ["run"]

_KEY_VARIABLE: str = "CODEX_GATEWAY_KEY"
_SETTINGS: tuple[str, ...] = (
    "analytics.enabled=false",
    "check_for_update_on_startup=false",
    "feedback.enabled=false",
    'otel.metrics_exporter="none"',
    # These contact the vendor.
    "features.apps=false",
    "features.plugins=false",
    # Sub-agents would run during a model request, which is when the snapshot is taken.
    "agents.enabled=false",
    # Goals are kept in a database, and a shell's snapshot has the environment.
    "features.goals=false",
    "features.shell_snapshot=false",
    'model_provider="amas"',
    'model_providers.amas.name="AMAS"',
    'model_providers.amas.wire_api="responses"',
    f'model_providers.amas.env_key="{_KEY_VARIABLE}"',
    f"model_providers.amas.stream_idle_timeout_ms={LONGEST_RESPONSE_MILLISECONDS}",
)
_PURPOSES: dict[str, Purpose] = {"turn": Purpose.TURN, "compaction": Purpose.COMPACTION}


def run(
    ctx: Context,
    prompt: str,
    *,
    model: str | None = None,
    name: str = "codex",
    executable: str | os.PathLike[str] = "codex",
    arguments: Sequence[str] = (),
    environment: Mapping[str, str] | None = None,
) -> str:
    """Runs Codex until it has finished with the prompt, and returns its last message. It may run any command.

    Args:
        ctx: The context of an agent with `directory=True`.
        prompt: The next message of the session.
        model: The default is `ctx.model`.
        name: Names the session and the checkpoints. A later run with this name continues the session, also in a
            later turn of a conversation.
        executable: A path, or a program in `PATH`.
        arguments: Further options of `codex exec`.
        environment: Further variables. The program gets almost none of the worker's.
    """
    options = Options(name, model or ctx.model, executable, arguments, environment or {})
    return _coding.run(ctx, _Codex(), prompt, options)


class _Codex:
    title: str = "Codex"
    # The databases are open during a snapshot. Codex rebuilds what it needs of them from the transcript.
    unstored: Sequence[str] = tuple(
        f".codex/{name}" for name in ("*.sqlite*", ".tmp", "log", "skills/.system", "thread-writer-locks", "tmp")
    )

    def prepare(self, launch: Launch) -> tuple[list[str], dict[str, str]]:
        settings = [*_SETTINGS, f'model_providers.amas.base_url="{launch.url}/v1"']
        arguments = [
            *("exec", "--json", "--skip-git-repo-check", "--sandbox", "danger-full-access", "--model", launch.model),
            *(part for setting in settings for part in ("--config", setting)),
            *launch.arguments,
            *(("resume", launch.session) if launch.session else ()),
            "-",
        ]
        return arguments, {_KEY_VARIABLE: launch.key}

    def classify(self, path: str, headers: Mapping[str, str]) -> tuple[Purpose, str]:
        metadata = json_object(headers.get("x-codex-turn-metadata", "").encode())
        return _PURPOSES.get(metadata.get("request_kind", ""), Purpose.OTHER), metadata.get("thread_id", "")

    def results_in(self, request: Any) -> list[str]:
        return [item["call_id"] for item in request["input"] if _is_result(item)]

    def text_in(self, event: Any) -> str:
        return str(event["delta"]) if event.get("type") == "response.output_text.delta" else ""

    def ends_response(self, event: Any) -> bool:
        return event.get("type") in ("response.completed", "response.incomplete")

    def transcript(self, home: Path, session: str) -> Path | None:
        return next(home.glob(f".codex/sessions/*/*/*/rollout-*-{session}.jsonl"), None)

    def saved_in(self, entry: Any) -> list[str]:
        payload = entry.get("payload", {})
        if entry.get("type") == "response_item" and _is_result(payload):
            return [payload["call_id"]]
        is_prompt = entry.get("type") == "event_msg" and payload.get("item", {}).get("type") == "UserMessage"
        return [PROMPT] if is_prompt else []

    def outputs_in(self, line: Any) -> Iterator[Output]:
        item = line.get("item", {})
        match line.get("type"), item.get("type"):
            case "item.started", "command_execution":
                yield Command(item["command"], item["id"])
            case "item.completed", "command_execution":
                yield CommandEnded(item["id"])
            case "item.started", "mcp_tool_call":
                yield Command(f"{item['server']}: {item['tool']}")
            case "item.completed", "file_change":
                yield Command("apply_patch: " + ", ".join(change["path"] for change in item["changes"]))
            case "item.completed", "agent_message":
                yield Reply(item["text"])
            case "turn.failed", _:
                yield Failure(line["error"]["message"])


def _is_result(item: Any) -> bool:
    return bool(item.get("type", "").endswith("_output") and item.get("call_id"))
