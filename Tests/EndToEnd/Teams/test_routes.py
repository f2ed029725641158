"""Walks the route table with two managers. No route may show one's data to the other, or let the other change it."""

import itertools
import json
import re
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlencode

import pytest
from harness import eventually, unique
from harness.files import create_file, read_file, send_file, store_file
from members import CODE, Member, catch_up, settings
from websockets.sync.client import connect

MARKER = "confidential_marker"
# These would end the walk's login or stop the owner's rules. They return no object.
NOT_CALLED = {"log_out", "pause_automation"}
# A policy decides about tasks and their templates. Teams also own agents, queues, integrations and MCP servers.
TASK_PARAMETERS = {
    "task_id",
    "schedule_id",
    "rule_id",
    "delivery_id",
    "upload_id",
    "secret_name",
    "key_id",
    "name",
    "notification_id",
    "backtest_id",
    "file_id",
}
TEAM_PARAMETERS = TASK_PARAMETERS | {"agent_id", "queue", "integration_id", "server_name", "team"}
BODIES = {
    "change_conversation": {"revision": "1", "state": {}},
    "change_queue": {"max_per_minute": 1},
    "deploy_queue": {"version": "v1", "force": True},
    "move_task": {"version": "v1", "force": True},
    "give_feedback": {"score": 1},
    "replace_secret": {"value": "v", "host": "example.org"},
}


class World:
    """One of each object of the owner, with the marker in it."""

    def __init__(self, cluster, outside, has_teams):
        self.cluster = cluster
        self.has_teams = has_teams
        self.owner = owner = Member(cluster, unique("team"))
        self.other = Member(cluster, unique("team"))
        self.action = self.add_rule(self.other, unique("name"), outside)
        self.name = name = unique(MARKER if has_teams else "name")
        owner.api("POST", "/agents", {"name": name, "queue": name, "record_days": 1})
        owner.api("POST", "/mcp/servers", {"name": name, "url": outside.url})
        owner.api("POST", "/secrets", {"name": MARKER, "value": "made-up", "host": "example.org"})
        owner.api("POST", "/schedules", {"name": MARKER, "cron": "@yearly", "task": {"title": MARKER, **CODE}})
        self.add_rule(owner, name, outside, dedupe_key=MARKER + "{{task.id}}")
        self.files = [self.store_file("staged")]
        self.tasks = self.add_tasks(outside)
        eventually(lambda: owner.api("GET", "/deliveries?status=delivered")["total"] == 3, "the deliveries")
        eventually(lambda: owner.api("GET", "/notifications")["total"] == 4, "PostgreSQL")
        eventually(lambda: owner.api("GET", "/analytics/tasks")["totals"]["count"] == len(self.tasks), "PostgreSQL")
        self.values = {
            **{parameter: [name] for parameter in ("agent_id", "queue", "integration_id", "rule_id", "server_name")},
            "task_id": self.tasks,
            "schedule_id": [MARKER],
            "key": [MARKER],
            "customer_id": [MARKER],
            "secret_name": [MARKER],
            "name": [owner.name],
            "team": [owner.team],
            "key_id": [owner.with_key().key_id],
            "upload_id": [owner.api("POST", f"/uploads?name={MARKER}.py", b"x = 1")["upload_id"]],
            "delivery_id": [one["delivery_id"] for one in owner.api("GET", "/deliveries")["deliveries"]],
            "notification_id": [owner.api("GET", "/notifications")["notifications"][0]["notification_id"]],
            "query": [query["name"] for query in owner.api("GET", "/analytics/graph")["queries"]],
            "backtest_id": [self.add_backtest()],
            "file_id": [file["id"] for file in self.files],
            "number": ["0"],
            "tool_name": ["lookup"],
            "chat_id": [MARKER],
            **{
                parameter: ["1"]
                for parameter in ("member_id", "provider_id", "model", "code", "platform", "trace_id", "path")
            },
        }
        catch_up(cluster)

    @staticmethod
    def add_rule(member, name, outside, **fields):
        member.api("POST", "/integrations", {"name": name, "platform": "n8n", "config": {"base_url": outside.url}})
        action = {
            "integration": name,
            "action": "trigger_webhook",
            "parameters": {"path": "p", "payload": {"title": "{{task.title}}"}},
        }
        member.api(
            "POST",
            "/rules",
            {"name": name, "source": "tasks", "events": ["task.completed"], "action": action, **fields},
        )
        return action

    def store_file(self, purpose):
        return store_file(self.cluster, "/files", f"{MARKER}-{purpose}.txt", MARKER.encode(), self.owner.token)

    def add_tasks(self, outside):
        """An archived task, a completed one, a dead letter, one that awaits approval, a running one and its child."""
        cluster, owner = self.cluster, self.owner
        with settings(cluster, retained_limit_bytes=1):
            archived = owner.submit(title=MARKER, callback_url=outside.url, **CODE)
            cluster.wait_for(archived)
            eventually(lambda: owner.api("GET", "/notifications")["total"], "PostgreSQL")
            eventually(lambda: cluster.api("GET", "/cluster")["tasks"]["completed"] == 0, "the eviction")
        self.files.append(self.store_file("attached"))
        completed = owner.submit(self.name, title=MARKER, customer=MARKER, depends_on=[archived], files=self.files[-1:])
        owner.complete(owner.claim(self.name, 30)[0], MARKER).require_success("complete")
        late = owner.submit(self.name, title=MARKER, deadline_seconds=0.1)
        cluster.wait_for(late)
        plan = {"steps": [{"id": MARKER, "agent": self.name, "requires_approval": True}]}
        tasks = [
            archived,
            completed,
            late,
            owner.submit(self.name, title=MARKER, plan=plan),
            owner.submit(self.name, title=MARKER),
        ]
        (job,) = owner.claim(self.name, 30, worker=self.name, version=self.name, protocol=2)
        self.files.append(create_file(cluster, job["lease"], f"{MARKER}.txt", MARKER.encode(), owner.token))
        spawn = {"lease": job["lease"], "name": MARKER, "task": {"title": MARKER, "task_type": self.name}}
        return [*tasks, owner.api("POST", "/work/spawn", spawn)["value"]["task_id"]]

    def add_backtest(self):
        # A claim for another version announces a worker, and takes none of the waiting steps.
        self.owner.api("PUT", f"/queues/{self.name}/deployment", {"version": self.name, "force": True})
        body = {"agent": self.name, "task_ids": [self.tasks[1]], "budget_usd": 0, "version": "v2", "prompt": MARKER}
        with ThreadPoolExecutor(1) as pool:
            claim = pool.submit(self.owner.claim, self.name, 30, version="v2", protocol=2, features=["backtest"])
            eventually(lambda: "v2" in self.owner.send("GET", f"/queues/{self.name}/versions").text, "the worker")
            backtest = self.owner.api("POST", "/backtests", body)
            assert claim.result()
        return backtest["backtest_id"]

    def requests(self):
        """Yields (operation, method, path, the names of the path's parameters)."""
        filters = {
            "task_id": self.tasks[1],
            "created_by": self.owner.name,
            "team": self.owner.team,
            "user": self.owner.name,
            "customer": MARKER,
            "q": MARKER,
            "queue": self.name,
            "version": self.name,
            "integration": self.name,
        }
        for template, methods in self.cluster.send("GET", "/openapi.json").json["paths"].items():
            names = re.findall(r"{(\w+)\*?}", template)
            assert set(names) <= set(self.values), f"give the owner an object for {template}"
            for values, (method, operation) in itertools.product(
                itertools.product(*map(self.values.get, names)), methods.items()
            ):
                path = template.replace("*", "").format(**dict(zip(names, values, strict=True)))
                known = {one.get("name") for one in operation.get("parameters", []) if one.get("in") == "query"}
                for query in ["", *("?" + urlencode({name: filters[name]}) for name in sorted(known & set(filters)))]:
                    yield operation["operationId"], method.upper(), path + query, set(names)
        yield "list_integration_events", "GET", "/api/v1/integrations/tasks/events", set()
        yield "list_integration_deliveries", "GET", "/api/v1/integrations/callback/deliveries", set()

    def shown_in(self, response, request=""):
        """An error may repeat what the request has named."""
        return [text for text in [MARKER, *self.tasks] if text in response and text not in request]


@pytest.fixture(scope="module", params=["teams", "policy"])
def world(request, start, outside, node_count):
    """The shared cluster needs `node_count`, which pytest cannot add to a test once it runs."""
    if request.param == "teams":
        yield World(request.getfixturevalue("cluster"), outside, True)
        return
    with start("--nodes", "1", AMAS_ACCESS_OPA_URL=outside.url, AMAS_ACCESS_OPA_TIMEOUT_MS="10000") as cluster:
        yield World(cluster, outside, False)


def test_no_route_shows_or_changes_the_objects_of_another_user(world):
    owned = TEAM_PARAMETERS if world.has_teams else TASK_PARAMETERS
    faults = []
    showing = set()
    for operation, method, path, parameters in world.requests():
        if operation in NOT_CALLED or (method == "DELETE" and parameters & (TEAM_PARAMETERS - owned)):
            continue
        # The owner reads first, which fills the caches.
        if method == "GET" and world.shown_in(world.cluster.send(method, path, None, world.owner.token).text):
            showing.add(operation)
        body = None if method in ("GET", "DELETE") else BODIES.get(operation, {})
        reply = world.cluster.send(method, path, body, world.other.token)
        is_refused = reply.status in (403, 404)
        if world.shown_in(reply.text, path if reply.status >= 400 else "") or (parameters & owned and not is_refused):
            faults.append(f"{method} {path}: {reply.status} {reply.text[:200]}")
    assert not faults, "\n".join(faults)
    lists = {
        "tasks",
        "schedules",
        "rules",
        "deliveries",
        "workers",
        "dead_letters",
        "error_groups",
        "notifications",
        "integration_events",
    }
    assert {f"list_{name}" for name in lists} | {"read_graph", "read_task", "export_task", "read_backtest"} <= showing
    assert {read_file(world.cluster, file["id"], world.owner.token) for file in world.files} == {MARKER.encode()}


def test_counts_leave_out_hidden_tasks(world):
    for member, count in (world.owner, len(world.tasks)), (world.other, 0):
        assert member.api("GET", "/tasks?counts=true")["total"] == count
        assert member.api("GET", "/analytics/tasks")["totals"]["count"] == count
        assert bool(member.api("GET", "/analytics/agents")["agents"]) == bool(count)
        assert bool(member.api("GET", "/agents/code_analysis")["figures"]["count"]) == bool(count)
        assert member.api("GET", "/scores")["total"] == count
    trends = "/agents/code_analysis/trends"
    eventually(lambda: world.owner.api("GET", trends)["totals"]["runs"] == 1, "the trends")
    assert world.other.api("GET", trends)["series"] == []


def test_requests_cannot_refer_to_hidden_tasks(world):
    for task in world.tasks[:2]:
        dry_run = f"/rules/{world.action['integration']}/dry-run"
        for path, body in [
            ("/tasks", {"title": "t", "depends_on": [task], **CODE}),
            ("/tasks", {"title": "t", "baseline_task_id": task, **CODE}),
            ("/schedules", {"name": "s", "cron": "@daily", "task": {"title": "t", "baseline_task_id": task, **CODE}}),
            (dry_run, {"task_id": task}),
            (dry_run, {"event_id": world.owner.api("GET", "/integrations/tasks/events")["events"][0]["event_id"]}),
        ]:
            reply = world.other.send("POST", path, body)
            assert reply.status in (403, 404, 422) and MARKER not in reply.text, (body, reply)
        assert world.owner.api("POST", f"/rules/{world.name}/dry-run", {"task_id": task})["matches"]


def test_a_worker_neither_starts_nor_reads_the_children_of_another_user(world):
    other = Member(world.cluster, world.other.team + "-2")
    agent = other.agent(child_task_types=[world.name])
    other.submit(agent)
    lease = other.claim(agent, protocol=2)[0]["lease"]
    read = other.api("POST", "/work/children", {"lease": lease, "task_ids": world.tasks})
    assert read["tasks"] == [None] * len(world.tasks)
    if world.has_teams:
        spawn = {"lease": lease, "name": "child", "task": {"title": "t", "task_type": world.name}}
        assert other.send("POST", "/work/spawn", spawn).status == 422


def test_naming_a_file_of_another_user_grants_nothing(world):
    cluster, other = world.cluster, Member(world.cluster, world.other.team + "-3")
    agent = other.agent()
    chat = f"/agents/{other.agent(conversation=True)}/conversations/key"
    for file in world.files:
        for files in [file], [file["id"]]:
            assert other.send("POST", "/tasks", {"title": "t", "task_type": agent, "files": files}).status == 422
            assert other.send("POST", f"{chat}/messages", {"value": "", "files": files}).status == 422
    other.api("POST", f"{chat}/messages", {"value": world.files})
    task = other.submit(agent, parameters={"files": world.files})
    other.api("POST", f"/tasks/{task}/messages", {"topic": "files", "value": world.files})
    lease = other.claim(agent, 30, protocol=2)[0]["lease"]
    for file in world.files:
        assert other.send("POST", "/work/file", {"lease": lease, "file_id": file["id"]}).status == 404
        spawn = {"lease": lease, "name": "child", "task": {"title": "t", "task_type": agent, "files": [file]}}
        assert other.send("POST", "/work/spawn", spawn).status == 422
    other.send("POST", "/work/complete", {"lease": lease, "result": world.files}).require_success("complete")
    for file, task_id in itertools.product(world.files, [None, task]):
        assert read_file(cluster, file["id"], other.token, task_id=task_id) == 404


class Visitor:
    """A token of a team's conversation, with a public turn that has an attachment and a file in its result."""

    def __init__(self, member, agent, key):
        cluster = member.cluster
        self.path = f"/agents/{agent}/conversations/{key}"
        name = {"agent": agent, "key": key, "team": member.team}
        self.token = member.api("POST", "/auth/conversation-tokens", name | {"file_megabytes": 1})["token"]
        catch_up(cluster)
        self.sent = store_file(cluster, f"{self.path}/files", f"{MARKER}.txt", MARKER.encode(), self.token)
        self.turn = cluster.api("POST", f"{self.path}/messages", {"value": "", "files": [self.sent]}, self.token)[
            "task_id"
        ]
        (job,) = member.claim(agent, 30, protocol=2, conversations=True)
        self.returned, self.internal = (
            create_file(cluster, job["lease"], f"{MARKER}-{name}.txt", MARKER.encode(), member.token)
            for name in ("returned", "internal")
        )
        member.api("POST", "/work/complete", {"lease": job["lease"], "result": {"file": self.returned}})
        self.files = [self.sent, self.returned, self.internal]
        catch_up(cluster)


def test_no_route_shows_a_conversation_s_files_to_another_token_or_team(cluster, alice, colleague, outsider):
    agent = alice.agent(conversation=True)
    visitor, neighbour = Visitor(alice, agent, "first"), Visitor(alice, agent, "second")
    foreign = Visitor(outsider, outsider.agent(conversation=True), "first")
    # A file keeps its ID when it is copied, so equal content must not give equal IDs.
    assert len({file["id"] for one in (visitor, neighbour, foreign) for file in one.files}) == 9

    def reads(token, task_id=None):
        return [read_file(cluster, file["id"], token, task_id=task_id) for file in visitor.files]

    content = MARKER.encode()
    assert reads(colleague.token) == [content] * 3
    assert reads(visitor.token) == [content, 404, 404]
    assert reads(visitor.token, visitor.turn) == [content, content, 404]

    values = {"file_id": [file["id"] for file in visitor.files], "agent_id": [agent], "key": ["first"]}
    values["task_id"] = [visitor.turn]
    queries = ["", f"?team={alice.team}", f"?task_id={visitor.turn}", f"?task_id={neighbour.turn}"]
    faults = []
    for template, methods in cluster.send("GET", "/openapi.json").json["paths"].items():
        names = re.findall(r"{(\w+)\*?}", template)
        if "get" not in methods or not names or not set(names) <= set(values):
            continue
        for chosen in itertools.product(*map(values.get, names)):
            path = template.format(**dict(zip(names, chosen, strict=True)))
            for query, token in itertools.product(queries, [neighbour.token, foreign.token, outsider.token]):
                reply = cluster.send("GET", path + query, token=token)
                if MARKER in reply.text or ("file_id" in names and reply.status < 400):
                    faults.append(f"{path}{query}: {reply.status} {reply.text[:200]}")
    assert not faults, "\n".join(faults)

    upload = f"{visitor.path}/files?team={alice.team}"
    for token in neighbour.token, foreign.token, outsider.token:
        assert send_file(cluster, upload, "a.txt", b"text", token).status in (403, 404)
    for one, file in [(neighbour, visitor.sent), (foreign, visitor.sent), (visitor, visitor.internal)]:
        message = f"/api/v1{one.path}/messages"
        assert cluster.send("POST", message, {"value": "", "files": [file]}, one.token).status == 422
        # A reference in the text of a public turn does not make the file public.
        turn = cluster.send("POST", message, {"value": file}, one.token).json.get("task_id", one.turn)
        assert read_file(cluster, file["id"], one.token, task_id=turn) == 404


def test_mcp_tools(world):
    def call(member, tool, **arguments):
        message = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": tool, "arguments": arguments}}
        headers = {"Accept": "application/json, text/event-stream"}
        return world.cluster.send("POST", "/mcp", message, member.token, headers).json["result"]

    assert MARKER in json.dumps(call(world.owner, "get_task", task_id=world.tasks[1]))
    assert MARKER not in json.dumps(call(world.other, "list_agents"))
    for tool, task in itertools.product(["get_task", "cancel_task"], world.tasks):
        assert call(world.other, tool, task_id=task)["isError"]


def test_websockets_show_no_snapshot_replay_or_live_event(world):
    def received(member):
        url = world.cluster.url.replace("http", "ws") + "/api/v1/ws"
        with connect(url, additional_headers={"Authorization": f"Bearer {member.token}"}, proxy=None) as socket:
            texts = []

            def read_until(text):
                texts.append(socket.recv(60))
                while text not in texts[-1]:
                    texts.append(socket.recv(60))

            for channel in [f"task:{world.tasks[1]}", "agents", "tasks"]:
                socket.send(json.dumps({"type": "subscribe", "channel": channel, "id": "request"}))
                read_until('"request"')
            since = {"epoch": json.loads(texts[-1])["epoch"], "offset": "0.0"}
            socket.send(json.dumps({"type": "subscribe", "channel": "tasks", "since": since}))
            world.owner.submit(title=MARKER, auto_execute=False, **CODE)
            read_until(member.submit(auto_execute=False, **CODE))
            return "".join(texts)

    assert world.shown_in(received(world.owner)) == [MARKER, *world.tasks]
    assert world.shown_in(received(world.other)) == []
