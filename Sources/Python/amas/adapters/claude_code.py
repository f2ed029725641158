"""Runs Claude Code in `ctx.directory`. The manual is docs/coding-agents.md in the repository."""

import json
import os
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..context import Context
from ._coding import run as _coding
from ._coding.driver import Options
from ._coding.program import LONGEST_RESPONSE_MILLISECONDS, PROMPT, Command, Failure, Launch, Output, Purpose, Reply

__all__ = ["run"]

_SWITCHES: tuple[str, ...] = (
    "CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC",
    "DISABLE_AUTOUPDATER",
    "DISABLE_ERROR_REPORTING",
    "DISABLE_TELEMETRY",
    # Nothing may run during a model request, which is when the snapshot is taken.
    "CLAUDE_CODE_DISABLE_BACKGROUND_TASKS",
    "CLAUDE_CODE_DISABLE_CRON",
    "CLAUDE_CODE_DISABLE_WORKFLOWS",
    # A stored response is a stream.
    "CLAUDE_CODE_DISABLE_NONSTREAMING_FALLBACK",
    # Each request then states its purpose.
    "CLAUDE_CODE_GATEWAY_HINT_HEADERS",
)
_TIMEOUTS: tuple[str, ...] = ("API_TIMEOUT_MS", "CLAUDE_STREAM_IDLE_TIMEOUT_MS")
_PURPOSES: dict[str, Purpose] = {"main": Purpose.TURN, "compaction": Purpose.COMPACTION}


def run(
    ctx: Context,
    prompt: str,
    *,
    model: str | None = None,
    name: str = "claude_code",
    executable: str | os.PathLike[str] = "claude",
    arguments: Sequence[str] = (),
    environment: Mapping[str, str] | None = None,
) -> str:
    """Runs Claude Code until it has finished with the prompt, and returns its last message. It may run any command.

    Args:
        ctx: The context of an agent with `directory=True`.
        prompt: The next message of the session.
        model: The default is `ctx.model`.
        name: Names the session and the checkpoints. A later run with this name continues the session, also in a
            later turn of a conversation.
        executable: A path, or a program in `PATH`.
        arguments: Further command-line options.
        environment: Further variables. The program gets almost none of the worker's.
    """
    options = Options(name, model or ctx.model, executable, arguments, environment or {})
    return _coding.run(ctx, _ClaudeCode(), prompt, options)


class _ClaudeCode:
    title: str = "Claude Code"
    # `sessions` registers the running processes.
    unstored: Sequence[str] = (".claude/backups", ".claude/debug", ".claude/sessions", ".claude/shell-snapshots")

    def prepare(self, launch: Launch) -> tuple[list[str], dict[str, str]]:
        fixed = dict.fromkeys(_SWITCHES, "1") | {"ANTHROPIC_BASE_URL": launch.url}
        fixed |= dict.fromkeys(_TIMEOUTS, str(LONGEST_RESPONSE_MILLISECONDS))
        arguments = [
            *("--print", "--verbose", "--output-format", "stream-json", "--model", launch.model),
            *("--permission-mode", "acceptEdits", "--allowedTools", "Bash,Edit,NotebookEdit,Read,Skill,Write"),
            *("--disallowedTools", "Monitor,ScheduleWakeup"),
            # A repository's settings would take precedence over the environment, but not over these.
            *("--settings", json.dumps({"env": fixed})),
            # Each process has another key.
            *(("--resume", launch.session, "--allow-account-switch") if launch.session else ()),
            *launch.arguments,
        ]
        models = {f"ANTHROPIC_DEFAULT_{family}_MODEL": launch.model for family in ("HAIKU", "OPUS", "SONNET")}
        return arguments, fixed | models | {"ANTHROPIC_AUTH_TOKEN": launch.key}

    def classify(self, path: str, headers: Mapping[str, str]) -> tuple[Purpose, str]:
        is_main_agent = path == "/v1/messages" and "x-claude-code-agent-id" not in headers
        kind = headers.get("x-claude-code-request-class", "") if is_main_agent else ""
        return _PURPOSES.get(kind, Purpose.OTHER), headers.get("x-claude-code-session-id", "")

    def results_in(self, request: Any) -> list[str]:
        return [block["tool_use_id"] for message in request["messages"] for block in _blocks(message, "tool_result")]

    def text_in(self, event: Any) -> str:
        return str(event["delta"].get("text", "")) if event.get("type") == "content_block_delta" else ""

    def ends_response(self, event: Any) -> bool:
        return bool(event.get("type") == "message_stop")

    def transcript(self, home: Path, session: str) -> Path | None:
        return next(home.glob(f".claude/projects/*/{session}.jsonl"), None)

    def saved_in(self, entry: Any) -> list[str]:
        if entry.get("type") != "user" or entry.get("isMeta"):
            return []
        return [block["tool_use_id"] for block in _blocks(entry["message"], "tool_result")] or [PROMPT]

    def outputs_in(self, line: Any) -> Iterator[Output]:
        if line.get("type") == "assistant":
            for call in _blocks(line["message"], "tool_use"):
                subject = call["input"].get("command") or call["input"].get("file_path")
                yield Command(f"{call['name']}: {subject or json.dumps(call['input'], ensure_ascii=False)}")
        elif line.get("type") == "result" and line.get("is_error"):
            yield Failure(line.get("result") or "; ".join(line.get("errors", ())) or line["subtype"])
        elif line.get("type") == "result":
            yield Reply(line.get("result", ""))


def _blocks(message: Any, kind: str) -> list[Any]:
    content = message["content"]
    return [] if isinstance(content, str) else [block for block in content if block["type"] == kind]
