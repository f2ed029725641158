"""`ctx.history`, which downloads only the items that a turn reads."""

import asyncio
import functools
import json
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import Executor
from typing import Any

from .._checkpoints.attempt import Attempt
from .._client.conversations import HISTORY_PAGE_ITEMS
from .._digests.fingerprint import Opaque
from .._digests.prefixes import is_text_record
from .._replay.current import Inside
from .._transport.endpoints import log
from .._transport.lease import DOWNLOAD_SECONDS
from .._transport.lease_files import LeaseFiles
from .._values.conversion import TAG
from .._values.encoding import encode
from .._values.files import File, read_from
from .._values.moved_items import file_of_encoded_item, file_of_item
from ..errors import Error, NonRetryableError
from .large_items import CreateFile, move_largest
from .state import check_writable
from .unknown_fields import UnknownFields

SUBJECT: str = "ctx.history"
ITEM: str = "an item of ctx.history"
# A loop from the end usually stops early.
REVERSED_PAGE_ITEMS: int = 50
# An item with this member changes what the items before it have built, so it is valid only at that index.
POSITION: str = "$position"
# A framework's item keeps an image or a PDF of up to this size.
INLINE_BYTES: int = 16 << 10
# Returns the JSON of a framework's item with placeholders for its images and PDFs, for which it creates files.
ExtractFiles = Callable[[Any, CreateFile], object]


class History(Opaque, Sequence[Any]):
    """A conversation's items, oldest first. An item is copied when it is added and when it is read."""

    def __init__(self, attempt: Attempt, executor: Executor, length: int, tail: list[object]) -> None:
        self._attempt: Attempt = attempt
        self._executor: Executor = executor
        # The items of earlier turns that still count, and those of them that have been downloaded.
        self._stored_length: int = length
        self._stored: dict[int, bytes] = {}
        # The newest items, which came with the job.
        self._given: dict[int, Any] = dict(enumerate(tail, length - len(tail)))
        # The downloaded JSON of the stored items that are in files.
        self._moved: dict[int, bytes] = {}
        self._added: list[bytes] = []
        # By the JSON of a framework's item, so that it still applies after `replace` has kept the item.
        self._extractors: dict[bytes, ExtractFiles] = {}
        self._files: LeaseFiles = LeaseFiles(attempt.lease)
        self._is_replaced: bool = False
        # With this an adapter notices that what it has read no longer counts.
        self._times_cleared: int = 0
        self._unknown: UnknownFields = UnknownFields(ITEM)

    def __len__(self) -> int:
        return self._stored_length + len(self._added)

    def __repr__(self) -> str:
        return f"<amas.History of {len(self)} items>"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, list | History) and len(self) == len(other) and self[:] == other[:]

    def __getitem__(self, index: int | slice) -> Any:
        if isinstance(index, slice):
            return self._read(range(len(self))[index])
        if not -len(self) <= index < len(self):
            raise IndexError(f"ctx.history has {len(self)} items, and none at index {index}")
        return self._read([index % len(self)])[0]

    def __iter__(self) -> Iterator[Any]:
        for start in range(0, len(self), HISTORY_PAGE_ITEMS):
            yield from self[start : start + HISTORY_PAGE_ITEMS]

    def __reversed__(self) -> Iterator[Any]:
        for end in range(len(self), 0, -REVERSED_PAGE_ITEMS):
            yield from reversed(self[max(0, end - REVERSED_PAGE_ITEMS) : end])

    def last(self, count: int) -> list[Any]:
        """The newest items, oldest first.

        Args:
            count: The most items to return.
        """
        return self._read(self._tail(count))

    async def alast(self, count: int) -> list[Any]:
        """`last` without blocking the event loop.

        Args:
            count: The most items to return.
        """
        indexes = self._tail(count)
        if self._missing(indexes) or self._missing_files(indexes):
            with Inside(None):
                download = self._executor.submit(self._download, indexes)
            await asyncio.wrap_future(download)
        return self.last(count)

    def append(self, item: object) -> None:
        """Adds an item at the end.

        Args:
            item: It is copied.
        """
        self.extend([item])

    def extend(self, items: Iterable[object]) -> None:
        """Adds items at the end.

        Args:
            items: Oldest first.
        """
        self._added.extend(self._encode(items))

    def replace(self, items: Iterable[object]) -> None:
        """Makes these items the whole history, for example a summary and the newest ones.

        Args:
            items: Oldest first.
        """
        encoded = self._encode(items)
        for index, item in enumerate(map(json.loads, encoded)):
            if isinstance(item, dict) and item.get(POSITION, index) != index:
                raise NonRetryableError(
                    "ctx.history has the changes to a graph's state, and each needs all items before it. "
                    "Trim or summarise the messages in the graph, or call ctx.history.clear()."
                )
        self._added = encoded
        self._stored_length = 0
        self._is_replaced = True

    def clear(self) -> None:
        """Removes all items."""
        self.replace([])
        self._times_cleared += 1

    def pop(self) -> Any:
        """Removes the newest item. If an earlier turn has added it, this replaces the history with the others."""
        check_writable(self._attempt, SUBJECT)
        item = self[-1]
        if self._added:
            self._added.pop()
        else:
            self.replace(self[:-1])
        return item

    def _add_json(self, items: Iterable[object]) -> None:
        """For the package's own items, which it also adds before and after the agent runs."""
        self._added.extend(map(encode, items))

    def _add_memory(self, items: Iterable[object], extract: ExtractFiles) -> None:
        """For a framework's items. Their bytes move to files only when the turn completes."""
        encoded = self._encode(items)
        self._added.extend(encoded)
        self._extractors.update((item, extract) for item in encoded if len(item) > INLINE_BYTES)

    def _change(self, room_bytes: int) -> dict[str, Any]:
        """Blocks while it creates the files with which the JSON of the change fits into `room_bytes`."""
        change: dict[str, object] = {"append": []}
        if self._is_replaced:
            change["replace"] = True
            self._unknown.warn_of_dropped(SUBJECT)
        items = self._added
        if self._attempt.lease.supports_files:
            create = functools.cache(self._files.create)
            items = [self._without_bytes(item, create) for item in items]
            size = len(encode(change)) + len(b",".join(items))
            items = move_largest(items, size - room_bytes, create)
        change["append"] = [json.loads(item) for item in items]
        return change

    def _without_bytes(self, item: bytes, create: CreateFile) -> bytes:
        if not (extract := self._extractors.get(item)):
            return item
        try:
            return encode(extract(json.loads(item), create))
        except NonRetryableError as rejection:
            # The owner's quota may be exhausted, and the change may still fit.
            log.warning("an item of ctx.history keeps the bytes of a file: %s", rejection)
            return item

    def _encode(self, items: Iterable[object]) -> list[bytes]:
        check_writable(self._attempt, SUBJECT)
        if isinstance(items, str | bytes | dict):
            raise NonRetryableError(f"ctx.history needs a list of items here, not a {type(items).__name__}")
        return [self._unknown.dump(item) for item in items]

    def _tail(self, count: int) -> range:
        if count < 0:
            raise ValueError(f"count is {count}; it must be at least 0")
        return range(max(0, len(self) - count), len(self))

    def _missing(self, indexes: Sequence[int]) -> list[int]:
        older = (index for index in indexes if index < self._stored_length and index not in self._given)
        return sorted(index for index in older if index not in self._stored)

    def _missing_files(self, indexes: Sequence[int]) -> dict[int, File]:
        """The files of the items that have moved. Call it once the pages are downloaded."""
        files = {}
        for index in indexes:
            if index < self._stored_length and index not in self._moved:
                is_given = index in self._given
                file = file_of_item(self._given[index]) if is_given else file_of_encoded_item(self._stored[index])
                if file:
                    files[index] = file
        return files

    def _read(self, indexes: Sequence[int]) -> list[Any]:
        self._download(indexes)
        return [self._item(index) for index in indexes]

    def _item(self, index: int) -> Any:
        if index >= self._stored_length:
            return self._unknown.load(self._added[index - self._stored_length])
        if index in self._moved:
            return self._unknown.load(self._moved[index])
        if index not in self._given:
            return self._unknown.load(self._stored[index])
        item = self._given[index]
        return item.copy() if is_text_record(item) and TAG not in item else self._unknown.load(encode(item))

    def _download(self, indexes: Sequence[int]) -> None:
        try:
            self._download_pages(self._missing(indexes))
            for index, file in self._missing_files(indexes).items():
                self._moved[index] = read_from(self._files, file)
        except (NonRetryableError, Error) as error:
            # An agent that caught this would take a branch that its other attempts do not take.
            self._attempt.suspend(error)

    def _download_pages(self, indexes: list[int]) -> None:
        for index in indexes:
            if index not in self._stored:
                items = self._page(index, min(HISTORY_PAGE_ITEMS, indexes[-1] + 1 - index))
                self._stored.update(enumerate(map(encode, items), index))

    def _page(self, start: int, limit: int) -> list[object]:
        fields: dict[str, object] = {"start": start, "limit": limit}
        page = self._attempt.lease.post("history", fields, "the request for the history", timeout=DOWNLOAD_SECONDS)
        return list(page["items"])
