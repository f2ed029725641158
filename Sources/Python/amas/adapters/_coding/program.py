"""What differs between coding agents: their commands, settings and output formats."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from pathlib import Path
from typing import Any, Protocol

# Stands for a user's message among the IDs of the tool results that a transcript has.
PROMPT: str = "(prompt)"
# For the programs' timeouts. They get a response only when it is complete, and the gateway has its own timeouts.
LONGEST_RESPONSE_MILLISECONDS: int = 24 * 3_600_000


class Purpose(Enum):
    # The next turn of the session, which follows the results of all tool calls.
    TURN = auto()
    COMPACTION = auto()
    # A title, a token count, a sub-agent or a program that a command has started.
    OTHER = auto()


@dataclass(frozen=True)
class Launch:
    """One start of the program. Its prompt is its standard input."""

    model: str
    # None for a new session.
    session: str | None
    arguments: Sequence[str]
    home: Path
    # The model API without /v1, and its key. Both end with the process.
    url: str
    key: str


@dataclass(frozen=True)
class Command:
    text: str
    # Set if the command may outlast its tool call. `CommandEnded` then follows.
    id: str | None = None


@dataclass(frozen=True)
class CommandEnded:
    id: str


@dataclass(frozen=True)
class Reply:
    text: str


@dataclass(frozen=True)
class Failure:
    text: str


Output = Command | CommandEnded | Reply | Failure


class Program(Protocol):
    title: str
    # Patterns for `Directory.exclude`, relative to the program's home.
    unstored: Sequence[str]

    def prepare(self, launch: Launch) -> tuple[list[str], dict[str, str]]:
        """Returns the arguments and the environment variables."""

    def classify(self, path: str, headers: Mapping[str, str]) -> tuple[Purpose, str]:
        """Returns the purpose of a model request and the ID of its session. The headers' names are in lower case."""

    def results_in(self, request: Any) -> Iterable[str]:
        """The IDs of the tool results in the body of a model request."""

    def text_in(self, event: Any) -> str:
        """The text that an event of a model's response adds."""

    def ends_response(self, event: Any) -> bool: ...

    def transcript(self, home: Path, session: str) -> Path | None:
        """The file of JSON lines from which the program resumes."""

    def saved_in(self, entry: Any) -> Iterable[str]:
        """The IDs of the tool results in a line of the transcript, or `PROMPT`."""

    def outputs_in(self, line: Any) -> Iterable[Output]:
        """Reads a JSON line of the standard output."""
