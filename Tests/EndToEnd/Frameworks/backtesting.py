"""Records tasks on the cluster, and backtests them."""

import json
import urllib.request
from dataclasses import dataclass, field

from harness import eventually
from support import TIMEOUT, progress


def ask(ctx, question, url=None):
    messages = [{"role": "system", "content": ctx.prompt}, {"role": "user", "content": question}]
    body = json.dumps({"model": ctx.model, "messages": messages, "max_tokens": 50}).encode()
    headers = {"Authorization": f"Bearer {ctx.api_key}", "Content-Type": "application/json"}
    request = urllib.request.Request(f"{url or ctx.base_url}/chat/completions", body, headers)
    with urllib.request.urlopen(request) as response:
        return json.load(response)["choices"][0]["message"]["content"]


@dataclass
class Run:
    outcome: str
    # The requests that have reached the provider.
    paid: int
    first_difference: dict | None
    # The texts before and after, by the name of the checkpoint.
    rows: dict


@dataclass
class RecordedAgent:
    cluster: object = field(repr=False)
    client: object = field(repr=False)
    model: object = field(repr=False)
    name: str
    # A test can replace it, as a deployment does.
    code: object
    # Starts another worker with the version that it gets.
    start_worker: object = field(default=None, repr=False)

    def add_version(self, version, **options):
        """Starts its worker, and waits until the cluster knows it."""
        worker = self.start_worker(version, **options)
        eventually(lambda: worker.name in str(self.cluster.api("GET", "/workers")), f"the worker of {version}")

    def deploy(self, version):
        self.cluster.api("PUT", f"/queues/{self.name}/deployment", {"version": version, "force": True})

    def record(self, messages=(), **fields):
        task = self.client.submit(self.name, **fields)
        for topic, value in messages:
            self.client.send(task.id, topic, value)
        return self.finish(task)

    def finish(self, task):
        """Decides its approvals by their subjects."""

        def poll():
            (step,) = progress(self.cluster, task.id)["steps"]
            request = next(iter(step["open_approvals"]), step["approval"])
            if request and request.get("state", "awaited") == "awaited":
                decide = self.client.reject if request["subject"].startswith("reject") else self.client.approve
                decide(task.id, request=request["request"])
            current = self.client.get(task.id)
            return current.finished and current

        finished = eventually(poll, f"{task.id} to finish", TIMEOUT, interval=0.05)
        assert finished.status == "completed", finished.error
        return finished

    def backtest(self, task, budget_usd=10, **change):
        requests = len(self.model.requests)
        report = self.client.backtest(self.name, task_ids=[task.id], budget_usd=budget_usd, timeout=TIMEOUT, **change)
        (run,) = report["runs"]
        compared = self.client.backtest_run(report["backtest_id"], 0)["rows"]
        paid = len(self.model.requests) - requests
        assert paid or report["spent_usd"] == 0
        rows = {row["name"]: (row["before"], row["after"]) for row in compared}
        return Run(run["outcome"], paid, run["first_difference"], rows)

    def check_unchanged(self, task):
        run = self.backtest(task)
        assert (run.outcome, run.paid, run.first_difference) == ("same", 0, None), run
