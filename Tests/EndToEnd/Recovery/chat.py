"""A conversation whose turns the test runs itself."""

from harness import NODES, eventually
from recovery import Agent, metric


class Chat(Agent):
    """It has an agent of its own, so that it claims only its own turns."""

    def __init__(self, cluster, node="node1", key="key", **settings):
        super().__init__(cluster, node)
        self.api("PATCH", f"/agents/{self.name}", {"conversation": True, **settings})
        self.key = key

    @property
    def path(self):
        return f"/agents/{self.name}/conversations/{self.key}"

    def claim(self):
        body = {"queues": [self.name], "worker": "w", "lease_seconds": 600, "protocol": 2, "conversations": True}
        found = self.api("POST", "/work/claim", body)
        return found and found["jobs"][0]

    def post(self, value):
        return self.api("POST", f"{self.path}/messages", {"value": value})["task_id"]

    def next_job(self):
        return eventually(self.claim, "a turn", interval=0.02)

    def begin(self, value):
        self.post(value)
        return self.next_job()

    def commit(self, job, *items):
        """The last item also becomes the state."""
        self.work("complete", job, result=1, conversation={"state": items[-1], "append": items})
        return job["task_id"]

    def turn(self, *items):
        return self.commit(self.begin(items[-1]), *items)

    def get(self, suffix=""):
        return self.when_available("GET", self.path + suffix).require_success("read").json

    def history(self):
        return self.get("/history")["items"]

    def exists(self):
        status = self.when_available("GET", self.path).status
        assert status in (200, 404)
        return status == 200

    def failure_of_next_turn(self):
        path = f"/tasks/{self.post('refused')}"
        return eventually(lambda: self.when_available("GET", path).json["error_details"], "the failure")["reason"]


def conversation_health(cluster, node="node1"):
    components = cluster.send("GET", "/api/v1/health", url=cluster.node_url(node)).json["components"]
    return next(component for component in components if component["name"] == "conversations")


def await_saved(cluster):
    eventually(lambda: metric(cluster, "conversations_unsaved") == 0, "PostgreSQL to have all conversations")


def await_eviction(cluster, remaining=0):
    eventually(lambda: metric(cluster, "state_rows", "conversations") == len(NODES) * remaining, "the eviction")
