"""The client for asyncio. Each running call has a thread of its own, so waiting calls never hold up another."""

import asyncio
import functools
import ssl
import threading
from collections.abc import AsyncIterator, Callable, Coroutine, Sequence
from concurrent.futures import Future
from typing import Any, Concatenate, ParamSpec, TypeVar

from ._replay.current import Inside
from ._transport.abandonment import abandoned
from .client import Client, Conversation, Task
from .streams import AsyncStream

Arguments = ParamSpec("Arguments")
Value = TypeVar("Value")


async def _in_thread(function: Callable[[], Value]) -> Value:
    """After a cancellation, the thread ends with its current request."""
    outcome: Future[Value] = Future()
    outcome.set_running_or_notify_cancel()
    has_left = threading.Event()

    def call() -> None:
        abandoned.set(has_left)
        try:
            value = function()
            if isinstance(value, Task) and value._has_file:
                # Otherwise the first read of `data` would download it on the event loop.
                _ = value.data
            outcome.set_result(value)
        except BaseException as error:
            outcome.set_exception(error)

    # Inside an agent, the thread must not become a branch.
    with Inside(None):
        threading.Thread(target=call, name="amas-client", daemon=True).start()
    try:
        return await asyncio.wrap_future(outcome)
    finally:
        has_left.set()


def _awaitable(
    method: Callable[Concatenate[Any, Arguments], Value],
) -> Callable[Concatenate[Any, Arguments], Coroutine[Any, Any, Value]]:
    @functools.wraps(method)
    async def call(self: Any, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Value:
        return await _in_thread(lambda: method(self._blocking, *args, **kwargs))

    return call


class AsyncConversation:
    """`Conversation` with coroutines.

    Attributes:
        agent: Its agent's ID.
        key: Its key.
    """

    def __init__(self, blocking: Conversation) -> None:
        self.agent: str = blocking.agent
        self.key: str = blocking.key
        self._blocking: Conversation = blocking

    send = _awaitable(Conversation.send)
    ask = _awaitable(Conversation.ask)
    retry = _awaitable(Conversation.retry)
    get = _awaitable(Conversation.get)
    set = _awaitable(Conversation.set)
    token = _awaitable(Conversation.token)
    revoke_tokens = _awaitable(Conversation.revoke_tokens)
    state = _awaitable(Conversation.state)
    history = _awaitable(Conversation.history)
    turns = _awaitable(Conversation.turns)
    accept_loss = _awaitable(Conversation.accept_loss)
    delete = _awaitable(Conversation.delete)


class AsyncClient:
    """`Client` with coroutines. Cancelling a call does not cancel its task, and a write may still take effect.

    Args:
        url: One endpoint, a comma-separated list or a sequence. The default is AMAS_URL, or a running `amas dev`.
        token: The key. The default is AMAS_TOKEN, or that of `amas dev`.
        retry_seconds: How long a failed call is repeated, also on other endpoints, before it raises `Unavailable`.
        tls: The default trusts the system's authorities.
        minimal: Lets a task lack `output`, and the entry of `agent_results` that repeats `result`.
    """

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        token: str | None = None,
        *,
        retry_seconds: float = 30,
        tls: ssl.SSLContext | None = None,
        minimal: bool = False,
    ) -> None:
        self._blocking: Client = Client(url, token, retry_seconds=retry_seconds, tls=tls, minimal=minimal)

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Closes the idle connections. The end of an `async with` block calls it."""
        self._blocking.close()

    submit = _awaitable(Client.submit)
    run = _awaitable(Client.run)
    get = _awaitable(Client.get)
    tasks = _awaitable(Client.tasks)
    wait = _awaitable(Client.wait)
    cancel = _awaitable(Client.cancel)
    approve = _awaitable(Client.approve)
    reject = _awaitable(Client.reject)
    resume = _awaitable(Client.resume)
    settle = _awaitable(Client.settle)
    move = _awaitable(Client.move)
    export = _awaitable(Client.export)
    score = _awaitable(Client.score)
    scores = _awaitable(Client.scores)
    backtest = _awaitable(Client.backtest)
    start_backtest = _awaitable(Client.start_backtest)
    get_backtest = _awaitable(Client.get_backtest)
    wait_backtest = _awaitable(Client.wait_backtest)
    backtests = _awaitable(Client.backtests)
    backtest_run = _awaitable(Client.backtest_run)
    cancel_backtest = _awaitable(Client.cancel_backtest)
    delete_backtest = _awaitable(Client.delete_backtest)
    data = _awaitable(Client.data)
    journal = _awaitable(Client.journal)
    send = _awaitable(Client.send)
    upload = _awaitable(Client.upload)
    create_file = _awaitable(Client.create_file)
    download = _awaitable(Client.download)
    erase_customer = _awaitable(Client.erase_customer)

    def conversation(
        self, agent: str, key: str, *, team: str | None = None, user: str | None = None, customer: str | None = None
    ) -> AsyncConversation:
        """`Client.conversation` with coroutines. It sends no request, and is not awaited.

        Args:
            agent: An agent with `conversation=True`.
            key: Names the conversation, in 1 to 256 bytes.
            team: The owner, if that is a team. The default owner is the caller.
            user: The owner, if that is another user.
            customer: Labels its messages, files and tokens. A conversation keeps its first label, and refuses another.
        """
        return AsyncConversation(self._blocking.conversation(agent, key, team=team, user=user, customer=customer))

    def stream(self, task_id: str, offset: int = 0) -> AsyncStream:
        """`Client.stream` for `async for`.

        Args:
            task_id: The task's ID.
            offset: The offset of the first item to read.
        """
        return self._blocking.astream(task_id, offset)

    async def events(self, task_id: str) -> AsyncIterator[dict[str, Any]]:
        """`Client.events` for `async for`.

        Args:
            task_id: The task's ID.
        """
        events = self._blocking.events(task_id)
        while event := await _in_thread(lambda: next(events, None)):
            yield event
