"""Configures the providers of a running cluster, and calls its model API."""

import json
import os
import signal

import httpx2
from harness import NODES, eventually, unique

HELLO = [{"role": "user", "content": "hello"}]


def prices(input_usd, output_usd):
    return {"input_usd_per_million_tokens": input_usd, "output_usd_per_million_tokens": output_usd}


class Gateway:
    def __init__(self, cluster):
        self.cluster = cluster
        self.files = {node: cluster.data / "nodes" / node / "amas.yaml" for node in NODES}
        self.originals = {node: file.read_text() for node, file in self.files.items()}
        self.http = httpx2.Client(headers={"Authorization": f"Bearer {cluster.key}"}, timeout=90, trust_env=False)

    def configuration(self, node, **settings):
        return self.originals[node] + "".join(f"{name}: {json.dumps(value)}\n" for name, value in settings.items())

    def configure(self, *providers, **settings):
        for node, file in self.files.items():
            file.write_text(self.configuration(node, providers=providers, **settings))
            os.kill(self.cluster.pid(node), signal.SIGHUP)
        eventually(lambda: all(self.status(providers[0], node) for node in NODES), "the reload", interval=0.01)

    def status(self, provider, node="node1"):
        listed = self.http.get(f"{self.cluster.node_url(node)}/api/v1/agents/ai-providers").json()["providers"]
        return next((entry for entry in listed if entry["provider_id"] == provider["id"]), None)

    def wait_for_keys(self, provider, *states):
        def has_states(node):
            return tuple(key["state"] for key in self.status(provider, node)["keys"]) == states

        eventually(lambda: all(map(has_states, NODES)), f"the key states {states}")

    def post(self, path, body, node="node1", headers=None):
        return self.http.post(self.cluster.node_url(node) + path, json=body, headers=headers)

    def chat(self, model="auto", content="hello", node="node1", headers=None, **fields):
        body = {"model": model, "messages": [{"role": "user", "content": content}], **fields}
        return self.post("/v1/chat/completions", body, node, {"X-Amas-Timeout": "60", **(headers or {})})

    def key_file(self, text):
        path = self.cluster.data / unique("key")
        path.write_text(text + "\n")
        return str(path)
