"""The client against real nodes."""

import hashlib
import threading
from importlib import metadata, resources

import amas
import pytest
from harness import eventually, unique
from support import TIMEOUT, claim, create_agent, progress

CODE = {"code": "print(1)"}


def test_the_installed_package_is_typed_and_has_no_dependencies():
    assert "site-packages" in amas.__file__
    assert resources.files("amas").joinpath("py.typed").is_file()
    assert all("; extra == " in requirement for requirement in metadata.requires("amas-sdk"))


@pytest.mark.three_nodes
def test_endpoints_come_from_the_environment_and_a_dead_one_is_skipped(cluster, monkeypatch):
    monkeypatch.setenv("AMAS_URL", f"http://127.0.0.1:{cluster.port + 99}, {cluster.node_url('node2')}/")
    monkeypatch.setenv("AMAS_TOKEN", cluster.key)
    with amas.Client() as client:
        task = client.run("code_analysis", CODE, title="Über", timeout=TIMEOUT)
        assert (task.status, task["title"], task.error) == ("completed", "Über", None)
        assert client.get(task.id)["summary"] == task["summary"]


def test_a_minimal_client_gets_the_result_once(cluster, client):
    with amas.Client(cluster.url, cluster.key, minimal=True) as minimal:
        task = minimal.run("code_analysis", CODE, timeout=TIMEOUT)
    assert task["result"] == client.get(task.id)["result"]
    assert "output" not in task and task["agent_results"] == {}


def test_errors_name_their_cause(cluster, client):
    with pytest.raises(amas.APIError, match="priority") as invalid:
        client.submit("code_analysis", CODE, priority=99)
    assert invalid.value.status == 422
    with pytest.raises(amas.APIError) as missing:
        client.get("no such/task")
    assert missing.value.code == "not_found"
    with pytest.raises(amas.APIError) as large:
        client.submit("code_analysis", {"code": "x" * (2 << 20)})
    assert large.value.status == 413
    with pytest.raises(amas.AccessDenied, match="AMAS_TOKEN"):
        amas.Client(cluster.url, "wrong").get("task_1")
    with pytest.raises(amas.Unavailable, match=f"{cluster.port + 99}.*refused"):
        amas.Client(f"http://127.0.0.1:{cluster.port + 99}", cluster.key, retry_seconds=0.1).get("task_1")
    with pytest.raises(ValueError, match="must be a URL"):
        amas.Client("localhost:80", cluster.key)
    with pytest.raises(ValueError, match="Idempotency-Key"):
        client.submit("code_analysis", CODE, idempotency_key="two\nlines")


def test_an_idempotency_key_creates_one_task(client):
    key = unique("key_")
    ids = [client.submit("code_analysis", CODE, idempotency_key=key, auto_execute=False).id for _ in range(2)]
    assert ids[0] == ids[1] != client.submit("code_analysis", CODE, auto_execute=False).id


def test_a_task_without_a_worker_says_so_and_can_be_cancelled(cluster, client):
    agent = unique("agent_")
    create_agent(cluster, agent, agent)
    task = client.submit(agent)
    with pytest.raises(TimeoutError, match="still pending"):
        client.wait(task.id, timeout=0)
    assert f"no worker for {agent}" in progress(cluster, task.id)["waiting"]["message"]
    client.cancel(task.id, reason="not needed")
    assert client.wait(task.id, timeout=TIMEOUT).status == "cancelled"


def test_uploads_become_targets(cluster, client, tmp_path):
    content = b"region,sales\n" + b"north,1\nsouth,2\n" * 500
    (path := tmp_path / "sales 2026.csv").write_bytes(content)
    large = bytes(3 << 20)
    targets = [client.upload(path), client.upload(large, name="zeros.bin")]
    stored = {f"upload:{upload['upload_id']}": upload for upload in cluster.api("GET", "/uploads")["uploads"]}
    assert [stored[target]["sha256"] for target in targets] == [hashlib.sha256(x).hexdigest() for x in (content, large)]
    assert stored[targets[0]]["name"] == path.name
    assert "region" in client.run("data_analysis", target=targets[0], timeout=TIMEOUT)["output"]
    with pytest.raises(FileNotFoundError):
        client.upload(tmp_path / "missing.csv")


def test_progress_and_events_arrive_while_the_agent_runs(cluster, client, serve):
    seen = threading.Event()

    def agent(ctx):
        ctx.progress(40, "reading\0" + "ü" * 2000)
        seen.wait(TIMEOUT)

    task, names = client.submit(serve(agent)), []
    for event in client.events(task.id):
        names.append(event["event"])
        if event["event"] == "agent_started":
            eventually(lambda: progress(cluster, task.id)["progress"] == 40, "the progress")
            assert progress(cluster, task.id)["current_step"].startswith("reading?ü")
            seen.set()
    assert names == ["task_created", "task_execution_started", "agent_started", "agent_completed", "task_completed"]
    assert [event["event"] for event in client.events(task.id)] == names


def test_a_stale_lease_stores_nothing(cluster, client):
    agent = unique("agent_")
    create_agent(cluster, agent, agent)
    task = client.submit(agent)
    stale, current = claim(cluster, agent, lease_seconds=2), claim(cluster, agent, lease_seconds=60)
    for call, body in ("checkpoint", {"name": "a", "value": "stale"}), ("complete", {"result": "stale"}):
        with pytest.raises(RuntimeError, match="409 .*stale_lease"):
            cluster.api("POST", f"/work/{call}", {"lease": stale["lease"], **body})
    for value in "first", "second":
        stored = cluster.api("POST", "/work/checkpoint", {"lease": current["lease"], "name": "a", "value": value})
        assert stored["value"] == "first"
        cluster.api("POST", "/work/heartbeat", {"leases": [{"lease": current["lease"]}]})
    for _ in range(2):
        cluster.api("POST", "/work/complete", {"lease": current["lease"], "result": "current"})
    assert client.wait(task.id, timeout=TIMEOUT).data == "current"


def test_tasks_are_found_by_their_tags_and_take_named_scores(client, serve, monkeypatch):
    def agent(ctx):
        return None if ctx.parent_id else ctx.join([ctx.spawn(ctx.agent, tags=[ctx.agent, "child"])])[0].id

    name = serve(agent)
    parent = client.run(name, tags=[name], timeout=TIMEOUT)
    monkeypatch.setattr("amas.client.TASKS_PER_PAGE", 1)
    for filters, expected in [
        ({"tags": name}, [parent.data, parent.id]),
        ({"tags": name, "limit": 1}, [parent.data]),
        ({"tags": [name, "child"]}, [parent.data]),
        ({"tags": [name], "children": False}, [parent.id]),
    ]:
        assert [task["task_id"] for task in client.tasks(**filters)] == expected
    client.score(parent.id, 0.5, name="accuracy", comment="Half.")
    client.score(parent.id, True, name="polite")
    assert {score["name"]: score["score"] for score in client.scores(parent.id)} == {"accuracy": 0.5, "polite": 1}
