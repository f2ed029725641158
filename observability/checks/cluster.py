"""A cluster of `cluster/up --observe` in a temporary folder, with providers, a collector and a webhook on loopback."""

import contextlib
import json
import math
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from shipped import FOLDER, run

PROJECT = FOLDER.parent
# No promise of speed: it only turns a hang into a failure.
PATIENCE_SECONDS = 180


def settled(objections):
    """Asks until there are none. Gives those that are left when the time is up."""
    end = time.monotonic() + PATIENCE_SECONDS
    while (left := list(objections())) and time.monotonic() < end:
        time.sleep(1)
    return left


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


class Cluster(contextlib.ExitStack):
    def start(self, build, port):
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        self.data = Path(self.enter_context(tempfile.TemporaryDirectory())) / "cluster"
        # The ports are those of cluster/lib/observe.sh.
        self.prometheus_url, receiver_port = f"http://127.0.0.1:{port + 90}", port + 94
        self.receiver = ThreadingHTTPServer(("127.0.0.1", receiver_port), Receiver)
        self.receiver.posted = []
        threading.Thread(target=self.receiver.serve_forever, daemon=True).start()
        built = [PROJECT / ".build" / kind / "provider-sim" for kind in ["release", "debug"]]
        stand_in = subprocess.Popen([next(filter(Path.exists, built)), "--port", "0"], stdout=subprocess.PIPE, text=True)
        self.callback(stand_in.terminate)
        base = self.simulator_url = stand_in.stdout.readline().split()[2]
        providers = [{"id": name, "base_url": f"{base}/{name}/v1", "api_key_env": "STAND_IN_KEY"} for name in ["openai", "mistral"]]
        settings = {"AMAS_PROVIDERS": json.dumps(providers), "STAND_IN_KEY": "sk-stand-in", "SCRAPE_INTERVAL": "2s",
                    "AMAS_TRACES_COLLECTOR": f"http://127.0.0.1:{receiver_port}",
                    "AMAS_EGRESS_ALLOW_HTTP": "true", "AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.1/32"}
        print(f"▸ starting a cluster ({build} build, compiled first if needed) with Prometheus and Alertmanager", file=sys.stderr)
        self.callback(self.script, "down", "--purge")
        flags = ["--debug"] if build == "debug" else []
        self.script("up", "--observe", "--no-demo", "--port", str(port), *flags, env=os.environ | settings)
        self.environment = dict(line.split("=", 1) for line in (self.data / "cluster.env").read_text().splitlines())
        self.url = self.environment["AMAS_URL"]
        self.authorization = {"Authorization": "Bearer " + self.environment["AMAS_TOKEN"]}

    def script(self, name, *arguments, **options):
        return run(PROJECT / "cluster" / name, *arguments, "--data", self.data, **options)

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
