"""Rotating the keyring's key on three nodes."""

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
from harness import Cluster, eventually, execute, free_port_range, running_cluster
from support import TIMEOUT, awaited_approval, node_fault

TOKEN = "made-up-token"
LARGE_BYTES = 1_200_000
NOTHING = {"secrets": 0, "integrations": 0, "mcp_servers": 0, "checkpoints": 0, "resume_data": 0, "conversations": 0}
EVERYTHING = NOTHING | {"secrets": 1, "checkpoints": 2, "resume_data": 1}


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

    def page(letter):
        computed.append(letter)
        return letter * LARGE_BYTES

    def agent(ctx):
        letter = ctx.parameters["letter"]
        text = ctx.step("page", page, letter)
        if letter in broken:
            raise amas.NonRetryableError("broken")
        if letter == "a":
            ctx.request_approval("ship")
        return text == letter * LARGE_BYTES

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
    fetching = cluster.submit("Private file", target=f"{private_site}/answer.py", secret="site")
    assert cluster.wait_for(fetching)["status"] == "completed"
    resealed = cluster.api("GET", "/secrets/site")
    assert resealed == secret | {"key_id": key_id(new), "updated_at": resealed["updated_at"]}
