"""A seeded property: between equal dialects, only the model and the key change."""

import json
import os
import random

import pytest
from dialects import PATHS, RENDERERS, SIGNATURE, Turn, request_for

SEEDS = range(300 if os.environ["TEST_ALL"] == "yes" else 25)
WORDS = ["plain", " ", "\n", "\r\n", '"', "\\", "<b>", "é", "e\u0301", "日本", "😀", "\u2028", "\0", "data: ", "{}"]
MARKER = {"cache_control": {"type": "ephemeral", "ttl": "1h"}}
PDF = "JVBERi0xLjQKJSVFT0YK"


class Generator(random.Random):
    def text(self):
        return "a" + "".join(self.choices(WORDS, k=self.randrange(8)))

    def value(self, depth=2):
        if depth and self.random() < 0.4:
            values = [self.value(depth - 1) for _ in range(self.randrange(3))]
            return self.choice([values, {self.text(): value for value in values}])
        return self.choice([None, True, 1.0, -0.0, 1e-7, 10**30, self.randrange(1000), self.text()])

    def extended(self, value):
        """Adds unknown members at every level."""
        if isinstance(value, list):
            return [self.extended(element) for element in value]
        if not isinstance(value, dict):
            return value
        members = [(name, self.extended(member)) for name, member in value.items()]
        if self.random() < 0.4:
            members.append((f"future_{self.randrange(100)}", self.value()))
        self.shuffle(members)
        return dict(members)

    def turn(self):
        calls = [("write", {"file_id": self.value()}) for _ in range(self.randrange(3))]
        return Turn(self.text(), calls, self.choice([None, "", self.text()]), piece_length=self.randrange(1, 30))

    def chat(self):
        message = RENDERERS["chat"](self.turn())[0]["choices"][0]["message"]
        file = {"type": "file", "file": {"file_data": f"data:application/pdf;base64,{PDF}"}}
        return [
            message,
            {"role": "tool", "tool_call_id": "call_1_0", "content": self.text()},
            {"role": self.choice(["system", "developer"]), "content": self.text()},
            {"role": "user", "name": "reader", "content": [{"type": "text", "text": self.text(), **MARKER}, file]},
        ]

    def messages(self):
        blocks = RENDERERS["messages"](self.turn())[0]["content"]
        document = {"type": "document", "source": {"type": "base64", "media_type": "application/pdf", "data": PDF}}
        content = [document, {"type": "tool_reference", "tool_name": "write"}, {"type": "future_block"}]
        return [
            {"role": "assistant", "content": [{"type": "redacted_thinking", "data": SIGNATURE}, *blocks]},
            {"role": "user", "content": [{"type": "tool_result", "tool_use_id": "call_1_0", "content": content}]},
            {"role": "system", "content": [{"type": "text", "text": self.text(), **MARKER}]},
        ]

    def responses(self):
        tools = [{"type": "namespace", "name": "functions", "tools": [{"type": "custom", "name": "exec"}]}]
        return [
            *RENDERERS["responses"](self.turn())[0]["output"],
            {"type": "function_call_output", "call_id": "call_1_0", "output": self.text()},
            {"type": "additional_tools", "role": "developer", "tools": tools},
            {"role": "developer", "content": [{"type": "input_text", "text": self.text()}]},
            {"type": "future_item"},
        ]

    def request(self, dialect, stream):
        body = request_for(dialect, self.text(), model=dialect, stream=stream, temperature=1.0, top_p=0.5)
        for _ in range(self.randrange(4)):
            body["input" if dialect == "responses" else "messages"] += getattr(self, dialect)()
        if dialect == "chat" and stream:
            body["stream_options"] = {"include_usage": True}
        return self.extended(body)


@pytest.mark.parametrize("stream", [False, True])
@pytest.mark.parametrize("dialect", PATHS)
def test_requests_and_responses_are_unchanged(post, vendor, dialect, stream):
    for seed in SEEDS:
        generator = Generator(seed)
        body = generator.request(dialect, stream)
        whole, events = response = generator.extended(list(RENDERERS[dialect](generator.turn())))
        vendor.reset()
        vendor.respond = lambda _, response=response: response
        text = json.dumps(body, ensure_ascii=seed % 2 == 0, indent=generator.choice([None, 1]))
        exchange = post(dialect, text.encode())
        received = list(exchange.events()) if stream else exchange.json()
        # As text, the comparison includes the order of members and the spelling of numbers.
        assert json.dumps(received) == json.dumps(events if stream else whole), f"seed {seed}"
        sent = [json.dumps(request.body) for request in vendor.requests]
        assert sent == [json.dumps(body | {"model": "served"})], f"seed {seed}"
        assert not exchange.dropped, f"seed {seed}"
