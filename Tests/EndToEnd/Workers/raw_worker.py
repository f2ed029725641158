"""Works on a queue over plain HTTP, as a worker in another language does."""

import itertools
from concurrent.futures import Future, ThreadPoolExecutor

from harness import Cluster, Reply, eventually, unique
from support import create_agent


def problem(reply: Reply) -> tuple[int, str]:
    return reply.status, reply.json.get("type", "").removeprefix("/problems/")


class RawQueue:
    """A new queue with an agent of the same name. Each call goes to another node than the one before."""

    def __init__(self, cluster: Cluster, pool: ThreadPoolExecutor) -> None:
        self.cluster = cluster
        self.name = unique("agent_")
        self.nodes = itertools.cycle(cluster.nodes)
        self._pool = pool
        create_agent(cluster, self.name, self.name, prompt="first", model="groq", replay_model_calls=True)

    def send(self, method: str, path: str, body: dict | None = None, headers: dict | None = None) -> Reply:
        url = self.cluster.node_url(next(self.nodes))
        return self.cluster.send(method, f"/api/v1{path}", body, headers=headers or {}, url=url)

    def submit(self, **fields: object) -> str:
        return self.cluster.api("POST", "/tasks", {"title": "t", "task_type": self.name, **fields})["task_id"]

    def claim(self, version: str | None, **fields: object) -> list[dict]:
        body = {"queues": [self.name], "worker": self.name, "lease_seconds": 600, "protocol": 2, "max": 64}
        if version:
            body |= {"version": version, "features": ["dry_replay", "unknown"]}
        reply = self.send("POST", "/work/claim", body | fields).require_success("claim")
        return reply.json["jobs"] if reply.status == 200 else []

    def job(self, version: str | None, **fields: object) -> dict:
        (job,) = eventually(lambda: self.claim(version, **fields), "a job")
        return job

    def post(self, route: str, job: dict, /, **fields: object) -> Reply:
        return self.send("POST", f"/work/{route}", {"lease": job["lease"], **fields})

    def work(self, route: str, job: dict, /, **fields: object) -> Reply:
        return self.post(route, job, **fields).require_success(route)

    def chat(self, job: dict, text: str, **headers: str) -> Reply:
        body = {"model": "groq", "messages": [{"role": "user", "content": text}]}
        url = self.cluster.node_url(next(self.nodes))
        return self.cluster.send("POST", "/v1/chat/completions", body, job["lease"], headers, url=url)

    def suspend(self, job: dict) -> None:
        self.work("wait", job, name="reply", topics=["user"], call="reply")
        self.work("complete", job, wait=["reply"])

    def suspended_task(self, version: str | None) -> str:
        task_id = self.submit()
        job = self.job(version)
        self.work("checkpoint", job, name="charge", value=1550, call="charge")
        self.suspend(job)
        return task_id

    def message(self, task_id: str, topic: str = "user") -> None:
        self.cluster.api("POST", f"/tasks/{task_id}/messages", {"topic": topic, "value": "hello"})

    def deploy(self, version: str, **fields: object) -> Reply:
        return self.send("PUT", f"/queues/{self.name}/deployment", {"version": version, **fields})

    def versions(self) -> dict[str | None, dict]:
        return {one["version"]: one for one in self.cluster.api("GET", f"/queues/{self.name}/versions")["versions"]}

    def move(self, task_id: str, version: str, url: str = "", **fields: object) -> Future[Reply]:
        """Goes through the load balancer by default."""
        body = {"version": version, **fields}
        path = f"/api/v1/tasks/{task_id}/move"
        return self._pool.submit(self.cluster.send, "POST", path, body, url=url or self.cluster.url)

    def task(self, task_id: str) -> dict:
        return self.cluster.api("GET", f"/tasks/{task_id}?consistency=strong")

    def journal(self, task_id: str, kind: str) -> list[dict]:
        return self.cluster.api("GET", f"/tasks/{task_id}/journal?kind={kind}&consistency=strong")["entries"]

    def listed(self, query: str) -> list[str]:
        page = self.cluster.api("GET", f"/tasks?consistency=strong&queue={self.name}&{query}")
        assert page["total"] == len(page["tasks"]) and not page.get("partial")
        return [task["task_id"] for task in page["tasks"]]

    def metric(self, name: str, **labels: str) -> list[float]:
        """The values of the nodes that have the series."""
        pairs = ",".join(f'{label}="{value}"' for label, value in {"queue": self.name, **labels}.items())
        urls = map(self.cluster.node_url, self.cluster.nodes)
        pages = [self.cluster.send("GET", "/metrics", url=url).text for url in urls]
        lines = "\n".join(pages).splitlines()
        return [float(line.split()[1]) for line in lines if line.startswith(f"{name}{{{pairs}}} ")]
