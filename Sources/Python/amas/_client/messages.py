"""Messages to a task's mailbox."""

import asyncio
import uuid

from .._transport.endpoints import within
from .._values.encoding import encode
from .._values.files import MARK
from . import base
from .base import REQUEST_SECONDS, UPLOAD_SECONDS, task_path


class Client(base.Client):
    def send(self, task_id: str, topic: str, value: object, idempotency_key: str | None = None) -> None:
        """Adds a message to the task's mailbox once, however often the request is repeated.

        Args:
            task_id: The task's ID.
            topic: The topic of the agent's `ctx.receive` or `ctx.select`.
            value: Any JSON.
            idempotency_key: With the same key, a later call adds no message.
        """
        path = f"{task_path(task_id)}/messages"
        body = encode({"topic": topic, "value": value})
        headers = {"Idempotency-Key": idempotency_key or uuid.uuid4().hex}
        # The node may have to copy a file.
        timeout = UPLOAD_SECONDS if MARK in body else REQUEST_SECONDS
        self._transport.call("POST", path, body, headers, timeout=timeout, retry=within(self._retry_seconds))

    async def asend(self, task_id: str, topic: str, value: object, idempotency_key: str | None = None) -> None:
        """`send` for `await`. It runs in the default executor of the event loop.

        Args:
            task_id: The task's ID.
            topic: The topic of the agent's `ctx.receive` or `ctx.select`.
            value: Any JSON.
            idempotency_key: With the same key, a later call adds no message.
        """
        await asyncio.to_thread(self.send, task_id, topic, value, idempotency_key)
