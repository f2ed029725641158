"""The events and the stream of a task, read as they arrive."""

import contextlib
import json
import time
from collections.abc import Iterator
from typing import Any
from urllib.parse import urlencode

from .._transport.abandonment import check_not_abandoned
from .._transport.endpoints import CONNECTION_ERRORS, within
from .._transport.events import parse_events, read_lines
from .._values.files import TYPE, restore_files
from ..streams import AsyncStream, Pages, Stream
from . import base
from .base import FINISHED, SHORTEST_POLL_SECONDS, task_path

FINAL_EVENTS: frozenset[str] = frozenset(f"task_{status}" for status in FINISHED)
STREAM_IDLE_SECONDS: float = 45
# A node sends a heartbeat every 2 s in a task's stream.
ITEMS_IDLE_SECONDS: float = 7


class Client(base.Client):
    def events(self, task_id: str) -> Iterator[dict[str, Any]]:
        """Yields the task's events from its first to its last. A broken stream resumes where it stopped.

        Args:
            task_id: The task's ID.
        """
        headers, name = {"Accept": "text/event-stream"}, ""
        while True:
            path, retry = f"{task_path(task_id)}/events?consistency=strong", within(self._retry_seconds)
            with self._transport.stream(path, headers, timeout=STREAM_IDLE_SECONDS, retry=retry) as response:
                if response.status == 204:
                    return
                with contextlib.suppress(*CONNECTION_ERRORS):
                    for message in parse_events(response):
                        check_not_abandoned()
                        if "id" in message:
                            headers["Last-Event-ID"] = message["id"]
                        event = json.loads(message.get("data", "{}"))
                        if "event" in event:
                            name = event["event"]
                            yield event
            if name in FINAL_EVENTS:
                return
            time.sleep(SHORTEST_POLL_SECONDS)

    def stream(self, task_id: str, offset: int = 0) -> Stream:
        """What the task's agents emit, until the task finishes. It reconnects by itself.

        Args:
            task_id: The task's ID.
            offset: The offset of the first item to read.
        """
        return Stream(self._pages(task_id, offset))

    def astream(self, task_id: str, offset: int = 0) -> AsyncStream:
        """`stream` for `async for`.

        Args:
            task_id: The task's ID.
            offset: The offset of the first item to read.
        """
        return AsyncStream(self._pages(task_id, offset))

    def _pages(self, task_id: str, offset: int) -> Pages:
        """Yields an empty page for a heartbeat, so that no read blocks for long."""
        cursor = str(offset)
        headers = {"Accept": "text/event-stream"}
        while True:
            path = f"{task_path(task_id)}/stream?{urlencode({'consistency': 'strong', 'from': cursor})}"
            retry = within(self._retry_seconds)
            response = self._transport.stream(path, headers, timeout=ITEMS_IDLE_SECONDS, retry=retry)
            with response, contextlib.suppress(*CONNECTION_ERRORS):
                for message in parse_events(read_lines(response)):
                    data = message.get("data", "{}")
                    page = restore_files(json.loads(data), self._files) if TYPE in data else json.loads(data)
                    cursor = page.get("cursor", cursor)
                    yield page
                    if "status" in page:
                        response.keep_connection()
                        return
            time.sleep(SHORTEST_POLL_SECONDS)
