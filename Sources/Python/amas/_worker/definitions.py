"""Creates a worker's agents, and refuses to run one whose definition lacks an option that its code relies on."""

import functools
import json
import uuid
from collections.abc import Callable, Mapping
from typing import Any

from .._transport.endpoints import Transport, log, within
from .._transport.lease import CALL_SECONDS
from .._values.encoding import encode
from ..context import Context
from ..errors import APIError, NonRetryableError
from .tool_calls import PublicTools

# A job has these. Without `child_task_types`, `ctx.spawn` fails by itself.
JOB_OPTIONS: tuple[str, ...] = ("replay_model_calls", "cancel_grace_seconds", "conversation")
OPTIONS: tuple[str, ...] = (*JOB_OPTIONS, "child_task_types")
PUBLIC_OPTIONS: tuple[str, ...] = ("public_tools", "public_approvals")
LIST_OPTIONS: tuple[str, ...] = (*PUBLIC_OPTIONS, "read_only_tools", "read_only_nodes", "once_tools")
# The cluster does not get these, so they follow the version of the code.
LOCAL_OPTIONS: tuple[str, ...] = (*LIST_OPTIONS, "gateway_only")
# An older cluster rejects these fields, so they are sent only if they are switched on.
NEWER_OPTIONS: tuple[str, ...] = ("conversation", "record_days")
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
    types = definition.get("child_task_types", [])
    if not isinstance(types, list | tuple) or not all(isinstance(name, str) for name in types):
        raise TypeError(f"child_task_types is {types!r}; it must be a list of task types")
    for option in LIST_OPTIONS:
        tools = definition.get(option, [])
        if not isinstance(tools, list | tuple) or not all(isinstance(name, str) for name in tools):
            noun = "node" if option == "read_only_nodes" else "tool"
            raise TypeError(f"{option} is {tools!r}; it must be a list of {noun} names")
        if tools and option in PUBLIC_OPTIONS and not definition.get("conversation"):
            raise ValueError(f"{option} needs conversation=True")
    if both := set(definition.get("once_tools", ())) & set(definition.get("read_only_tools", ())):
        raise ValueError(f"the tool {min(both)!r} cannot be in both once_tools and read_only_tools")


def create(transport: Transport, definition: Mapping[str, Any]) -> None:
    headers = {"Idempotency-Key": uuid.uuid4().hex}
    definition = {name: value for name, value in definition.items() if name not in LOCAL_OPTIONS}
    body = encode({name: value for name, value in definition.items() if name not in NEWER_OPTIONS or value})
    try:
        transport.call("POST", "/agents", body, headers, timeout=CALL_SECONDS, retry=within(0))
    except APIError as error:
        # A worker key may not create agents, and an existing agent is left as it is.
        if error.status not in (403, 409):
            raise
        if error.status == 409:
            _check_existing(transport, definition)


def guarded(function: Callable[[Context], object], definition: Mapping[str, Any]) -> Callable[[Context], object]:
    """Checks each job too: a worker key cannot read definitions, and a user can change one at any time."""
    if definition.keys().isdisjoint(JOB_OPTIONS):
        return with_local_options(function, definition)

    @functools.wraps(function)
    def agent(context: Context) -> object:
        if problem := _mismatch(definition, context._lease.job, JOB_OPTIONS):
            raise NonRetryableError(f"{problem}, and resume the task")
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
        if context._backtest:
            context._backtest.is_gateway_only = definition.get("gateway_only", False)
        return function(context)

    return agent


def _check_existing(transport: Transport, definition: Mapping[str, Any]) -> None:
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
    elif problem := _mismatch(definition, existing, ("record_days",)):
        # The agent's code does not rely on it, and an operator may have shortened the retention.
        log.warning("%s", problem)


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
