"""The history's item for a framework's run that has ended without a result.

It is built from the notes that the adapter has stored during the run, and never from the turn's message, which the
agent may have rejected or masked. A note has `run`, `number`, `place`, and any of `message`, `call` and `outputs`.
"""

from collections.abc import Iterable
from typing import Any

from .._replay.identity import digest
from .._values.encoding import clean, encode

Json = dict[str, Any]

# The topic of the attachments that are notes.
TOPIC: str = "memory"
# The member that marks an item. Its value is an ID.
UNFINISHED: str = "unfinished_run"
# The member that is true if finished calls may be missing because of a limit.
PARTIAL: str = "is_partial"
WITHHELD: str = "(withheld)"
# Without these limits, one large unfinished turn would make every later turn fail too.
TEXT_BYTES: int = 8 << 10
RECOVERED_BYTES: int = 256 << 10
# The limit of a text once half of `RECOVERED_BYTES` is used.
SHORT_TEXT_BYTES: int = 128


def is_unfinished_run(item: object) -> bool:
    return isinstance(item, dict) and UNFINISHED in item


def items_of(task_id: str, notes: Iterable[Json], has_failed: bool, is_partial: bool = False) -> list[Json]:
    """One item for each run that leaves something to remember."""
    runs: dict[str, list[Json]] = {}
    for note in notes:
        runs.setdefault(note["run"], []).append(note)
    items = []
    for run, own_notes in runs.items():
        item = _item(digest(f"{task_id} {run}"), sorted(own_notes, key=lambda note: note["number"]))
        if has_failed and not item["calls"]:
            # The message itself may be what the provider has rejected.
            item["message"] = WITHHELD
        if is_partial:
            item[PARTIAL] = True
        if is_partial or item["calls"] or item["message"] != WITHHELD:
            items.append(item)
    return items


def within_limit(items: list[Json]) -> list[Json]:
    """The newest take precedence. Texts are shortened before any call is left out."""
    kept: list[Json] = []
    used = 0

    def fit(entry: Json, *texts: str) -> Json:
        nonlocal used
        if used > RECOVERED_BYTES // 2:
            entry = entry | {name: shortened(entry[name], SHORT_TEXT_BYTES) for name in texts}
        used += len(encode(entry))
        return entry

    for item in reversed(items):
        if used < RECOVERED_BYTES:
            kept.insert(0, fit({**item, "calls": []}, "message"))
        else:
            kept[0][PARTIAL] = True
        for call in reversed(item["calls"]):
            if used < RECOVERED_BYTES:
                kept[0]["calls"].insert(0, fit(call, "arguments", "output"))
            else:
                kept[0][PARTIAL] = True
    return kept


def shortened(text: str, limit: int = TEXT_BYTES) -> str:
    kept = clean(text, limit)
    return kept if len(kept) == len(text) else f"{kept} (truncated)"


def message_in(notes: list[Json]) -> str | None:
    """None unless the run's input has passed its guardrails."""
    return next((note["message"] for note in reversed(notes) if "message" in note), None)


def key_of(call: Json) -> str:
    """A function that runs again notes its calls again. A graph's node may have several."""
    return f"{call['checkpoint']} {call['id']}"


def _item(run_id: str, notes: list[Json]) -> Json:
    message = message_in(notes)
    finished = {key_of(note["call"]): note["call"] for note in notes if "call" in note}
    outputs = {name: output for note in notes for name, output in note.get("outputs", {}).items()}
    # A finished tool stands for the tools of its sub-agent.
    prefixes = tuple(f"{call['checkpoint']}/" for call in finished.values())
    calls = [
        {"tool": call["tool"], "arguments": call["arguments"], "output": outputs.get(name, call["output"])}
        for name, call in finished.items()
        if not name.startswith(prefixes)
    ]
    if message is None:
        # Both may quote the input.
        calls = [call | {"arguments": "{}", "output": WITHHELD} for call in calls]
    return {UNFINISHED: run_id, **notes[-1]["place"], "message": message or WITHHELD, "calls": calls}
