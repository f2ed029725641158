"""Rotating the keyring's key on three nodes, and a node that has another keyring."""

import contextlib
import hashlib
import json
import os
import secrets
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import amas
import pytest
from harness import NODES, PROJECT, Cluster, eventually, execute, free_port_range, running_cluster
from harness.files import read_file
from support import TIMEOUT, await_agent, awaited_approval, node_fault

TOKEN = "made-up-token"
LARGE_BYTES = 1_200_000
KINDS = "secrets", "integrations", "mcp_servers", "checkpoints", "resume_data", "conversations", "files"
NOTHING = dict.fromkeys(KINDS, 0)
EVERYTHING = NOTHING | {"secrets": 1, "checkpoints": 2, "resume_data": 1, "files": 2}


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    """A cluster of its own, because the test counts everything that the keyring seals."""
    programs = Path(os.environ["TEST_AMAS"]), Path(os.environ["TEST_SIMULATOR"])
    egress = {"AMAS_EGRESS_ALLOW_HTTP": "true", "AMAS_EGRESS_ALLOW_PRIVATE": "127.0.0.1/32"}
    with running_cluster(*programs, free_port_range(), **egress) as running:
        yield running


class PrivateFile(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = b"answer = 42\n"
        self.send_response(200 if self.headers["Authorization"] == f"Bearer {TOKEN}" else 401)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture
def private_site() -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), PrivateFile) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture
def chat(cluster: Cluster) -> Iterator[str]:
    """The ID of an agent that replies with the number of its replies in the conversation."""
    worker = amas.Worker("chat", url=cluster.url, token=cluster.key, grace_seconds=0)

    @worker.agent("chat", conversation=True)
    def count_replies(ctx):
        ctx.state["replies"] = ctx.state.get("replies", 0) + 1
        return ctx.state["replies"]

    threading.Thread(target=worker.run, daemon=True).start()
    await_agent(cluster, "chat")
    yield "chat"
    worker.stop()


def key_id(key: str) -> str:
    return hashlib.sha256(bytes.fromhex(key)).hexdigest()[:16]


def write_keyring(cluster: Cluster, *keys: str) -> None:
    """The nodes of a local cluster share one file."""
    draft = cluster.data / "keyring.new"
    draft.write_text("\n".join(keys))
    draft.replace(cluster.data / "keyring")


def keyring_command(cluster: Cluster, *arguments: str, exit_code: int = 0) -> str:
    environment = {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
    return execute(cluster.amas, "keyring", *arguments, env=environment, exit_codes=(exit_code,))


def listed_keys(cluster: Cluster) -> dict[str, tuple[str, dict]]:
    return {key["key_id"]: (key["status"], key["seals"]) for key in cluster.api("GET", "/keyring")["keys"]}


def keyring_problem(cluster: Cluster, node: str) -> str:
    components = cluster.send("GET", "/api/v1/health", url=cluster.node_url(node)).json["components"]
    [keyring] = [component for component in components if component["name"] == "keyring"]
    return "" if keyring["status"] == "ok" else keyring["detail"]


def await_problem(cluster: Cluster, text: str) -> None:
    eventually(lambda: all(text in keyring_problem(cluster, node) for node in NODES), f"all nodes to report {text}")


def gauge(cluster: Cluster, node: str, name: str) -> float:
    lines = cluster.send("GET", "/metrics", url=cluster.node_url(node)).text.splitlines()
    return next(float(line.split()[1]) for line in lines if line.startswith(f"{name} "))


def member_statuses(cluster: Cluster) -> list[str]:
    return [member["status"] for member in cluster.api("GET", "/cluster")["members"]]


def sealed_rows(cluster: Cluster) -> list[str]:
    """The numbers of rows in PostgreSQL by table and key."""
    tables = "conversation_rows", "task_resumes"
    query = " UNION ".join(f"SELECT '{table}', key_id, count(*) FROM {table} GROUP BY 2" for table in tables)
    return sorted(cluster.psql("-c", query).splitlines())


@contextlib.contextmanager
def unavailable_resume_data(cluster: Cluster) -> Iterator[None]:
    cluster.psql("-c", "ALTER TABLE task_resumes RENAME TO unavailable")
    try:
        yield
    finally:
        cluster.psql("-c", "ALTER TABLE unavailable RENAME TO task_resumes")


def test_everything_is_readable_after_a_reseal_and_the_removal_of_the_old_key(
    cluster, client, serve, archive, private_site
):
    old, new = (cluster.data / "keyring").read_text().strip(), secrets.token_hex(32)
    computed, broken = [], {"b"}
    files = {}

    def page(letter):
        computed.append(letter)
        return letter * LARGE_BYTES

    def agent(ctx):
        letter = ctx.parameters["letter"]
        text = ctx.step("page", page, letter)
        file = ctx.step("file", lambda: ctx.create_file(text.encode(), name="page.txt"))
        files[letter] = file.id
        if letter in broken:
            raise amas.NonRetryableError("broken")
        if letter == "a":
            ctx.request_approval("ship")
        return text == file.read().decode() == letter * LARGE_BYTES

    def assert_incomplete(reason):
        listing = json.loads(keyring_command(cluster, "list", "-o", "json", exit_code=1))
        assert any(reason in line for line in listing["unchecked"]), listing
        assert [key["status"] for key in listing["keys"]] == ["active", "unknown"]

    secret = cluster.api("POST", "/secrets", {"name": "site", "value": TOKEN, "host": private_site, "users": ["*"]})
    name = serve(agent)
    waiting = client.submit(name, {"letter": "a"})
    awaited_approval(cluster, waiting.id)
    failed = client.submit(name, {"letter": "b"})
    assert client.wait(failed.id, timeout=TIMEOUT).error == "broken"
    # From now on only the resume data refers to this task's large checkpoint.
    archive(failed.id)

    write_keyring(cluster, new)
    assert listed_keys(cluster)[key_id(old)][0] == "missing"
    write_keyring(cluster, new, old)
    assert listed_keys(cluster) == {key_id(new): ("active", NOTHING), key_id(old): ("in_use", EVERYTHING)}

    result = json.loads(keyring_command(cluster, "reseal", "-o", "json"))
    assert result == {"key_id": key_id(new), "resealed": EVERYTHING, "failures": []}
    assert json.loads(keyring_command(cluster, "reseal", "-o", "json"))["resealed"] == NOTHING
    eventually(lambda: cluster.api("GET", "/audit?action=keyring.reseal")["records"], "the audit event")

    with unavailable_resume_data(cluster):
        assert_incomplete("PostgreSQL")
    follower = next(node for node in ("node2", "node3") if node != cluster.leader())
    with node_fault(cluster, follower, "kill"):
        assert_incomplete(f"{follower} did not report")
        refusal = cluster.send("POST", "/api/v1/keyring/reseal", {}, url=cluster.node_url("node1"))
        assert refusal.status == 409

    settled = {key_id(new): ("active", EVERYTHING), key_id(old): ("unused", NOTHING)}
    eventually(lambda: listed_keys(cluster) == settled, "the old key to be unused", interval=1)
    table = keyring_command(cluster, "list")
    assert "unused" in table
    assert old not in table

    write_keyring(cluster, new)
    broken.clear()
    client.approve(waiting.id)
    client.resume(failed.id)
    assert [client.wait(task.id, timeout=TIMEOUT).data for task in (waiting, failed)] == [True, True]
    assert computed == ["a", "b"]
    assert all(read_file(cluster, files[letter]) == letter.encode() * LARGE_BYTES for letter in "ab")
    fetching = cluster.submit("Private file", target=f"{private_site}/answer.py", secret="site")
    assert cluster.wait_for(fetching)["status"] == "completed"
    resealed = cluster.api("GET", "/secrets/site")
    assert resealed == secret | {"key_id": key_id(new), "updated_at": resealed["updated_at"]}


def test_a_member_with_another_keyring_neither_leads_nor_costs_any_data(cluster, client, serve, chat, tmp_path):
    key, odd_keyring = (cluster.data / "keyring").read_text().strip(), tmp_path / "keyring"
    odd_keyring.write_text(secrets.token_hex(32))
    paid = []

    def pay_and_fail_once(ctx):
        ctx.step("pay", paid.append, "once")
        if ctx.attempt == 1:
            raise amas.NonRetryableError("broken")

    def reply(customer):
        return client.conversation(chat, customer).ask("hello", timeout=TIMEOUT)

    def await_eviction():
        # This linearizable read makes node1 catch up, so that its gauge counts the latest turn.
        cluster.send("GET", f"/api/v1/agents/{chat}/conversations/old", url=cluster.node_url("node1"))
        eventually(lambda: gauge(cluster, "node1", "amas_conversations") == 0, "the eviction of the conversations")

    def store_secret(name):
        return cluster.send("POST", "/api/v1/secrets", {"name": name, "value": TOKEN, "host": "git.example.org"})

    payer = serve(pay_and_fail_once)
    cluster.api("PATCH", "/cluster/settings", {"retained_limit_bytes": 1})
    assert [reply("old"), reply("idle")] == [1, 1]
    await_eviction()
    stored = sealed_rows(cluster)

    with node_fault(cluster, "node3", "kill"):
        environment = cluster.environment | {"AMAS_SECRETS_KEYRING_FILE": str(odd_keyring)}
        execute(PROJECT / "cluster/start", "node3", "--data", cluster.data, env=environment)
        missing = f"the key {key_id(key)} seals stored values and is missing on node3"
        await_problem(cluster, missing)
        assert [gauge(cluster, node, "amas_keyring_missing_keys") for node in NODES] == [0, 0, 1]
        assert [gauge(cluster, node, "amas_keyring_sealing_blocked") for node in NODES] == [1, 1, 1]
        access = {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
        assert missing in execute(cluster.amas, "doctor", env=access, exit_codes=(3,))
        eventually(lambda: member_statuses(cluster) == ["available", "available", "suspended"], "the suspension")

        term = cluster.api("GET", "/cluster")["term"]
        # The request can fail if the node has already passed leadership on when the result is checked.
        cluster.send("POST", "/api/v1/cluster/transfer-leadership", {"member_id": 3})

        def has_handed_over():
            status = cluster.api("GET", "/cluster")
            return status["term"] >= term + 2 and status["leader"] in ("node1", "node2")

        eventually(has_handed_over, "node3 to lead and to hand leadership over")
        assert missing in (cluster.data / "nodes/node3/log").read_text()
        assert [reply("old"), reply("new")] == [2, 1]
        # The load balancer repeats on another node what node3 cannot decrypt.
        for _ in NODES:
            assert cluster.api("GET", f"/agents/{chat}/conversations/idle")["state"] == {"replies": 1}
        failed = client.submit(payer)
        assert client.wait(failed.id, timeout=TIMEOUT).error == "broken"
        assert "no key in common" in store_secret("refused").text

        odd_keyring.unlink()
        await_problem(cluster, "node3 has none")
        assert reply("new") == 2
        assert sealed_rows(cluster) == stored

        cluster.script("kill", "node3", "KILL")
        await_eviction()
        assert reply("new") == 3
        assert store_secret("accepted").json["key_id"] == key_id(key)
        parts = f"SELECT DISTINCT key_id FROM task_resumes WHERE task_id = '{failed.id}'"
        assert eventually(lambda: cluster.psql("-c", parts), "the resume data") == key_id(key)
    client.resume(failed.id)
    assert (client.wait(failed.id, timeout=TIMEOUT).status, paid) == ("completed", ["once"])


def test_a_cluster_that_has_lost_a_key_keeps_its_leader_and_accepts_the_remedy(cluster):
    lost, new = (cluster.data / "keyring").read_text().strip(), secrets.token_hex(32)
    secret = {"value": TOKEN, "host": "git.example.org"}
    cluster.api("POST", "/secrets", {"name": "lost", **secret})

    write_keyring(cluster, new)
    await_problem(cluster, f"no running member has the key {key_id(lost)}")
    term = cluster.api("GET", "/cluster")["term"]
    assert cluster.api("PUT", "/secrets/lost", secret)["key_id"] == key_id(new)
    assert cluster.wait_for(cluster.submit("Runs without the key"))["status"] == "completed"
    assert member_statuses(cluster) == ["available"] * 3
    assert cluster.api("GET", "/cluster")["term"] == term

    write_keyring(cluster, new, lost)
    eventually(lambda: not any(keyring_problem(cluster, node) for node in NODES), "all nodes to be healthy")
