"""Digests are stored, so their fast paths must give the results of the general code."""

import random
import uuid

from amas._digests import details, fingerprint, prefixes, subjects

NAMES = ["role", "content", "id", "pk", "api_key", "tool_call_id", "a", "é"] * 4 + ["langgraph_node"]
TEXTS = ["", "user", "at 12:30:45.5", "2026-01-02T03:04:05.123456Z", "a1" * 8, "a1" * 7 + "b", "long " * 300, "\ud800"]
TEXTS += [str(uuid.UUID(int=7)), str(uuid.UUID("a" * 32)), "é1" * 8, "à 12:30:45", "é è", " "]


def generated_value(source):
    def record():
        fields = TEXTS if source.random() < 0.9 else [*TEXTS, 1, None, ["a"]]
        return {name: source.choice(fields) for name in source.sample(NAMES, source.randrange(6))}

    # The longest list exhausts the budgets, and the deepest nesting passes the limit.
    length = source.choices([0, 3, 30, 450], [8, 8, 8, 1])[0]
    value = [record() for _ in range(length)] or record()
    for _ in range(source.choice([0, 0, 0, 1, 9, 10, 11, 12])):
        value = [value]
    return value


def digests_of(value):
    cache = prefixes.PrefixCache()
    return (
        fingerprint.fingerprint(print, (value,), {}, cache)[:3],
        fingerprint.fingerprint(lambda: value, (), {}, cache)[:3],
        subjects.subjects_of([value], cache),
        details.DetailIndex().read([value], details.ContentReader()),
    )


def test_the_fast_paths_change_no_digest(monkeypatch):
    values = [generated_value(random.Random(seed)) for seed in range(400)]
    fast = list(map(digests_of, values))
    for module in details, fingerprint, prefixes, subjects:
        monkeypatch.setattr(module, "is_text_record", lambda _: False)
    for module in details, subjects:
        monkeypatch.setattr(module, "may_be_generated", lambda _: True)
    assert list(map(digests_of, values)) == fast
