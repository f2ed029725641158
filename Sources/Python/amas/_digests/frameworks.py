"""Recognises libraries, and the data of agent frameworks that is new in each run and so says nothing about a call."""

import sys
from collections.abc import Mapping
from typing import Any

_PACKAGES: frozenset[str] = frozenset({"agents", "langchain", "langchain_core", "langgraph", "pydantic_ai"})
# An object with one of these describes a run: its IDs, counters and times.
_RUN_FIELDS: frozenset[str] = frozenset({"run_id", "parent_run_id", "trace_id", "tool_call_id"})
# What the user or the model has put into such an object.
_USER_FIELDS: tuple[str, ...] = ("deps", "context", "tool_arguments", "content", "parts")
# The dictionaries in LangGraph's `config` have one of these.
_CONFIG_KEYS: frozenset[str] = frozenset({"checkpoint_ns", "langgraph_node"})


def has_message_id(value: object, fields: Mapping[Any, object]) -> bool:
    """Frameworks give each chat message a random `id`."""
    return "content" in fields and ("role" in fields or is_framework_object(value))


def is_run_config(fields: Mapping[Any, object]) -> bool:
    return not fields.keys().isdisjoint(_CONFIG_KEYS)


def without_run_data(value: object, fields: Mapping[Any, object]) -> Mapping[Any, object]:
    if is_run_config(fields):
        return {}
    if not is_framework_object(value):
        return fields
    if not fields.keys().isdisjoint(_RUN_FIELDS):
        return {name: fields[name] for name in _USER_FIELDS if name in fields}
    return {name: field for name, field in fields.items() if not str(name).startswith("_")}


def is_framework_object(value: object) -> bool:
    return is_framework_module(type(value).__module__)


def is_framework_module(name: str) -> bool:
    return name.partition(".")[0] in _PACKAGES


def is_library_module(name: str, own_package: str) -> bool:
    package = name.partition(".")[0]
    is_installed = "-packages" in str(getattr(sys.modules.get(name), "__file__", ""))
    return package not in (own_package, "amas") and (is_installed or package in sys.stdlib_module_names)
