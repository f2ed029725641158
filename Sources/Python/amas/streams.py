"""Reads what a task's agents emit."""

import asyncio
from collections import deque
from collections.abc import Generator, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any, Literal

from .errors import Error

Pages = Generator[dict[str, Any], None, None]


@dataclass(frozen=True, slots=True)
class StreamItem:
    """An emitted value, or a marker.

    Attributes:
        offset: Its position in the stream.
        value: The emitted JSON. For a marker it is the empty string.
        kind: `discard` withdraws the earlier items of its `part`, and `restarted` all earlier items. `truncated` says
            that the items before its offset are no longer kept.
        part: Groups the items that a `discard` withdraws together.
        step: The step that has emitted it.
    """

    offset: int
    value: Any
    kind: Literal["value", "discard", "restarted", "truncated"] = "value"
    part: int | None = None
    step: str | None = None


class Transcript:
    """The values of a stream so far, with its markers applied.

    Attributes:
        items: The items that no marker has withdrawn. The constructor adds those that it gets.
        is_truncated: Whether the start of the stream is no longer kept.
    """

    def __init__(self, items: Iterable[StreamItem] = ()) -> None:
        self.items: list[StreamItem] = []
        self.is_truncated: bool = False
        for item in items:
            self.add(item)

    def add(self, item: StreamItem) -> None:
        """Keeps a value, or applies a marker.

        Args:
            item: The stream's next item.
        """
        if item.kind == "value":
            self.items.append(item)
        elif item.kind == "discard":
            self.items = [kept for kept in self.items if kept.part != item.part]
        else:
            self.items = []
            self.is_truncated = item.kind == "truncated"

    @property
    def values(self) -> list[Any]:
        """The values of `items`."""
        return [item.value for item in self.items]

    @property
    def text(self) -> str:
        """The strings among the values, joined."""
        return "".join(item.value for item in self.items if isinstance(item.value, str))


class _Reader:
    def __init__(self, pages: Pages) -> None:
        # The task's final status, once the last page has arrived.
        self.status: str | None = None
        self._pages: Pages = pages
        self._items: deque[StreamItem] = deque()

    def _read_page(self) -> bool:
        """Blocks. Returns false after the last page."""
        page = next(self._pages, None)
        if not page:
            return page is not None
        if "reset" in page:
            self._items.append(StreamItem(page["items"][0]["offset"] if page["items"] else 0, "", page["reset"]))
        for item in page["items"]:
            kind: Literal["value", "discard"] = "value" if "value" in item else "discard"
            self._items.append(StreamItem(item["offset"], item.get("value", ""), kind, item["part"], item["step"]))
        self.status = page.get("status")
        return True


class Stream(_Reader):
    """Yields items until the task finishes.

    Attributes:
        status: The task's final status, once the last page has arrived.
    """

    def __iter__(self) -> "Stream":
        return self

    def __next__(self) -> StreamItem:
        while not self._items:
            if not self._read_page():
                raise StopIteration
        return self._items.popleft()

    def values(self) -> list[Any]:
        """Reads the rest of the stream, and returns the values that were not discarded."""
        return _whole(self).values

    def text(self) -> str:
        """Like `values`, but joins the strings among them."""
        return _whole(self).text

    def close(self) -> None:
        """Closes the connection."""
        self._pages.close()


class AsyncStream(_Reader):
    """`Stream` for `async for`. It reads in a thread of its own.

    Attributes:
        status: The task's final status, once the last page has arrived.
    """

    def __init__(self, pages: Pages) -> None:
        super().__init__(pages)
        self._thread: ThreadPoolExecutor = ThreadPoolExecutor(1, "amas-reader")

    def __aiter__(self) -> "AsyncStream":
        return self

    async def __anext__(self) -> StreamItem:
        while not self._items:
            # A call that was cancelled may have read a page meanwhile.
            if not await asyncio.wrap_future(self._thread.submit(lambda: bool(self._items) or self._read_page())):
                raise StopAsyncIteration
        return self._items.popleft()

    async def values(self) -> list[Any]:
        """`Stream.values` for `await`."""
        return _whole([item async for item in self]).values

    async def text(self) -> str:
        """`Stream.text` for `await`."""
        return _whole([item async for item in self]).text

    async def aclose(self) -> None:
        """Closes the connection."""
        await asyncio.wrap_future(self._thread.submit(self._pages.close))


def _whole(items: Iterable[StreamItem]) -> Transcript:
    transcript = Transcript(items)
    if transcript.is_truncated:
        raise Error("the start of the stream is no longer kept; amas.Transcript(stream) has the rest")
    return transcript
