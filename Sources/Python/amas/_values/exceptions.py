"""Stores an exception as JSON, and rebuilds it from classes that are already loaded. Nothing is imported."""

import builtins
import contextlib
import inspect
import os
import sys
import traceback
from collections.abc import Iterator
from types import FrameType, TracebackType
from typing import Any, cast

from .. import errors
from ..errors import NonRetryableError
from . import conversion
from .encoding import clean, encode

ERROR_BYTES: int = 16_000
MESSAGE_BYTES: int = 4_000
FIELD_BYTES: int = 4_000
# Python 3.10 has no exception groups.
_GROUP: Any = getattr(builtins, "BaseExceptionGroup", ())
# State that built-in exceptions keep outside of `__dict__`.
_SLOTS: tuple[str, ...] = ("errno", "strerror", "filename", "filename2", "name", "path")


class UnknownError(Exception):
    """A stored exception cannot be rebuilt."""


def members_of(error: BaseException) -> list[BaseException]:
    return list(error.exceptions) if isinstance(error, _GROUP) else []


def message_of(error: BaseException) -> str:
    try:
        return str(error)
    except Exception:
        return "(the exception's __str__ has failed)"


def traceback_of(error: BaseException) -> str:
    """Leaves out the frames of this package, which would be two thirds of the text."""
    trace = traceback.TracebackException(*from_user_code(error))
    _remove_own_frames(trace)
    return "".join(trace.format())


def from_user_code(error: BaseException) -> tuple[type[BaseException], BaseException, TracebackType | None]:
    """The `exc_info` of an agent's error, without the frames through which the worker has called the agent."""
    for member in members_of(error):
        member.__traceback__ = from_user_code(member)[2]
    trace = error.__traceback__
    while trace and (_is_own_file(trace.tb_frame.f_code.co_filename) or _is_runner(trace.tb_frame)):
        trace = trace.tb_next
    return type(error), error, trace


def _is_runner(frame: FrameType) -> bool:
    return str(frame.f_globals.get("__name__")).partition(".")[0] in ("asyncio", "concurrent", "contextlib", "uvloop")


def _remove_own_frames(trace: traceback.TracebackException) -> None:
    trace.stack[:] = [frame for frame in trace.stack if not _is_own_file(frame.filename)]
    for related in (trace.__cause__, trace.__context__, *(getattr(trace, "exceptions", None) or ())):
        if related is not None:
            _remove_own_frames(related)


def _is_own_file(path: str) -> bool:
    """True for the package's modules and private subpackages. The frames of adapters and `amas.testing` stay."""
    package = os.path.dirname(errors.__file__)
    directory = os.path.dirname(path)
    return directory == package or directory.startswith(os.path.join(package, "_"))


def describe(error: BaseException) -> dict[str, Any]:
    """Leaves out the largest attributes until the description fits."""
    description = _describe(error)
    fields = description["attributes"]
    for name in sorted(fields, key=lambda name: -len(encode(fields[name]))):
        if len(encode(description)) > ERROR_BYTES:
            fields[name] = {"partial": {}}
    if len(encode(description)) > ERROR_BYTES:
        return {"type": description["type"], "message": clean(description["message"], MESSAGE_BYTES // 4)}
    return description


def _describe(error: BaseException) -> dict[str, Any]:
    attributes = {name: value for name, value in vars(error).items() if name != "__notes__"}
    slots = [name for base in type(error).__mro__ for name in vars(base).get("__slots__", ()) if name[:2] != "__"]
    for name in (*slots, *_SLOTS) if isinstance(error, OSError | ImportError) else slots:
        if (value := getattr(error, name, None)) is not None:
            attributes[name] = value
    members = members_of(error)
    return {
        "type": type(error).__name__,
        "message": clean(message_of(error), MESSAGE_BYTES),
        "classes": [[base.__module__, base.__qualname__] for base in type(error).__mro__ if _is_error(base)],
        "args": [_store(value) for value in (error.args[:1] if members else error.args)],
        "attributes": {name: _store(value) for name, value in attributes.items()},
        "members": [_describe(member) for member in members],
    }


def _store(value: object) -> dict[str, Any]:
    """Of an object that cannot be stored, such as an HTTP response, it keeps the simple attributes."""
    with contextlib.suppress(Exception):
        stored = {"value": conversion.to_typed_json(value, Any)}
        if len(encode(stored)) <= FIELD_BYTES:
            return stored
    if isinstance(value, str):
        return {"value": clean(value, FIELD_BYTES // 2)}
    attributes = getattr(value, "__dict__", {})
    simple = {
        name: clean(item, FIELD_BYTES) if isinstance(item, str) else item
        for name, item in attributes.items()
        if name[:1] != "_" and (item is None or isinstance(item, str | int))
    }
    return {"partial": simple if len(encode(simple)) <= FIELD_BYTES else {}}


class _Partial:
    """Takes the place of an attribute that could not be stored."""

    def __init__(self, path: str, attributes: dict[str, object]) -> None:
        vars(self).update(attributes, _path=path)

    def __repr__(self) -> str:
        return f"<{self._path}, not stored>"

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        raise NonRetryableError(
            f"{self._path}.{name} is not stored with a checkpoint's error, so a replay cannot read it. "
            "Catch the error inside the checkpoint's function, and return what the agent needs."
        )


def rebuild(stored: dict[str, Any]) -> Exception:
    if "classes" not in stored:
        raise UnknownError("it was stored without its class")
    kind = _class_of(stored)
    args = tuple(_load(f"{stored['type']}.args", value) for value in stored["args"])
    if stored["members"]:
        args = (args[0], [rebuild(member) for member in stored["members"]])
    try:
        error = _instantiate(kind, args, stored)
        if clean(message_of(error), MESSAGE_BYTES) != stored["message"] and not _is_validation_error(kind):
            members = {"__str__": lambda _: stored["message"], "__module__": kind.__module__}
            error = _instantiate(type(kind.__name__, (kind,), members), args, stored)
    except Exception as problem:
        raise UnknownError(f"{kind.__qualname__} cannot be created without its constructor: {problem}") from None
    return error


def _instantiate(kind: Any, args: tuple[object, ...], stored: dict[str, Any]) -> Exception:
    """Does not call a constructor of user code, whose parameters often differ from `args`."""
    if _is_validation_error(kind):
        details = {"type": "value_error", "input": None, "ctx": {"error": stored["message"]}}
        return cast(Exception, kind.from_exception_data(stored["type"], [details]))
    native = next(base for base in kind.__mro__ if base.__module__ == "builtins" and _is_error(base))
    error: Exception = native.__new__(kind, *args)
    with contextlib.suppress(TypeError):
        native.__init__(error, *args)
    BaseException.__setattr__(error, "args", args)
    for name, value in stored["attributes"].items():
        with contextlib.suppress(AttributeError):
            BaseException.__setattr__(error, name, _load(f"{stored['type']}.{name}", value))
    return error


def _is_validation_error(kind: type) -> bool:
    """pydantic's error can be created only by its own factory."""
    return kind.__module__.startswith("pydantic_core") and hasattr(kind, "from_exception_data")


def _load(path: str, stored: dict[str, Any]) -> object:
    return conversion.from_typed_json(stored["value"], Any) if "value" in stored else _Partial(path, stored["partial"])


def _class_of(stored: dict[str, Any]) -> type:
    """A class whose module is not loaded cannot be named by an `except`, so its loaded bases are enough."""
    found: list[type] = []
    for module, name in stored["classes"]:
        if kind := _find(module, name):
            if not any(issubclass(earlier, kind) for earlier in found):
                found.append(kind)
        elif module in sys.modules and not found:
            raise UnknownError(f"the class {module}.{name} does not exist")
    if not found or not issubclass(found[0], Exception):
        raise UnknownError("none of its classes is loaded")
    module, name = stored["classes"][0]
    if (found[0].__module__, found[0].__qualname__) == (module, name):
        return found[0]
    return type(stored["type"], tuple(found), {"__module__": module})


def _find(module: str, name: str) -> type | None:
    # `vars` avoids a module's `__getattr__`, which may import.
    direct = vars(sys.modules[module]).get(name) if module in sys.modules else None
    if isinstance(direct, type) and _is_error(direct):
        return direct
    candidates = [kind for kind in conversion.subclasses(BaseException) if kind.__qualname__ == name]
    candidates = [kind for kind in candidates if kind.__module__ == module]
    if len(candidates) > 1:
        # A class that is defined inside a function exists once for each call of it.
        for value in _local_variables():
            if any(value is kind for kind in candidates):
                return value if isinstance(value, type) else None
    return candidates[-1] if candidates else None


def _local_variables() -> Iterator[object]:
    frame = inspect.currentframe()
    while frame:
        if frame.f_globals is not globals():
            yield from list(frame.f_locals.values())
        frame = frame.f_back


def _is_error(kind: type) -> bool:
    return issubclass(kind, BaseException)
