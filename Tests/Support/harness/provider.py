"""A provider with OpenAI's chat API that follows scripts and records its requests."""

import json
import re
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Json = dict[str, Any]
INPUT_PRICE, OUTPUT_PRICE = 3, 15
# A call is a tool's name and its arguments. A turn is the final text, calls, or a function from the request to either.
Calls = list[tuple[str, object]]
Turn = str | Calls | Callable[[Json], "str | Calls"]


def turn_of(request: Json) -> int:
    return 1 + sum(message["role"] == "assistant" for message in request["messages"])


@dataclass
class Script:
    turns: list[Turn]
    requests: list[Json] = field(default_factory=list)
    usages: list[Json] = field(default_factory=list)
    # Reported for every turn, if it is set.
    prompt_tokens: int = 0
    # The first request for this turn is held until `released`, and then dropped without a response.
    held_turn: int = 0
    held: threading.Event = field(default_factory=threading.Event)
    released: threading.Event = field(default_factory=threading.Event)

    @property
    def requested_turns(self) -> list[int]:
        return [turn_of(request) for request in self.requests]

    @property
    def tools(self) -> dict[str, Json]:
        return {tool["function"]["name"]: tool["function"] for tool in self.requests[-1]["tools"]}

    @property
    def tool_messages(self) -> list[str]:
        return [message["content"] for message in self.requests[-1]["messages"] if message["role"] == "tool"]

    @property
    def results(self) -> list[tuple[str, bool]]:
        """The text and the error flag of each result in the last request. All must be delimited JSON strings."""
        pattern = r'<tool_result( error="true")?>\n("[^<>\n]*")\n</tool_result>'
        matches = [re.fullmatch(pattern, message) for message in self.tool_messages]
        assert all(matches), self.tool_messages
        return [(json.loads(match[2]), bool(match[1])) for match in matches if match]

    def respond(self, request: Json) -> Json | None:
        self.requests.append(request)
        number = turn_of(request)
        if number == self.held_turn and not self.held.is_set():
            self.held.set()
            self.released.wait()
            return None
        turn = self.turns[number - 1]
        turn = turn(request) if callable(turn) else turn
        message: Json = {"role": "assistant", "content": turn if isinstance(turn, str) else None}
        if not isinstance(turn, str):
            functions = [{"name": name, "arguments": json.dumps(arguments)} for name, arguments in turn]
            message["tool_calls"] = [
                {"id": f"call_{number}_{place}", "type": "function", "function": function}
                for place, function in enumerate(functions)
            ]
        # By default no two turns have the same usage, so a sum shows which were counted.
        usage = {"prompt_tokens": self.prompt_tokens or 100 + 2**number, "completion_tokens": 10 + number}
        self.usages.append(usage)
        reason = "stop" if isinstance(turn, str) else "tool_calls"
        return {"choices": [{"message": message, "finish_reason": reason}], "usage": usage}


class Handler(BaseHTTPRequestHandler):
    server: "Provider"

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        names = [tool["function"]["name"] for tool in request.get("tools", [])]
        script = self.server.script_for(request)
        if script is None:
            self.send_error(400, "no script for this prompt")
        elif len(set(names)) < len(names) or not all(re.fullmatch(r"[A-Za-z0-9_-]{1,64}", name) for name in names):
            self.send_error(400, "invalid or duplicate tool name")
        elif response := script.respond(request):
            body = json.dumps(response).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class Provider(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        # By the first line of the agent's prompt, or by the task's title.
        self.scripts: dict[str, Script] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def script_for(self, request: Json) -> Script | None:
        title = re.search(r'"title":"(.*?)"', "".join(message["content"] for message in request["messages"][1:2]))
        by_title = self.scripts.get(title[1]) if title else None
        return self.scripts.get(request["messages"][0]["content"].partition("\n")[0]) or by_title

    @property
    def setting(self) -> str:
        url = f"http://127.0.0.1:{self.server_port}/v1"
        prices = {"input_usd_per_million_tokens": INPUT_PRICE, "output_usd_per_million_tokens": OUTPUT_PRICE}
        return json.dumps([{"id": "mock", "tier": 1, "dialect": "openai", "base_url": url, "model": "mock", **prices}])
