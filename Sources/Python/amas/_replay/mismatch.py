"""Describes how a call differs from a stored one."""

from .._digests.arguments import split_digests, variable_names
from .._digests.details import DIGESTS_PER_VARIABLE
from .entry import Entry, Identified
from .identity import Identity
from .tree import Call


class AmbiguousCall(Exception):
    """It cannot be known whether a stored checkpoint belongs to a call."""

    def __init__(self, call: Identified, entry: Entry) -> None:
        assert entry.identity
        if entry.taken_by and entry.taken_by is not call:
            problem = f"but {entry.taken_by.identity.describe()} has already replayed it"
            relation = "has the arguments of"
        else:
            problem = "so the replay cannot tell whether they are the same call"
            relation = "has other arguments than"
        super().__init__(
            f"{call.identity.describe()} {relation} the stored checkpoint {entry.name!r} "
            f"({entry.identity.describe()}), {problem}. They differ in "
            f"{difference(entry.taken_by or call, entry.identity)}. The agent's code may have changed. If it has not, "
            "identify each call with amas.Checkpoint(name, key=...), or compute arguments that change between "
            "attempts inside a checkpoint."
        )


def describe_change(call: Call, stored: Identity, title: str) -> str:
    """For a call that the matcher has given a checkpoint of another version. `title` names that checkpoint."""
    if call.identity.notes.is_framework or not call.has_key:
        return f"{call.identity.describe()} has another input than {title}, and may be another call."
    has_other_arguments = call.is_matched_by_name or call.removed_call
    changed = difference(call, stored) if has_other_arguments else "its function or the objects that it passes"
    verb = "differs" if has_other_arguments or stored.notes.code else "may differ"
    return (
        f"{call.identity.describe()} {verb} from {title} in {changed}. If it is the same call, use "
        f"amas.Checkpoint({call.options.name!r}, may_change=True). If it is another one, rename it."
    )


def difference(call: Identified, stored: Identity) -> str:
    """Names the variables that differ, by the most reliable digests that show any."""
    current = call.identity
    names = variable_names(call.function, *call.signature) if isinstance(call, Call) else []
    comparisons = [
        (split_digests(stored.notes.arguments), split_digests(current.notes.arguments), 1),
        (stored.subjects, current.subjects, 1),
        (stored.details, current.details, DIGESTS_PER_VARIABLE),
    ]
    for old, new, width in comparisons:
        if old and new and len(old) != len(new):
            return "the number of their arguments"
        pairs = enumerate(zip(old, new, strict=False))
        positions = {index // width for index, pair in pairs if all(pair) and pair[0] != pair[1]}
        if differing := [name for position, name in enumerate(names) if position in positions]:
            return " and ".join(differing)
    return " or ".join(names) or "the number of their arguments"
