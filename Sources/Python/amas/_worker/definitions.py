"""Creates a worker's agents, and refuses to run one whose definition lacks an option that its code relies on."""

import functools
import json
import shlex
import uuid
from collections.abc import Callable, Mapping
from typing import Any

from .._checkpoints.directory.options import Directory
from .._transport.endpoints import Transport, log, within
from .._transport.lease import CALL_SECONDS
from .._values.encoding import encode
from ..context import Context
from ..errors import APIError, NonRetryableError
from .tool_calls import PublicTools

# A job has these. Without `child_task_types`, `ctx.spawn` fails by itself.
JOB_OPTIONS: tuple[str, ...] = ("replay_model_calls", "cancel_grace_seconds", "conversation")
OPTIONS: tuple[str, ...] = (*JOB_OPTIONS, "child_task_types", "conversation_agents")
PUBLIC_OPTIONS: tuple[str, ...] = ("public_tools", "public_approvals")
LIST_OPTIONS: tuple[str, ...] = (*PUBLIC_OPTIONS, "read_only_tools", "read_only_nodes", "once_tools")
# The cluster does not get these, so they follow the version of the code.
LOCAL_OPTIONS: tuple[str, ...] = (*LIST_OPTIONS, "gateway_only", "tool_keys", "directory")
# An older cluster rejects these fields, so they are sent only if they are switched on.
NEWER_OPTIONS: tuple[str, ...] = ("conversation", "record_days", "conversation_agents")
# A worker with a version uses its own, unless they are among the agent's `overrides`.
INSTRUCTIONS: tuple[str, ...] = ("prompt", "model")
# The options that `amas agents change` has under the same name.
COMMAND_OPTIONS: tuple[str, ...] = ("name", "description", "model", "idle_seconds", "record_days")
LONGEST_GRACE_SECONDS: int = 3_600
MOST_RECORD_DAYS: int = 365


def validate(definition: Mapping[str, Any]) -> None:
    """The cluster does not see the definition of a worker whose key may not create agents."""
    for name in "replay_model_calls", "conversation", "gateway_only":
        if not isinstance(value := definition.get(name, False), bool):
            raise TypeError(f"{name} is {value!r}; it must be True or False")
    for name, limit in ("cancel_grace_seconds", LONGEST_GRACE_SECONDS), ("record_days", MOST_RECORD_DAYS):
        number = definition.get(name, 0)
        if type(number) is not int or not 0 <= number <= limit:
            raise ValueError(f"{name} is {number!r}; it must be an integer from 0 to {limit}")
    if not isinstance(directory := definition.get("directory", False), bool | Directory):
        raise TypeError(f"directory is {directory!r}; it must be True, False or an amas.Directory")
    for option, noun in ("child_task_types", "task types"), ("conversation_agents", "agent IDs"):
        names = definition.get(option, [])
        if not isinstance(names, list | tuple) or not all(isinstance(name, str) for name in names):
            raise TypeError(f"{option} is {names!r}; it must be a list of {noun}")
    for option in LIST_OPTIONS:
        tools = definition.get(option, [])
        if not isinstance(tools, list | tuple) or not all(isinstance(name, str) for name in tools):
            noun = "node" if option == "read_only_nodes" else "tool"
            raise TypeError(f"{option} is {tools!r}; it must be a list of {noun} names")
        if tools and option in PUBLIC_OPTIONS and not definition.get("conversation"):
            raise ValueError(f"{option} needs conversation=True")
    keys = definition.get("tool_keys", {})
    if not isinstance(keys, Mapping) or not all(isinstance(names, list | tuple) for names in keys.values()):
        raise TypeError(f"tool_keys is {keys!r}; it must map the name of a tool to a list of its arguments' names")
    if both := set(definition.get("once_tools", ())) & set(definition.get("read_only_tools", ())):
        raise ValueError(f"the tool {min(both)!r} cannot be in both once_tools and read_only_tools")


def create(transport: Transport, definition: Mapping[str, Any], version: str | None = None) -> None:
    definition = {name: value for name, value in definition.items() if name not in LOCAL_OPTIONS}
    fields = {name: value for name, value in definition.items() if name not in NEWER_OPTIONS or value}
    try:
        _post(transport, fields if fields.keys().isdisjoint(INSTRUCTIONS) else {"overrides": [], **fields})
    except APIError as error:
        # A worker key may not create agents, and an existing agent is left as it is.
        if error.status not in (403, 409):
            raise
        if error.status == 409:
            _check_existing(transport, definition, version)


def _post(transport: Transport, fields: dict[str, Any]) -> None:
    headers = {"Idempotency-Key": uuid.uuid4().hex}
    try:
        transport.call("POST", "/agents", encode(fields), headers, timeout=CALL_SECONDS, retry=within(0))
    except APIError as error:
        is_unknown = any(entry["field"] == "overrides" for entry in error.problem.get("errors", []))
        if not is_unknown or fields.get("overrides") != []:
            raise
        # A node of an older release.
        _post(transport, {name: value for name, value in fields.items() if name != "overrides"})


def guarded(function: Callable[[Context], object], definition: Mapping[str, Any]) -> Callable[[Context], object]:
    """Checks each job too: a worker key cannot read definitions, and a user can change one at any time."""
    if definition.keys().isdisjoint(JOB_OPTIONS + INSTRUCTIONS):
        return with_local_options(function, definition)

    @functools.wraps(function)
    def agent(context: Context) -> object:
        if problem := _mismatch(definition, context._lease.job, JOB_OPTIONS):
            raise NonRetryableError(f"{problem}, and resume the task")
        _choose_instructions(context, definition)
        return function(context)

    return with_local_options(agent, definition)


def with_local_options(
    function: Callable[[Context], object], definition: Mapping[str, Any]
) -> Callable[[Context], object]:
    if definition.keys().isdisjoint(LOCAL_OPTIONS):
        return function
    tools = PublicTools(
        frozenset(definition.get("public_tools", ())), frozenset(definition.get("public_approvals", ()))
    )

    @functools.wraps(function)
    def agent(context: Context) -> object:
        context._public_tools = tools
        context._read_only_tools = frozenset(definition.get("read_only_tools", ()))
        context._read_only_nodes = frozenset(definition.get("read_only_nodes", ()))
        context._once_tools = frozenset(definition.get("once_tools", ()))
        context._tool_keys = definition.get("tool_keys", {})
        if context._backtest:
            context._backtest.is_gateway_only = definition.get("gateway_only", False)
        if directory := definition.get("directory"):
            context._open_directory(Directory() if directory is True else directory)
        return function(context)

    return agent


def _choose_instructions(context: Context, definition: Mapping[str, Any]) -> None:
    job = context._lease.job
    for name in INSTRUCTIONS:
        if name not in definition:
            continue
        if uses_own(name, job, context.version):
            setattr(context, name, definition[name] or ("auto" if name == "model" else ""))
        elif not context._lease.is_dry and "overrides" in job:
            _report_difference(name, definition, job, context.version)


def uses_own(name: str, actual: Mapping[str, Any], version: str | None) -> bool:
    """An older cluster has no `overrides`, and its values always apply."""
    return name in INSTRUCTIONS and bool(version) and name not in actual.get("overrides", INSTRUCTIONS)


def _report_difference(
    name: str, definition: Mapping[str, Any], actual: Mapping[str, Any], version: str | None
) -> None:
    agent_id, own = definition["agent_id"], definition[name]
    default = "auto" if name == "model" else None
    if (own or default) == (actual[name] or default) or uses_own(name, actual, version):
        return
    if name in INSTRUCTIONS and version:
        remedy = f"amas agents change {agent_id} --no-overrides"
    elif name == "prompt":
        remedy = f"amas agents change {agent_id} --prompt-file FILE"
    elif name in COMMAND_OPTIONS:
        remedy = f"amas agents change {agent_id} --{name.replace('_', '-')} {shlex.quote(str(own))}"
    else:
        remedy = f"PATCH /api/v1/agents/{agent_id} with {json.dumps({name: own})}"
    _warn_once(
        f"the stored agent {agent_id} has another {name} than this code, and it applies; to change it, use {remedy}"
    )


@functools.lru_cache(maxsize=1_024)
def _warn_once(message: str) -> None:
    log.warning("%s", message)


def _check_existing(transport: Transport, definition: Mapping[str, Any], version: str | None) -> None:
    agent_id = definition["agent_id"]
    try:
        existing = transport.call(
            "GET", f"/agents/{agent_id}?consistency=strong", timeout=CALL_SECONDS, retry=within(0)
        )
    except APIError as error:
        if error.status == 404:
            log.warning("the agent %s could not be created, and this key sees no agent of that ID", agent_id)
        return
    if (queue := existing.get("queue")) != definition["queue"]:
        has = f"the queue {queue}" if queue else "no queue"
        remedy = f"amas agents change {agent_id} --queue {definition['queue']}"
        log.warning("the agent %s has %s, so this worker gets none of its steps; run %s", agent_id, has, remedy)
    elif problem := _mismatch(definition, existing, OPTIONS):
        raise ValueError(problem)
    else:
        # The code does not rely on these, and an operator may have changed them. The default name is the ID.
        ignored = (*OPTIONS, "name") if definition["name"] == agent_id else OPTIONS
        for name in definition:
            if name in existing and name not in ignored:
                _report_difference(name, definition, existing, version)


def _mismatch(definition: Mapping[str, Any], actual: Mapping[str, Any], options: tuple[str, ...]) -> str | None:
    lacking = {
        name: definition[name]
        for name in options
        if name in definition and not _covers(actual.get(name), definition[name])
    }
    if not lacking:
        return None
    agent_id = definition["agent_id"]
    return (
        f"the worker registers the agent {agent_id} with {json.dumps(lacking)}, but its existing definition has "
        f"{json.dumps({name: actual.get(name) for name in lacking})}. Change it with PATCH /api/v1/agents/{agent_id}"
    )


def _covers(actual: Any, wanted: Any) -> bool:
    """A definition may allow more, so that old workers keep running during a deployment."""
    if isinstance(wanted, bool):
        return bool(actual) == wanted
    if isinstance(wanted, int):
        return bool((actual or 0) >= wanted)
    return set(wanted) <= set(actual or ())
