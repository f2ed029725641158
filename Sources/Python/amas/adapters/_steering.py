"""Takes the steered messages for a framework's run that uses the conversation's memory."""

import asyncio
import json
from typing import Any, NamedTuple

from .._checkpoints.store import OfferedMessages
from .._values.files import reference_of
from .._waits import operations
from .._waits.operations import Site
from ._runs import Run

_SITE: Site = (__file__, 0)


class Steered(NamedTuple):
    task_id: str
    text: str


class Steering:
    """Its checkpoints are parts of the run outside of any other, so a replay gives each model turn the same texts."""

    def __init__(self, run: Run) -> None:
        self._run: Run = run
        self._taken: list[dict[str, Any]] = []

    def take(self, step: int) -> list[Steered]:
        """Call it before the run's step with this number."""
        with self._run.part(f"messages {step}") as name:
            if not self._may_take(name):
                return []
            operation = operations.take_messages(OfferedMessages(name))
            return self._deliver(self._run.context._operations.run(operation, _SITE))

    async def take_async(self, step: int) -> list[Steered]:
        with self._run.part(f"messages {step}") as name:
            if not self._may_take(name):
                return []
            await self._run.stop_if_cancelled(name)
            request = OfferedMessages(name)
            try:
                new = await self._run.context._operations.run_async(operations.take_messages(request), _SITE)
            except asyncio.CancelledError:
                self._deliver(request.taken)
                raise
            return self._deliver(new)

    def put_back(self) -> None:
        """The memory of a run without a result lacks them, so the turn's next reader must get them."""
        self._run.context._require_turn().unread[:0] = self._taken
        self._taken = []

    def _may_take(self, name: str) -> bool:
        """A task may have got beyond this place before its code or its cluster had steering."""
        context = self._run.context
        if context._backtest or self._run.stored_part(name):
            return True
        return context._lease.supports_chats and not context._patches.is_on_stored_path(context._attempt.branch())

    def _deliver(self, new: list[dict[str, Any]]) -> list[Steered]:
        messages = self._run.context._require_turn().take_unread() + new
        self._taken += messages
        return [Steered(each["task_id"], _text_of(each["message"])) for each in messages]


def check_option(steering: object) -> None:
    if not isinstance(steering, bool):
        raise TypeError(f"steering is {steering!r}; it must be True or False")


def _text_of(message: object) -> str:
    return message if isinstance(message, str) else json.dumps(message, ensure_ascii=False, default=reference_of)
