"""A cluster of `cluster/up --observe` in a temporary folder, with providers, a collector and a webhook on loopback."""

import contextlib
import json
import math
import signal
import sys
import threading
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import Failure, eventually, is_listening, running_cluster, running_server

# No promise of speed: it only turns a hang into a failure.
PATIENCE_SECONDS = 180


def settled(objections):
    """Asks until there are none. Gives those that are left when the time is up."""
    try:
        eventually(lambda: not list(objections()), "no objections", PATIENCE_SECONDS, interval=1)
    except Failure:
        return list(objections())
    return []


class Receiver(BaseHTTPRequestHandler):
    """Keeps what is posted to it."""

    def do_POST(self):
        length = int(self.headers["Content-Length"])
        # A node that is killed sends half a body.
        with contextlib.suppress(ConnectionError):
            if len(body := self.rfile.read(length)) == length:
                self.server.posted.append((self.path, body))
                self.send_response(200)
                self.end_headers()

    def log_message(self, *_):
        pass


class Observation(contextlib.ExitStack):
    """The harness's cluster, and what Prometheus, the collector and the webhook see of it."""

    def start(self, amas, simulator, port):
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        # The ports are those of cluster/lib/observe.sh.
        self.prometheus_url, receiver_port = f"http://127.0.0.1:{port + 90}", port + 94
        self.receiver = ThreadingHTTPServer(("127.0.0.1", receiver_port), Receiver)
        self.receiver.posted = []
        threading.Thread(target=self.receiver.serve_forever, daemon=True).start()
        self.simulator_url = f"http://127.0.0.1:{port + 80}"
        self.enter_context(running_server([simulator, f"--port={port + 80}"], lambda: is_listening(port + 80)))
        providers = [{"id": name, "base_url": f"{self.simulator_url}/{name}/v1", "api_key_env": "STAND_IN_KEY"}
                     for name in ["openai", "mistral"]]
        settings = {"AMAS_PROVIDERS": json.dumps(providers), "STAND_IN_KEY": "sk-stand-in", "SCRAPE_INTERVAL": "2s",
                    "AMAS_TRACES_COLLECTOR": f"http://127.0.0.1:{receiver_port}", "AMAS_ROUTER_DAILY_USD": "1000",
                    "AMAS_EGRESS_ALLOW_HTTP": "true", "AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.1/32"}
        print("▸ starting a cluster with Prometheus and Alertmanager", file=sys.stderr)
        self.nodes = self.enter_context(running_cluster(amas, None, port, "--observe", **settings))
        self.url = self.nodes.url
        self.authorization = {"Authorization": "Bearer " + self.nodes.key}

    def request(self, path, body=None, headers=None, method=None):
        """The answer's text, through the balancer. Raises OSError unless it is a success."""
        headers = {"Content-Type": "application/json", **self.authorization, **(headers or {})}
        request = urllib.request.Request(self.url + path, body and json.dumps(body).encode(), headers, method=method)
        with urllib.request.urlopen(request, timeout=PATIENCE_SECONDS) as answer:
            return answer.read().decode()

    def prometheus(self, path, **query):
        url = f"{self.prometheus_url}/api/v1/{path}?{urllib.parse.urlencode(query)}"
        with urllib.request.urlopen(url, timeout=PATIENCE_SECONDS) as answer:
            return json.load(answer)["data"]

    def values(self, expression):
        """Not NaN, which a panel would not draw."""
        values = (float(series["value"][1]) for series in self.prometheus("query", query=expression)["result"])
        return [value for value in values if not math.isnan(value)]

    def posted(self, path):
        return [body for posted_to, body in self.receiver.posted if posted_to == path]
