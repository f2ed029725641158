"""Another conversation, as an agent sees it."""

import sys
from collections.abc import Coroutine, Iterable, Mapping
from typing import Any

from .._checkpoints.store import Address
from .._client.conversations import check_conversation_key
from .._digests.fingerprint import Opaque
from .._replay.current import is_on_event_loop
from .._transport.new_files import Attachment
from .._values.encoding import encode
from .._waits import operations
from .._waits.conditions import When
from .._waits.operations import Operation, Operations, Site
from ..errors import NonRetryableError
from . import values

ASK_SECONDS: float = 300


class OtherConversation(Opaque):
    """A handle from `Context.conversation`. It holds no state, and may be used inside checkpoints and tools.

    A conversation that the task may not reach raises `NonRetryableError` in each method.

    Attributes:
        agent: Its agent's ID.
        key: Its key.
    """

    def __init__(self, calls: Operations, agent: str, key: str, shared: bool) -> None:
        try:
            check_conversation_key(key)
        except (TypeError, ValueError) as error:
            raise NonRetryableError(str(error)) from None
        if not isinstance(agent, str) or not isinstance(shared, bool):
            raise NonRetryableError("ctx.conversation needs the ID of an agent, and True or False for shared")
        self.agent: str = agent
        self.key: str = key
        self._address: Address = Address(agent, key, shared)
        self._operations: Operations = calls

    def state(self) -> dict[str, Any]:
        """Its state after its last completed turn, as a checkpoint. It is empty if the conversation does not exist."""
        return self._operations.run(self._state(), _caller())

    def astate(self) -> Coroutine[Any, Any, dict[str, Any]]:
        """`state` for `await`."""
        return self._operations.run_async(self._state(), _caller())

    def send(self, /, value: object, *, files: Iterable[Attachment] | None = None, **fields: object) -> str:
        """Sends a message once, and returns the ID of its turn, which is a detached child of this task.

        Args:
            value: The other agent's `ctx.message`.
            files: Its `ctx.files`, as for `Client.submit`.
            fields: As for `Context.send_to_conversation`.
        """
        return self._operations.run(operations.send_to_conversation(value, files, fields, self._address), _caller())

    def asend(
        self, /, value: object, *, files: Iterable[Attachment] | None = None, **fields: object
    ) -> Coroutine[Any, Any, str]:
        """`send` for `await`.

        Args:
            value: The other agent's `ctx.message`.
            files: Its `ctx.files`, as for `Client.submit`.
            fields: As for `Context.send_to_conversation`.
        """
        operation = operations.send_to_conversation(value, files, fields, self._address)
        return self._operations.run_async(operation, _caller())

    def ask(
        self,
        /,
        value: object,
        *,
        files: Iterable[Attachment] | None = None,
        timeout: When = ASK_SECONDS,
        **fields: object,
    ) -> Any:
        """Sends a message as `send` does, waits without a slot, and returns what the other agent returns.

        It raises `TaskFailed` unless the turn completes.

        Args:
            value: The other agent's `ctx.message`.
            files: Its `ctx.files`, as for `Client.submit`.
            timeout: Seconds (300 by default), a `timedelta` or a `datetime`. It then raises `TimeoutError`, and the
                turn goes on.
            fields: As for `Context.send_to_conversation`.
        """
        if is_on_event_loop():
            raise NonRetryableError("ask would block the event loop; use await conversation.aask(...)")
        return self._operations.run(self._ask(value, files, timeout, fields), _caller())

    def aask(
        self,
        /,
        value: object,
        *,
        files: Iterable[Attachment] | None = None,
        timeout: When = ASK_SECONDS,
        **fields: object,
    ) -> Coroutine[Any, Any, Any]:
        """`ask` for `await`.

        Args:
            value: The other agent's `ctx.message`.
            files: Its `ctx.files`, as for `Client.submit`.
            timeout: Seconds (300 by default), a `timedelta` or a `datetime`. It then raises `TimeoutError`, and the
                turn goes on.
            fields: As for `Context.send_to_conversation`.
        """
        return self._operations.run_async(self._ask(value, files, timeout, fields), _caller())

    def _state(self) -> Operation[dict[str, Any]]:
        stored = yield from operations.conversation_state(self._address)
        return dict(values.load(encode(stored or {}), f"the state of a conversation of {self.agent}"))

    def _ask(
        self, value: object, files: Iterable[Attachment] | None, timeout: When, fields: Mapping[str, object]
    ) -> Operation[Any]:
        return operations.ask(value, files, fields, self._address, timeout)


def _caller() -> Site:
    """The file and line that called a method of the handle."""
    frame = sys._getframe(2)
    return frame.f_code.co_filename, frame.f_lineno
