"""The threads of LangGraph's `InMemorySaver`, which every replay writes again."""

# mypy: disable-error-code="import-not-found, misc, no-any-return"

import functools
import weakref
from collections.abc import Callable
from typing import Any

from langgraph.checkpoint.memory import InMemorySaver
from langgraph.pregel import Pregel

from .._conversations.state import check_writable
from .._replay.current import Inside, current_branch
from .._transport.lease import Lease
from ..context import Context, current
from ._langgraph_memory import ConversationBacked, TurnSaver, turn_saver
from ._langgraph_notes import GraphNotes
from ._runs import digest, is_dry_replay, refuse, wrap

CONVERSATION_THREAD: str = "a thread of a ConversationSaver"
# The async methods call these.
METHODS: tuple[str, ...] = ("get_tuple", "get_transcript", "get_delta_channel_history", "list", "put", "put_writes")
# For each thread of a saver: the task, the step and the lease that have written it.
_owners: "weakref.WeakKeyDictionary[Any, dict[str, tuple[str, ...]]]" = weakref.WeakKeyDictionary()
# For each dry replay: the savers that take the place of the agent's.
_substitutes: "weakref.WeakKeyDictionary[Context, dict[Any, Any]]" = weakref.WeakKeyDictionary()


def watch_savers() -> None:
    for name in filter(functools.partial(hasattr, InMemorySaver), METHODS):
        wrap(InMemorySaver, name, _redirect)
    wrap(InMemorySaver, "delete_thread", _delete_thread)
    wrap(Pregel, "bulk_update_state", _update_state, "config")
    wrap(Pregel, "abulk_update_state", _update_state, "config")
    wrap(Pregel, "get_state", _use_state, "config")
    wrap(Pregel, "aget_state", _use_state, "config")


def begin_conversation_run(loop: Any) -> GraphNotes | None:
    if not loop.is_nested:
        check_writable(current()._attempt, CONVERSATION_THREAD)
        return turn_saver(loop.checkpointer).begin_run(str(loop.config["configurable"]["thread_id"]), loop)
    if not any(":" in part for part in loop.checkpoint_ns):
        # Without a task's ID in its namespace, a subgraph continues its earlier runs, which a replay skips.
        refuse("a subgraph with checkpointer=True is not durable; keep its memory in the state of the parent graph")
    return None


def _update_state(original: Callable[..., Any], graph: Any, config: Any, *args: object, **kwargs: object) -> Any:
    if isinstance(graph.checkpointer, ConversationBacked):
        check_writable(current()._attempt, CONVERSATION_THREAD)
    return _use_state(original, graph, config, *args, **kwargs)


def _use_state(original: Callable[..., Any], graph: Any, config: Any, *args: object, **kwargs: object) -> Any:
    if isinstance(graph.checkpointer, ConversationBacked):
        turn_saver(graph.checkpointer).note_graph(str(config["configurable"]["thread_id"]), graph.channels)
    return original(graph, config, *args, **kwargs)


def claim_thread(saver: Any, thread: str) -> None:
    """The thread must start as empty as it did at first, and be deleted where a checkpoint has deleted it."""
    if not isinstance(saver, InMemorySaver):
        refuse(f"a replay would write to the {type(saver).__name__} again; compile the graph without it")
    context = current()
    saver = _saver_to_use(saver)
    owners = _owners.setdefault(saver, {})
    owner = _owner(context._lease)
    last = owners.get(thread, ())
    if last == owner:
        return
    if saver.get_tuple({"configurable": {"thread_id": thread}}):
        if last[:2] != owner[:2]:
            refuse(f"the thread {thread!r} has state that is not durable; use ctx.task_id as the thread_id")
        saver.delete_thread(thread)
    owners[thread] = owner
    history = context._attempt.history
    for deletion in history.attachments_of(_topic(thread)):
        for name in history.checkpoints.entries.keys() & deletion.content["value"]:
            history.checkpoints.entries[name].on_replay += (functools.partial(_delete_again, saver, thread),)


def _delete_again(saver: Any, thread: str) -> None:
    with Inside(None):
        saver.delete_thread(thread)


def _delete_thread(original: Callable[..., None], saver: Any, thread_id: str) -> None:
    if isinstance(saver, ConversationBacked):
        check_writable(current()._attempt, CONVERSATION_THREAD)
        turn_saver(saver).forget(str(thread_id))
    original(_saver_to_use(saver), thread_id)
    branch = current_branch()
    thread = str(thread_id)
    if branch and branch.level.call and _owners.get(saver, {}).get(thread) == _owner(branch.level.attempt.lease):
        names = [call.name for call in branch.enclosing_calls()]
        branch.level.call.attachments += ((_topic(thread), names),)


def _redirect(original: Callable[..., Any], saver: Any, /, *args: object, **kwargs: object) -> Any:
    return original(_saver_to_use(saver), *args, **kwargs)


def _saver_to_use(saver: Any) -> Any:
    """A dry replay needs its threads for `get_state`, but must not change the agent's saver."""
    if isinstance(saver, ConversationBacked):
        return turn_saver(saver)
    if isinstance(saver, TurnSaver) or not is_dry_replay():
        return saver
    substitutes = _substitutes.setdefault(current(), {})
    if saver not in substitutes:
        substitute = InMemorySaver(serde=saver.serde)
        substitutes.update({saver: substitute, substitute: substitute})
    return substitutes[saver]


def _owner(lease: Lease) -> tuple[str, ...]:
    return lease.job["task_id"], lease.job["step"], digest(lease.token)


def _topic(thread: str) -> str:
    return f"thread deletion {digest(thread)}"
