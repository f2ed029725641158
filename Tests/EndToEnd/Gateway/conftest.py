"""All tests share one cluster. It has one provider for each dialect, named after it, and some special ones."""

import contextlib
import http.client
import json
import os
from pathlib import Path

import pytest
from billing import PRICES
from dialects import PATHS, read_stream, read_whole
from harness import free_port_range, running_cluster
from vendor import Vendor

PROVIDERS = {
    "chat": {"dialect": "openai", "developer_role": True},
    "messages": {"dialect": "anthropic"},
    "responses": {"dialect": "openai_responses"},
    "both": {"dialect": "openai", "responses": True, "reasoning_effort_with_tools": "none"},
    "small": {"dialect": "openai", "max_output_tokens": 500, "images": False},
    "trusted": {"dialect": "anthropic", "allow_parameters": ["speed", "tools.web_search", "file_id"]},
    "storing": {"dialect": "openai_responses", "allow_parameters": ["store", "previous_response_id"]},
    "cloud": {"dialect": "anthropic", "platform": "bedrock_mantle", "model_name": "claude-opus-5-6-cloud"},
}
# The coding agents choose their tools and prompts by the model's name.
ALIASES = [f"{model}-{name}={name}" for model in ("claude-opus-5-6", "gpt-5.6-luna") for name in PATHS]


class Exchange:
    def __init__(self, dialect, response):
        self.dialect = dialect
        self.response = response
        self.status = response.status
        self.headers = response.headers
        self.dropped = set(filter(None, response.headers.get("X-Amas-Dropped-Parameters", "").split(", ")))

    def json(self):
        return json.load(self.response)

    def events(self):
        """Leaves out keep-alives."""
        assert self.status == 200, self.response.read()
        name = None
        for line in self.response:
            field, _, value = line.decode().rstrip("\n").partition(": ")
            if field == "event":
                name = value
            elif field == "data" and name != "ping":
                event = value if value == "[DONE]" else json.loads(value)
                assert self.dialect == "chat" or event["type"] == name
                yield event

    def turn(self):
        """The text and the arguments of the calls."""
        assert self.status == 200, self.response.read()
        if self.headers["Content-Type"] == "text/event-stream":
            return read_stream(self.dialect, list(self.events()))
        return read_whole(self.dialect, self.json())


@pytest.fixture(scope="session")
def server():
    with Vendor() as running:
        yield running
        running.shutdown()


@pytest.fixture(autouse=True)
def vendor(server):
    server.reset()
    return server


@pytest.fixture(scope="session")
def start_cluster(server):
    common = {"tier": 1, "base_url": f"{server.url}/v1", "model": "served", "api_key_env": "VENDOR_KEY", **PRICES}
    defaults = {
        "VENDOR_KEY": "made-up-vendor-key",
        "AMAS_PROVIDERS": json.dumps([{"id": name, **common, **own} for name, own in PROVIDERS.items()]),
        "AMAS_ROUTER_MODEL_ALIASES": ",".join(ALIASES),
        "AMAS_PRIVACY_TRUSTED_PROVIDERS": "trusted",
    }
    amas = Path(os.environ["TEST_AMAS"])
    return lambda *flags, **settings: running_cluster(amas, None, free_port_range(), *flags, **defaults, **settings)


@pytest.fixture(scope="session")
def cluster(start_cluster):
    with start_cluster() as running:
        yield running


@pytest.fixture
def post(cluster):
    with contextlib.ExitStack() as stack:

        def send(dialect, body, headers=None, url=cluster.url, token=cluster.key):
            connection = http.client.HTTPConnection(url.removeprefix("http://"), timeout=120)
            stack.callback(connection.close)
            headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json", **(headers or {})}
            connection.request("POST", PATHS[dialect], body if isinstance(body, bytes) else json.dumps(body), headers)
            return Exchange(dialect, connection.getresponse())

        yield send
