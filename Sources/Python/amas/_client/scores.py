"""The scores of finished tasks."""

from typing import Any

from . import base
from .base import task_path


class Client(base.Client):
    def score(self, task_id: str, score: float | bool, *, name: str | None = None, comment: str = "") -> None:
        """Gives a finished task a score. It replaces an earlier one of the same name.

        Args:
            task_id: The task's ID.
            score: From 0 to 1.
            name: The default is `overall`.
            comment: Stored with the score.
        """
        self._post(f"{task_path(task_id)}/feedback", {"score": float(score), "name": name, "comment": comment})

    def scores(self, task_id: str) -> list[dict[str, Any]]:
        """Returns the task's scores.

        Args:
            task_id: The task's ID.
        """
        return list(self._read(f"{task_path(task_id)}/scores")["scores"])
