"""The releases of the frameworks that the adapters work with. `pyproject.toml` has the same lower limits."""

import contextlib
import importlib.metadata
import re
import warnings
from collections.abc import Iterator
from typing import NamedTuple


class Support(NamedTuple):
    extra: str
    oldest: str
    # Its patch releases count as tested too.
    newest: str


SUPPORT: dict[str, Support] = {
    "langgraph": Support("langgraph", "1.3.6", "1.3"),
    "openai-agents": Support("openai-agents", "0.28", "0.30"),
    "pydantic-ai-slim": Support("pydantic-ai", "2.82", "2.85"),
}


@contextlib.contextmanager
def importing(package: str) -> Iterator[None]:
    """Refuses a release that is too old or lacks what the block imports, and warns of an untested one."""
    support = SUPPORT[package]
    version = _installed(package)
    with requiring(package):
        if version and _numbers(version) < _numbers(support.oldest):
            raise ImportError("it is too old")
        yield
    if not version or _numbers(version)[:2] > _numbers(support.newest):
        warnings.warn(
            f"{package} {version or '(unknown version)'} is untested: the AMAS adapter supports {support.oldest} to "
            f"{support.newest}. Check your agents with amas.testing.Environment(interrupt=True) before you deploy it.",
            stacklevel=3,
        )


@contextlib.contextmanager
def requiring(package: str) -> Iterator[None]:
    """Adds the installed release and the remedy to the error for a missing part of the framework."""
    support = SUPPORT[package]
    try:
        yield
    except (ImportError, AttributeError) as error:
        kind = ModuleNotFoundError if isinstance(error, ModuleNotFoundError) else ImportError
        raise kind(
            f"the AMAS adapter cannot work with {package} {_installed(package) or '(not installed)'}: {error}. "
            f"Install a version from {support.oldest} to {support.newest}.x, with the extra amas-sdk[{support.extra}]."
        ) from error


def _installed(package: str) -> str | None:
    try:
        return importlib.metadata.version(package)
    except importlib.metadata.PackageNotFoundError:
        return None


def _numbers(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)]
