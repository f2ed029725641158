"""Uses a conversation token as a web page does. Each request goes to another node than the one before."""

import http.client
import itertools
import json
from urllib.parse import quote, urlsplit

from support import TIMEOUT


def events_of(response):
    with response:
        assert response.status == 200, response.read()
        for line in response:
            if line.startswith(b"data: {"):
                yield json.loads(line.removeprefix(b"data: "))


class Holder:
    def __init__(self, cluster, agent, key="customer/42", creator=None, **fields):
        created = cluster.api("POST", "/auth/conversation-tokens", {"agent": agent, "key": key, **fields}, creator)
        self.cluster = cluster
        self.token = created["token"]
        self.sender = created["sender"]
        self.path = f"/agents/{agent}/conversations/{quote(key, safe='')}"
        self._nodes = itertools.cycle(cluster.nodes)

    def request(self, method, path, body=None, **headers):
        url = self.cluster.node_url(next(self._nodes))
        return self.cluster.send(method, f"/api/v1{path}", body, self.token, headers, url=url)

    def get(self, path):
        return self.request("GET", path).require_success(path).json

    def post(self, value, **fields):
        return self.request("POST", f"{self.path}/messages", {"value": value, **fields})

    def send(self, value):
        return self.post(value).require_success("send").json["task_id"]

    def open(self, method, path, body=None, node=None, **headers):
        """Returns the response once its head has arrived."""
        address = urlsplit(self.cluster.node_url(node or next(self._nodes))).netloc
        connection = http.client.HTTPConnection(address, timeout=TIMEOUT)
        fields = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json", "Connection": "close"}
        connection.request(method, f"/api/v1{path}", body and json.dumps(body), fields | headers)
        return connection.getresponse()
