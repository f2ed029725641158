"""The handle with which a test drives a conversation."""

import copy
import json
from collections.abc import Iterable, Mapping
from typing import Any, get_args

from .._client.conversations import replacement
from .._client.customers import customer_field
from .._transport.new_files import Attachment
from .._values.encoding import encode
from .._values.files import restore_files
from .._values.moved_items import original_item
from .._values.stored_state import agents_part
from ..client import IfBusy
from ..errors import APIError
from ._cluster import MemoryCluster
from ._conversation import MemoryConversation, conflict
from ._directories import files_of
from ._erasure import delete_conversation
from ._run import Driver, Run
from ._task import MemoryTask


class Conversation:
    """One conversation of an `Environment`, with the methods of `amas.Conversation`.

    Attributes:
        agent: Its agent's ID.
        key: Its key.
    """

    def __init__(self, environment: Driver, agent: str, key: str, customer: str | None = None) -> None:
        self.agent: str = agent
        self.key: str = key
        self._label: dict[str, str] = customer_field(customer)
        self._environment: Driver = environment
        self._cluster: MemoryCluster = environment._cluster

    def send(
        self,
        value: object,
        *,
        files: Iterable[Attachment] | None = None,
        if_busy: IfBusy = "queue",
        context: object = None,
        user: str = "test",
        **fields: Any,
    ) -> Run:
        """Adds a turn.

        Args:
            value: The agent's `ctx.message`.
            files: As for `amas.Client.submit`.
            if_busy: What happens if an earlier turn has not finished.
            context: The agent's `ctx.message_context`.
            user: The agent's `ctx.sender`.
            fields: A task's optional fields, and `idempotency_key`.
        """
        if if_busy not in get_args(IfBusy):
            raise ValueError(f"if_busy is {if_busy!r}; it must be one of {get_args(IfBusy)}")
        with self._cluster.changed:
            stored = self._stored()
            for task in stored.turns if (key := fields.get("idempotency_key")) else ():
                if task.fields.get("idempotency_key") == key:
                    return Run(self._environment, task)
            running = stored.current
            if running and if_busy == "reject":
                raise APIError(409, {"type": "conflict", "detail": "the conversation has an unfinished turn"})
            label = self._label | customer_field(fields.pop("customer", None))
            fields = {**label, **fields, "files": files, "context": context}
            task = self._cluster.add_turn(self.agent, self.key, user, value, fields)
            if if_busy == "steer":
                stored.offer(task)
            if running and if_busy == "interrupt":
                self._cluster.cancel(running)
        self._environment._settle()
        return Run(self._environment, task)

    def ask(self, value: object, **options: Any) -> Any:
        """Sends a message, and returns what the agent returns. Raises `TaskFailed` unless the turn completes.

        Args:
            value: The agent's `ctx.message`.
            options: Those of `send`.
        """
        run = self.send(value, **options)
        result = run.result()
        return Run(self._environment, self._turn(run.taken_by)).result() if run.taken_by else result

    def retry(self, task_id: str | None = None) -> Run:
        """Starts a new turn with the message of a failed or cancelled one.

        Args:
            task_id: The `id` of that turn's `Run`. The default is the newest turn.
        """
        with self._cluster.changed:
            stored = self._existing()
            task = self._cluster.retry_turn(stored, self._turn(task_id) if task_id else list(stored.turns)[-1])
        self._environment._settle()
        return Run(self._environment, task)

    def get(self) -> dict[str, Any] | None:
        """Its `agent`, `key`, `customer`, `status`, `revision` and `state`. None if it does not exist."""
        with self._cluster.changed:
            return self._document(stored) if (stored := self._stored()).turns else None

    def set(
        self, revision: str, *, state: Mapping[str, object] | None = None, history: Iterable[object] | None = None
    ) -> dict[str, Any]:
        """Replaces the state, the history or both between two turns, and returns what `get` then returns.

        Args:
            revision: The `revision` from `get`.
            state: The JSON of the new state. None leaves it as it is.
            history: The JSON of the new items. None leaves them as they are.
        """
        change = json.loads(encode(replacement(state, history)))
        with self._cluster.changed:
            stored = self._existing()
            if stored.current or revision != stored.revision:
                raise conflict("a turn is unfinished" if stored.current else "the revision is not the current one")
            stored.commit(change | {"replace": "history" in change, "append": change.get("history", [])})
            return self._document(stored)

    def state(self) -> dict[str, Any]:
        """The JSON of the state after the last completed turn."""
        return dict(restore_files(copy.deepcopy(agents_part(self._stored().state or {})), self._cluster.files))

    def history(self, last: int | None = None) -> list[Any]:
        """The JSON of the items, oldest first.

        Args:
            last: Returns only this many of the newest. The default is all.
        """
        items = self._stored().history
        newest = copy.deepcopy(items if last is None else items[max(0, len(items) - last) :])
        return [original_item(item, self._cluster.files) for item in newest]

    def directory(self) -> dict[str, bytes]:
        """The files of `ctx.directory` after the last completed turn, as in `Run.directory`."""
        with self._cluster.changed:
            return files_of(self._cluster.files, self._stored().id, self._stored().directory)

    def turns(self, limit: int = 100) -> list[dict[str, Any]]:
        """The newest turns first, as in `amas.Conversation.turns`.

        Args:
            limit: The most turns to return.
        """
        with self._cluster.changed:
            turns = [
                {
                    "number": number,
                    "task_id": task.id,
                    "status": task.status if task.finished_sequence else None,
                    "taken_by": task.taker and task.taker.id,
                    "retries": task.retries,
                    "files": [],
                    "context": None,
                    **turn,
                }
                for number, (task, turn) in enumerate(self._stored().turns.items(), 1)
            ]
        return list(restore_files(copy.deepcopy(turns[::-1][:limit]), self._cluster.files))

    def delete(self) -> None:
        """Erases the state, the history and the turns."""
        with self._cluster.changed:
            delete_conversation(self._cluster, self.agent, self.key)
        self._environment._settle()

    def _document(self, stored: MemoryConversation) -> dict[str, Any]:
        if stored.current:
            status = "waiting_approval" if Run(self._environment, stored.current).approvals else "running"
        else:
            status = "failed" if stored.ends_with_failure else "idle"
        name = {"agent": self.agent, "key": self.key, "customer": stored.customer}
        return {**name, "status": status, "revision": stored.revision, "state": self.state()}

    def _existing(self) -> MemoryConversation:
        if not self._stored().turns:
            raise APIError(404, {"type": "not_found", "detail": "conversation not found"})
        return self._stored()

    def _turn(self, task_id: str) -> MemoryTask:
        for task in list(self._stored().turns):
            if task.id == task_id:
                return task
        raise APIError(404, {"type": "not_found", "detail": f"the conversation has no turn {task_id}"})

    def _stored(self) -> MemoryConversation:
        return self._cluster.conversations.get((self.agent, self.key)) or MemoryConversation(self.key)
