"""A worker's completion reaches a node that has not yet applied the step's model calls."""

import contextlib
import http.client
import itertools
import json
from urllib.parse import urlsplit

import pytest
from support import node_fault
from test_backtest_protocol import BACKTEST, IN_ANSWER, MATCHES, recorded_task, start

pytestmark = pytest.mark.three_nodes


def post_to_lagging_node(queue, job, make_calls, call, body):
    """The node is paused during the calls, and finds the request waiting when it wakes. Returns the status and body."""
    cluster = queue.cluster
    leader = cluster.api("GET", "/cluster")["leader"]
    lagging = next(node for node in cluster.nodes if node != leader)
    queue.nodes = itertools.cycle([leader])
    headers = {"Authorization": f"Bearer {cluster.key}", "Content-Type": "application/json"}
    with contextlib.closing(http.client.HTTPConnection(urlsplit(cluster.node_url(lagging)).netloc)) as connection:
        connection.request("GET", f"/api/v1/tasks/{job['task_id']}?consistency=strong", headers=headers)
        connection.getresponse().read()
        with node_fault(cluster, lagging, "pause"):
            make_calls()
            connection.request("POST", f"/api/v1/work/{call}", json.dumps(body), headers)
        response = connection.getresponse()
        return response.status, response.read()


def complete_on_lagging_node(queue, job, make_calls, **completion):
    status, _ = post_to_lagging_node(queue, job, make_calls, "complete", {"lease": job["lease"], **completion})
    assert status == 204


def finished(queue, task_id):
    return queue.cluster.api("GET", f"/tasks/{task_id}?consistency=strong")


def test_a_result_has_the_cost_of_all_model_calls(queue):
    task_id = queue.submit()
    job = queue.job(None)
    complete_on_lagging_node(queue, job, lambda: queue.chat(job, "question").require_success("chat"), result=1)
    task = finished(queue, task_id)
    (result,) = task["agent_results"].values()
    assert result["cost_usd"] == task["execution_metadata"]["cost_usd"] > 0


def test_a_result_in_a_batch_has_the_cost_of_all_model_calls(queue):
    task_id = queue.submit()
    job = queue.job(None, protocol=3)
    operations = [
        {"checkpoint": {"lease": job["lease"], "name": "answer", "value": 1}},
        {"complete": {"lease": job["lease"], "result": 1}},
    ]

    def ask():
        queue.chat(job, "question").require_success("chat")

    status, body = post_to_lagging_node(queue, job, ask, "flush", {"operations": operations})
    assert status == 200
    assert [result["status"] for result in json.loads(body)["results"]] == [200, 204]
    task = finished(queue, task_id)
    (result,) = task["agent_results"].values()
    assert result["cost_usd"] == task["execution_metadata"]["cost_usd"] > 0


def test_a_failure_is_attributed_to_the_budget(queue):
    task_id = queue.submit(budget_usd=0.000001)
    job = queue.job(None)

    def exceed_budget():
        assert queue.chat(job, "question").status == 429

    complete_on_lagging_node(queue, job, exceed_budget, error={"message": "refused"})
    assert finished(queue, task_id)["error_details"]["reason"] == "budget"


def test_a_backtest_counts_the_responses_that_its_run_has_reused(cluster, queue):
    cluster.api("PATCH", f"/agents/{queue.name}", {"record_days": 1})
    recorded_task(queue)
    path = start(queue)
    job = queue.job(None, **BACKTEST)

    def reuse_response():
        queue.chat(job, "question", **IN_ANSWER).require_success("chat")

    complete_on_lagging_node(queue, job, reuse_response, replay=MATCHES, result={"reply": "old"})
    (run,) = cluster.api("GET", path)["runs"]
    assert run["outcome"] == "same"
    assert run["before"] == run["after"] and run["before"]["cost_usd"] > 0
