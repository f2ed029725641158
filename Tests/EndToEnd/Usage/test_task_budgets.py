"""A task continues after it has spent its budget."""

import threading

import pytest
from amas import Client, Worker
from callers import CODE, COST, amas, catch_up
from harness import eventually, unique


class Spender:
    """An agent whose every round has an effect and a model call. It can leave the rounds to children."""

    def __init__(self, alice):
        self.alice = alice
        self.name = unique("agent")
        self.effects = []

    def run(self, ctx):
        if count := ctx.parameters.get("children"):
            children = [ctx.spawn(self.name, {"rounds": 1}) for _ in range(count)]
            return sum(child.data for child in ctx.join(children))
        for number in range(ctx.parameters["rounds"]):
            ctx.step(f"effect{number}", self.effects.append, number)
            ctx.step(f"call{number}", self.call_model, ctx)
        return ctx.parameters["rounds"]

    def call_model(self, ctx):
        self.alice.with_token(ctx.api_key).chat(text=unique("question")).require_success("the call")

    def submit(self, parameters, **fields):
        body = {"title": "a task", "task_type": self.name, "parameters": parameters, "max_attempts": 1, **fields}
        return self.alice.api("POST", "/tasks", body)["task_id"]


@pytest.fixture
def spender(cluster, alice):
    agent = Spender(alice)
    worker = Worker(queue=agent.name, url=cluster.node_url("node1"), token=alice.token, lease_seconds=60)
    worker.agent(agent.name)(agent.run)
    thread = threading.Thread(target=worker.run)
    thread.start()
    eventually(lambda: alice.send("GET", f"/api/v1/agents/{agent.name}").status == 200, "the agent")
    yield agent
    worker.stop()
    thread.join()


def await_request(alice, task):
    def read():
        progress = alice.api("GET", f"/tasks/{task}/progress?consistency=strong")
        return progress["status"] == "waiting_approval" and progress["steps"][0]["approval"]

    return eventually(read, "the request")


def children_of(alice, task):
    return [child["task_id"] for child in alice.api("GET", f"/tasks/{task}/children")["children"]]


def evict(cluster, task):
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 1})
    eventually(lambda: cluster.api("GET", f"/tasks/{task}/progress")["budget_usd"] is None, "the eviction")
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": None})


def resume(cluster, task, **fields):
    cluster.api("POST", f"/tasks/{task}/resume", fields)
    catch_up(cluster)
    return cluster.wait_for(task)


@pytest.mark.parametrize("is_evicted", [False, True])
def test_a_resume_with_a_higher_budget_repeats_nothing(cluster, alice, spender, is_evicted):
    task = spender.submit({"rounds": 3}, budget_usd=2 * COST)
    assert cluster.wait_for(task)["error_details"]["reason"] == "budget"
    if is_evicted:
        evict(cluster, task)
    for amount in 2 * COST, 0, -1, "3":
        assert alice.send("POST", f"/api/v1/tasks/{task}/resume", {"budget_usd": amount}).status == 422
    amas(cluster, "task", "resume", task, "--budget-usd", str(3 * COST))
    catch_up(cluster)
    finished = cluster.wait_for(task)
    assert (finished["status"], finished["execution_metadata"]["cost_usd"]) == ("completed", 3 * COST)
    assert spender.effects == [0, 1, 2]


def test_a_person_raises_the_budget_or_rejects(cluster, alice, spender):
    client = Client(url=cluster.url, token=alice.token)
    task = spender.submit({"rounds": 5}, budget_usd=COST, on_budget="approval")
    first = await_request(alice, task)
    assert first["subject"].startswith("Raise the budget from $1.00 to $2.00. $1.00 is spent")
    client.approve(task, request=first["request"])
    assert await_request(alice, task)["budget_usd"] == 4 * COST
    assert alice.send("POST", f"/api/v1/tasks/{task}/approve", {"request": first["request"]}).status == 409
    assert alice.send("POST", f"/api/v1/tasks/{task}/approve", {"budget_usd": 2 * COST}).status == 422
    client.approve(task, budget_usd=3 * COST)
    assert await_request(alice, task)["budget_usd"] == 6 * COST
    client.reject(task)
    assert cluster.wait_for(task)["error_details"]["reason"] == "rejected"
    assert alice.api("GET", f"/tasks/{task}/progress")["budget_usd"] == 3 * COST
    client.resume(task, budget_usd=5 * COST)
    catch_up(cluster)
    assert cluster.wait_for(task)["execution_metadata"]["cost_usd"] == 5 * COST
    assert spender.effects == [0, 1, 2, 3, 4]


def test_one_approval_continues_all_children(cluster, alice, spender):
    task = spender.submit({"children": 3}, budget_usd=0.01, on_budget="approval")
    eventually(lambda: len(children_of(alice, task)) == 3, "the children")
    children = children_of(alice, task)
    for child in children:
        assert task in await_request(alice, child)["subject"]
    amas(cluster, "task", "approve", children[1], "--budget-usd", "10")
    assert cluster.wait_for(task)["execution_metadata"]["children_cost_usd"] == 3 * COST
    assert spender.effects == [0, 0, 0]


def test_the_resume_of_a_child_raises_the_budget_that_it_shares(cluster, alice, spender):
    task = spender.submit({"children": 1}, budget_usd=0.01)
    assert cluster.wait_for(task)["status"] == "failed"
    (child,) = children_of(alice, task)
    alice.api("POST", f"/tasks/{child}/resume", {"budget_usd": 5})
    catch_up(cluster)
    assert cluster.wait_for(child)["status"] == "completed"
    assert alice.api("GET", f"/tasks/{task}/progress")["budget_usd"] == 5


def test_children_share_the_budget_of_an_evicted_parent(cluster, alice, spender):
    task = spender.submit({"children": 3}, budget_usd=0.01)
    assert cluster.wait_for(task)["status"] == "failed"
    first, second, third = children_of(alice, task)
    evict(cluster, task)
    assert resume(cluster, first, budget_usd=2 * COST)["status"] == "completed"
    assert resume(cluster, second)["status"] == "completed"
    assert resume(cluster, third)["error_details"]["reason"] == "budget"
    assert resume(cluster, task)["execution_metadata"]["children_cost_usd"] == 2 * COST
    assert alice.api("GET", f"/tasks/{task}/progress")["budget_usd"] == 2 * COST


def test_a_built_in_agent_asks_too(cluster, alice):
    fields = {"budget_usd": 0.01, "on_budget": "approval", "max_attempts": 1}
    task = alice.api("POST", "/tasks", {**CODE, **fields, "parameters": {"code": f"eval({unique('x')})"}})["task_id"]
    assert await_request(alice, task)["budget_usd"] > 0.02
    alice.api("POST", f"/tasks/{task}/approve", {"budget_usd": 1000})
    finished = cluster.wait_for(task)
    assert finished["status"] == "completed"
    assert finished["execution_metadata"]["cost_usd"] >= COST


@pytest.mark.parametrize("fields", [{"on_budget": "approval"}, {"on_budget": "ask", "budget_usd": 1}])
def test_on_budget_is_validated(alice, fields):
    body = {name: value for name, value in CODE.items() if name != "budget_usd"}
    reply = alice.send("POST", "/api/v1/tasks", body | fields)
    assert reply.status == 422
    assert "on_budget" in reply.text
