"""What a task has stored: its result, its journal and its export."""

from collections.abc import Iterable
from typing import Any
from urllib.parse import urlencode

from .._values.files import restore_files
from . import base
from .base import task_path


class Client(base.Client):
    def data(self, task_id: str, *, step: str | None = None) -> Any:
        """What a worker's agent returned, whatever its size.

        Args:
            task_id: The task's ID.
            step: The step, if the plan has several.
        """
        query = urlencode({"consistency": "strong"} | ({"step": step} if step else {}))
        return restore_files(self._read(f"{task_path(task_id)}/data?{query}"), self._files)

    def journal(self, task_id: str, *, kinds: Iterable[str] = ()) -> list[dict[str, Any]]:
        """The entries of the task's journal, oldest first. A model call has its `prompt` and its `tools` in place.

        Args:
            task_id: The task's ID.
            kinds: Returns only the entries of these kinds. The default is all.
        """
        query = {"kind": ",".join([kinds] if isinstance(kinds, str) else kinds)} if kinds else {}
        entries = []
        while True:
            page = self._read(f"{task_path(task_id)}/journal?{urlencode({'consistency': 'strong', **query})}")
            for entry in page["entries"]:
                if entry.get("prompt"):
                    entry["prompt"] = [page["messages"].get(message) for message in entry["prompt"]]
                if entry.get("tools"):
                    entry["tools"] = [page["tools"].get(tool) for tool in entry["tools"]]
                entries.append(entry)
            if not page["next_cursor"]:
                return entries
            query["cursor"] = page["next_cursor"]

    def export(self, task_id: str) -> dict[str, Any]:
        """All that an unfinished or failed task has stored, unredacted, for `amas.testing.Environment.replay`.

        Args:
            task_id: The task's ID.
        """
        return dict(self._read(f"{task_path(task_id)}/export"))
