"""A model that follows the script in its prompt. As with a real one, no two responses have the same IDs."""

import itertools
import json
import threading

from dialects import RENDERERS, Turn
from vendor import Handler, Vendor


def script(*turns):
    """Each turn is a list of calls, and each call a tool and its arguments. The last turn lists the results."""
    return json.dumps(turns)


def orders(tool, *names):
    return [(tool, {"order": name}) for name in names]


def text_of(message):
    content = message["content"]
    return content if isinstance(content, str) else "".join(part["text"] for part in content)


class EmbeddingHandler(Handler):
    def do_POST(self):
        if not self.path.endswith("/embeddings"):
            return super().do_POST()
        self.server.requests.append(self.rfile.read(int(self.headers["Content-Length"])))
        data = [{"index": 0, "embedding": [next(self.server.numbers)]}]
        return self.send_json(200, {"data": data, "model": "vectors", "usage": {"prompt_tokens": 1}})


class ScriptedModel(Vendor):
    def __init__(self):
        super().__init__()
        self.RequestHandlerClass = EmbeddingHandler

    def reset(self):
        super().reset()
        self.respond = self.follow_script
        self.numbers = itertools.count(1)
        self.narrates = True
        # The response with this number stops, a streamed one in its middle, until `released` is set.
        self.held = None
        self.released = threading.Event()

    def follow_script(self, request):
        number = next(self.numbers)
        messages = request.body["messages"]
        start = max(index for index, message in enumerate(messages) if message["role"] == "user")
        prompt = text_of(messages[start])
        turn = Turn(f"Sample {number}.", number=number)
        if prompt.startswith("["):
            done = sum(bool(message.get("tool_calls")) for message in messages[start:])
            results = sorted(text_of(message) for message in messages[start:] if message["role"] == "tool")
            calls = [*json.loads(prompt), []][done]
            turn = Turn(f"Turn {done + 1}. " * self.narrates if calls else " ".join(results), calls, number=number)
        whole, events = RENDERERS[request.dialect](turn)
        if number == self.held:
            events.insert(len(events) // 2, self.released)
            if not request.body.get("stream"):
                self.released.wait()
        return whole, events

    def handle_error(self, *_):
        """The tests close connections in the middle of responses."""
