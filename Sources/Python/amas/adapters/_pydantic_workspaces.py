"""Connects PydanticAI's workspaces to `ctx.directory`, and checks those that are elsewhere on the worker's disk."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

from collections.abc import Awaitable, Callable
from typing import Any

from pydantic_ai import RunContext
from pydantic_ai.capabilities import AbstractCapability, LocalWorkspace
from pydantic_ai.durable_exec import CapabilityOperationId, ToolsetCallToolId

from ..checkpoint import AS_CALLED, RecordedAs
from ..context import current
from ._backtests import INTERNAL
from ._outside_files import OutsideFiles, watch_own_checkpoints

REMEDY: str = "use amas.adapters.pydantic_ai.DirectoryWorkspace() in place of LocalWorkspace"
WORKSPACE_CALL: CapabilityOperationId = CapabilityOperationId("workspace", operation="call")
Body = Callable[[], Awaitable[object]]


class DirectoryWorkspace(AbstractCapability[Any]):
    """A `LocalWorkspace` in the `ctx.directory` of whichever task runs the agent.

    Args:
        options: The keyword arguments of `LocalWorkspace`, such as `env` or `read_only`.
    """

    def __init__(self, **options: Any) -> None:
        # A misspelt option fails here, and not in the first task.
        LocalWorkspace(".", **options)
        self._options: dict[str, Any] = options

    def get_workspace(self, ctx: RunContext[Any], *, ref: Any) -> Any:
        return LocalWorkspace(current().directory, **self._options).get_workspace(ctx, ref=ref)


def recorded_operation(operation: object, cache_key: tuple[Any, ...]) -> RecordedAs:
    """A run first stores the path of its workspace. A backtest must find that of its scratch copy instead."""
    if operation != WORKSPACE_CALL or not current()._attempt.directory:
        return AS_CALLED
    call, ref, _ = cache_key
    if call.method == "ensure" and ref and ref.provider == "local":
        return INTERNAL._replace(arguments=(), always_runs=True)
    return AS_CALLED


def in_workspace(body: Body, operation: object, cache_key: tuple[Any, ...]) -> Body:
    """Encloses the function of a checkpoint that may use a local workspace."""
    ref = None
    if operation == WORKSPACE_CALL:
        _, ref, _ = cache_key
    elif isinstance(operation, ToolsetCallToolId | CapabilityOperationId):
        ctx = next((part for part in cache_key if isinstance(part, RunContext)), None)
        ref = ctx.workspace.ref if ctx and ctx.workspace.attached else None
    if not ref or ref.provider != "local":
        return body
    watch_own_checkpoints(REMEDY)

    async def checked() -> object:
        async with OutsideFiles(ref.id, REMEDY).using_async():
            return await body()

    return checked
