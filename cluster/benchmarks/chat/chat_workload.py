"""The turn and the clients of all sides. As a script, it runs turns without any durability."""

import contextlib
import http.client
import json
import os
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

Message = dict[str, Any]
# Takes a conversation's key and a message, and yields the reply's tokens.
Turn = Callable[[str, str], Iterable[str]]

TOKENS: int = 100
SLOTS: int = 64
HISTORY_ITEMS: int = 20
WARM_UP_TURNS: int = 2
TOOL: Message = {
    "type": "function",
    "function": {"name": "find_order", "parameters": {"type": "object", "properties": {"id": {"type": "string"}}}},
}
_thread: threading.local = threading.local()


def _request(base_url: str, key: str, messages: list[Message], stream: bool) -> http.client.HTTPResponse:
    """A vendor's SDK would cost each side more CPU time than what is compared."""
    url = urlsplit(base_url)
    body = json.dumps({"model": "auto", "messages": messages, "tools": [TOOL], "stream": stream}).encode()
    headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}

    def send(connection: http.client.HTTPConnection) -> http.client.HTTPResponse:
        _thread.connection = connection
        connection.request("POST", f"{url.path}/chat/completions", body, headers)
        response = connection.getresponse()
        if response.status != 200:
            raise RuntimeError(f"the model call got {response.status}: {response.read()!r}")
        return response

    if hasattr(_thread, "connection"):
        # The server closes a connection that was idle during another side's measurement.
        with contextlib.suppress(ConnectionError):
            return send(_thread.connection)
    return send(http.client.HTTPConnection(url.netloc))


def choose_tool(base_url: str, key: str, messages: list[Message]) -> Message:
    return dict(json.load(_request(base_url, key, messages, stream=False))["choices"][0]["message"])


def find_order(choice: Message) -> Message:
    return {"role": "tool", "tool_call_id": choice["tool_calls"][0]["id"], "content": "It was shipped yesterday."}


def reply_tokens(base_url: str, key: str, messages: list[Message]) -> Iterator[str]:
    response = _request(base_url, key, messages, stream=True)
    rest = b""
    while piece := response.read1():
        *events, rest = (rest + piece).split(b"\n\n")
        for event in events:
            choices = json.loads(event.removeprefix(b"data: "))["choices"] if event.startswith(b"data: {") else []
            if choices and (token := choices[0]["delta"].get("content")):
                yield token


def mock_provider() -> tuple[str, str]:
    """The base URL and the key."""
    return os.environ["MOCK_URL"], "sk-simulator"


def with_local_history(run: Callable[[list[Message]], Iterable[str]]) -> Turn:
    histories: dict[str, list[Message]] = {}

    def turn(key: str, text: str) -> Iterator[str]:
        messages = [*histories.get(key, [])[-HISTORY_ITEMS:], {"role": "user", "content": text}]
        reply = ""
        for token in run(messages):
            reply += token
            yield token
        histories[key] = [*messages, {"role": "assistant", "content": reply}]

    return turn


def _busy_seconds() -> float:
    """The CPU time of the whole machine."""
    user, nice, system, _, _, interrupts, soft_interrupts = map(int, Path("/proc/stat").read_text().split()[1:8])
    return (user + nice + system + interrupts + soft_interrupts) / os.sysconf("SC_CLK_TCK")


def load(turn: Turn) -> None:
    """Each client is a thread with a conversation. The last arguments are the number of clients and the seconds."""
    clients, seconds = map(int, sys.argv[-2:])

    def time_to_first_token(key: str) -> float:
        sent = time.perf_counter()
        arrivals = [time.perf_counter() for _ in turn(key, f"Where is order {uuid.uuid4()}?")]
        if len(arrivals) != TOKENS:
            raise RuntimeError(f"a reply has {len(arrivals)} tokens instead of {TOKENS}")
        return arrivals[0] - sent

    def repeat(key: str) -> list[float]:
        times = []
        while time.perf_counter() < start + seconds:
            times.append(time_to_first_token(key))
        return times

    keys = [uuid.uuid4().hex for _ in range(clients)]
    for _ in range(WARM_UP_TURNS):
        time_to_first_token(keys[0])
    with ThreadPoolExecutor(clients) as pool:
        start = time.perf_counter()
        busy = _busy_seconds()
        times = [each for own in pool.map(repeat, keys) for each in own]
        print(json.dumps({"seconds": time.perf_counter() - start, "cpu": _busy_seconds() - busy, "first_token": times}))


def plain_turn(messages: list[Message]) -> Iterator[str]:
    choice = choose_tool(*mock_provider(), messages)
    return reply_tokens(*mock_provider(), [*messages, choice, find_order(choice)])


if __name__ == "__main__":
    load(with_local_history(plain_turn))
