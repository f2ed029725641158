"""The options of an agent's directory."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass

_WILDCARDS: dict[str, str] = {"*": "[^/]*", "?": "[^/]"}
# These have a meaning in .gitignore or in a shell. Here they would leave the paths stored that the user has excluded.
_UNSUPPORTED: re.Pattern[str] = re.compile(r"\*\*|^!|(^|/)\.\.?(/|$)")


@dataclass(frozen=True)
class Directory:
    """Pass it as `directory` to `Worker.agent`, in place of True.

    Attributes:
        exclude: Paths that are neither stored nor restored. A pattern without a slash matches a name at any depth,
            and one with a slash matches a path from the top. `*` and `?` match within one name.
        max_megabytes: The step fails if the other files have more MiB in sum.
        max_files: The step fails if there are more other files, directories and links.
    """

    exclude: Sequence[str] = ()
    max_megabytes: int = 2_048
    max_files: int = 200_000

    def __post_init__(self) -> None:
        is_list = isinstance(self.exclude, list | tuple)
        if not is_list or not all(isinstance(pattern, str) and pattern.strip("/") for pattern in self.exclude):
            raise TypeError(f'exclude is {self.exclude!r}; it must be a list of patterns, such as ["node_modules"]')
        if pattern := next(filter(_UNSUPPORTED.search, self.exclude), None):
            raise ValueError(
                f'exclude has {pattern!r}, but "**", a leading "!" and the names "." and ".." are not supported; '
                'write ".env" for a name at any depth, or "/.env" for a path from the top'
            )
        for option in "max_megabytes", "max_files":
            if type(value := getattr(self, option)) is not int or value < 1:
                raise ValueError(f"{option} is {value!r}; it must be a positive integer")


class Exclusions:
    """Matches paths that start with `files/` or `home/`. An excluded directory excludes its content."""

    def __init__(self) -> None:
        self._alternatives: list[str] = []
        # None while nothing is excluded.
        self.expression: re.Pattern[str] | None = None

    def add(self, area: str, patterns: Iterable[str]) -> None:
        for pattern in patterns:
            parents = "" if "/" in pattern.rstrip("/") else "(?:.*/)?"
            name = "".join(_WILDCARDS.get(character) or re.escape(character) for character in pattern.strip("/"))
            self._alternatives.append(f"{area}/{parents}{name}(?:/|\\Z)")
            self.expression = re.compile("|".join(self._alternatives), re.DOTALL)

    def matches(self, path: str) -> bool:
        return bool(self.expression and self.expression.match(path))
