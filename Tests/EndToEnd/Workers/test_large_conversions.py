"""JSON functions hold the GIL, so a worker converts large values one at a time, and sends heartbeats in between."""

import asyncio
import dataclasses
import json
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from amas._transport.endpoints import Transport
from amas._values.encoding import LARGE_JSON_BYTES
from amas.outcome import _encode_result

TEXT = "x" * LARGE_JSON_BYTES


@dataclasses.dataclass
class Page:
    text: str


def plain_page():
    return {"text": TEXT}


def typed_page() -> Page:
    return Page(TEXT)


@pytest.fixture
def overlaps(monkeypatch):
    """For each conversion of a page, whether another one was running."""
    running = threading.Lock()
    seen = []

    def watch(convert):
        def watched(coder, given):
            result = convert(coder, given)
            if plain_page() in (given, result):
                seen.append(running.locked())
                with running:
                    threading.Event().wait(0.05)
            return result

        return watched

    monkeypatch.setattr(json.JSONEncoder, "encode", watch(json.JSONEncoder.encode))
    monkeypatch.setattr(json.JSONDecoder, "decode", watch(json.JSONDecoder.decode))
    return seen


def three_at_once(function):
    with ThreadPoolExecutor(3) as threads:
        return list(threads.map(lambda _: function(), range(3)))


@pytest.mark.parametrize("function", [plain_page, typed_page])
def test_checkpoints(run_in_memory, overlaps, function):
    async def agent(ctx):
        await asyncio.gather(*(ctx.astep(name, function) for name in "abc"))

    run_in_memory(agent)
    assert len(overlaps) >= 6 and not any(overlaps)


@pytest.mark.parametrize("function", [plain_page, typed_page])
def test_results(overlaps, function):
    three_at_once(lambda: _encode_result(function()))
    assert overlaps == [False] * 3


def test_the_values_of_a_replay(monkeypatch, overlaps):
    transport = Transport("http://127.0.0.1:1", "token", None)
    monkeypatch.setattr(transport, "fail_over", lambda *_: f'{{"text": "{TEXT}"}}'.encode())
    three_at_once(lambda: transport.call("POST", "/work/value", timeout=1, retry=lambda: False))
    assert overlaps == [False] * 3
