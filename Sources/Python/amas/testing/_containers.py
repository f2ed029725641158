"""Finds the lists, dictionaries and sets that a checkpoint's function could fill."""

from collections import deque
from collections.abc import Iterable, Iterator, Sized
from itertools import islice
from typing import cast

from .._digests.fingerprint import Opaque, attributes_of
from .._digests.frameworks import is_library_module

MOST_MEMBERS: int = 100
_COLLECTIONS: tuple[type, ...] = (list, dict, set, deque)


def collections_in(variables: Iterable[object], own_package: str) -> Iterator[Sized]:
    """The variables themselves, the values of dictionaries, and the attributes of the agent's own objects."""
    for variable in variables:
        for each in variable, *_members(variable, own_package):
            # A mock or a proxy can pass `isinstance` without having a length.
            if issubclass(type(each), _COLLECTIONS):
                yield cast(Sized, each)


def _members(variable: object, own_package: str) -> list[object]:
    module = str(type(variable).__module__)
    try:
        if type(variable) is dict:
            return list(islice(variable.values(), MOST_MEMBERS))
        if isinstance(variable, Opaque) or module.startswith("amas.") or is_library_module(module, own_package):
            return []
        return list(islice(attributes_of(variable).values(), MOST_MEMBERS))
    except Exception:
        # Another thread has changed a dictionary, or an object has a faulty attribute.
        return []
