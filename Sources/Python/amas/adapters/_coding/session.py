"""What is kept in a program's home, so that it commits with the program's own files."""

import json
from collections.abc import Iterable
from pathlib import Path

from .process import json_object
from .program import Program


class Session:
    """Use it only inside a checkpoint. The names of its files are a stored format."""

    def __init__(self, program: Program, home: Path) -> None:
        self._program: Program = program
        self._home: Path = home
        self._state: Path = home / ".amas/session.json"
        # The last model response, until the program has acted on it.
        self.response: Path = home / ".amas/response"
        self._state.parent.mkdir(parents=True, exist_ok=True)
        state = json.loads(self._state.read_bytes()) if self._state.exists() else {}
        self.id: str | None = state.get("id")
        # The newest tool results. A program that has resumed without them has lost a part of its history.
        self.results: set[str] = set(state.get("results", ()))
        transcript = self.transcript()
        self._offset: int = transcript.stat().st_size if transcript else 0
        self._saved: set[str] = set()

    def update(self, session_id: str | None, results: Iterable[str]) -> None:
        self.id = session_id
        self.results = set(results)
        self._state.write_text(json.dumps({"id": self.id, "results": sorted(self.results)}))

    def transcript(self) -> Path | None:
        return self._program.transcript(self._home, self.id) if self.id else None

    def has_saved(self, marks: set[str]) -> bool:
        """Whether the program has added these to its transcript since it was started."""
        if transcript := self.transcript():
            with transcript.open("rb") as file:
                # A program may shorten the file, for example to remove a message.
                file.seek(self._offset if self._offset <= transcript.stat().st_size else 0)
                while (line := file.readline()).endswith(b"\n"):
                    self._offset = file.tell()
                    self._saved.update(self._program.saved_in(json_object(line)))
        return marks <= self._saved
