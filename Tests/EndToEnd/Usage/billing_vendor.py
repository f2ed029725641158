"""A mock vendor with random prices, delays and failures, which keeps its own bill."""

import collections
import contextlib
import dataclasses
import json
import random
import select
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

MODELS = ["model-a", "model-b", "model-c"]
LONGEST_RESPONSE = 8000


@dataclasses.dataclass
class Charge:
    burst: str
    tokens: int
    dollars: float
    is_reported: bool


class BillingVendor(ThreadingHTTPServer):
    """Two providers serve each model. A prompt starts with its burst, its seed and its intent."""

    request_queue_size = 256

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        draw = random.Random(0)
        self.prices = {
            f"{model}-{tier}": (round(draw.uniform(1, 10), 2), round(draw.uniform(5, 30), 2))
            for model in MODELS
            for tier in (1, 2)
        }
        self.lock = threading.Lock()
        self.attempts = collections.Counter()
        self.charges = {}
        self.running = set()
        # The streams whose first chunk has reached a client that stays. The vendor generates no more of the others.
        self.followed = set()
        # The calls with the intent "hold" wait for this.
        self.released = threading.Event()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    @property
    def setting(self):
        def provider(name, model, tier, **fields):
            url = f"http://127.0.0.1:{self.server_port}/{name}"
            return {"id": name, "model": model, "tier": tier, "dialect": "openai", "base_url": url, **fields}

        providers = [provider("unpriced", "unpriced-model", 1)]
        for name, (input_price, output_price) in self.prices.items():
            model, tier = name.rsplit("-", 1)
            fields = {"input_usd_per_million_tokens": input_price, "output_usd_per_million_tokens": output_price}
            if model != MODELS[0]:
                fields["max_output_tokens"] = LONGEST_RESPONSE
            providers.append(provider(name, model, int(tier), idle_timeout_seconds=300, **fields))
        return json.dumps(providers)

    def bill(self, burst=None):
        """The charges by request ID."""
        return {name: charge for name, charge in self.charges.copy().items() if burst in (None, charge.burst)}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        prompt = request["messages"][-1]["content"]
        self.burst, seed, self.intent = prompt.split()[:3]
        with self.server.lock:
            self.server.attempts[self.burst, seed] += 1
            attempt = f"{seed}-{self.server.attempts[self.burst, seed]}"
        self.id = f"{self.burst}-{attempt}"
        self.server.running.add(self.id)
        try:
            with contextlib.suppress(ConnectionError):
                self.serve(request, len(prompt) // 4, random.Random(attempt))
        finally:
            self.server.running.remove(self.id)

    def serve(self, request, prompt_tokens, draw):
        fault = draw.choices([None, "error", "cut", "slow"], [77, 10, 10, 3])[0]
        if fault == "error":
            self.send_error(500)
            return
        self.charge(prompt_tokens, 0, is_reported=False)
        time.sleep(0.6 if fault == "slow" else draw.uniform(0, 0.05))
        if fault == "cut":
            self.begin("application/json", length=999)
            self.wfile.write(b'{"choices')
            return
        if self.intent == "hold":
            self.server.released.wait()
        is_stream = request.get("stream")
        if is_stream:
            self.begin("text/event-stream")
            self.send_event(json.dumps({"choices": [{"index": 0, "delta": {"content": f"<{self.id}>"}}]}))
        # A response that is not streamed is billed in full, also if its client has left.
        while is_stream and self.id not in self.server.followed:
            if select.select([self.connection], [], [], 0.01)[0]:
                return
        limit = min(request.get("max_tokens") or LONGEST_RESPONSE, LONGEST_RESPONSE)
        counts = int(prompt_tokens * draw.uniform(0.8, 1.6)), min(limit, draw.randint(2, 2 * limit))
        self.charge(*counts, is_reported=True)
        choice = {"index": 0, "delta" if is_stream else "message": {"content": "ok"}, "finish_reason": "stop"}
        body = json.dumps({"choices": [choice], "usage": {"prompt_tokens": counts[0], "completion_tokens": counts[1]}})
        if is_stream:
            self.send_event(body)
            self.send_event("[DONE]")
        else:
            self.begin("application/json", length=len(body))
            self.wfile.write(body.encode())

    def charge(self, input_tokens, output_tokens, is_reported):
        input_price, output_price = self.server.prices.get(self.path.split("/")[1], (0, 0))
        dollars = (input_tokens * input_price + output_tokens * output_price) / 1e6
        self.server.charges[self.id] = Charge(self.burst, input_tokens + output_tokens, dollars, is_reported)

    def begin(self, media_type, length=None):
        self.send_response(200)
        self.send_header("Content-Type", media_type)
        self.send_header("X-Request-Id", self.id)
        if length:
            self.send_header("Content-Length", str(length))
        self.end_headers()

    def send_event(self, data):
        self.wfile.write(f"data: {data}\n\n".encode())

    def log_message(self, *_):
        pass
