"""The binary keeps the public names of each recorded release, and reads and uses its stored data."""

import hashlib
import json
import os
import sys
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import amas
import names
import pytest
import waiting
from harness import PROJECT, eventually
from packages import extract_package
from samples import CHECKPOINTS, SCHEDULE, SECRET, SECRET_HOST, SECRET_PORT, TABLE
from servers import Node, execute, running_postgres

AMAS = os.environ["TEST_AMAS"]
RECORDINGS = Path(__file__).parent / "releases"
# This release has no workers, uploads, secrets or schedules.
FIRST_RELEASE = "088e496"
# This release has no waits, and its checkpoints have no digests.
SECOND_RELEASE = "6c30f83"
RELEASES_WITH_DIGESTS = sorted({path.name for path in RECORDINGS.iterdir()} - {FIRST_RELEASE, SECOND_RELEASE})
LATER_RELEASES = [*RELEASES_WITH_DIGESTS, SECOND_RELEASE]
# Computed for each request, not stored.
COMPUTED_FIELDS = {"elapsed_seconds", "figures", "now", "prediction"}


def started_from(releases):
    """pytest groups tests by the position of their parameter, so each node starts once if the lists begin alike."""
    origins = [f"{release}-{source}" for release in releases for source in ("data", "backup")]
    return pytest.mark.parametrize("origin", origins, scope="module")


releases_with_digests = started_from(RELEASES_WITH_DIGESTS)
later_releases = started_from(LATER_RELEASES)
all_releases = started_from([*LATER_RELEASES, FIRST_RELEASE])


@pytest.fixture(scope="module")
def postgres():
    with running_postgres() as server:
        yield server


@pytest.fixture(scope="module")
def recording(origin):
    return RECORDINGS / origin.rpartition("-")[0]


@pytest.fixture(scope="module")
def files(recording):
    with tempfile.TemporaryDirectory() as directory:
        execute("tar", "-xf", recording / "data.tar.xz", "-C", directory)
        yield Path(directory)


@pytest.fixture(scope="module")
def expected(files):
    return json.loads((files / "expected.json").read_text())


@pytest.fixture(scope="module")
def node(origin, files, postgres):
    is_restored = origin.endswith("-backup")
    node = Node(AMAS, files / "restored" if is_restored else files, postgres.new_database(files / "dump.sql"))
    if is_restored:
        execute(AMAS, "backup", "restore", files / "backup", "--config", node.config)
    with node.running():
        yield node


def leaves(value, path):
    if isinstance(value, dict):
        for key in sorted(value.keys() - COMPUTED_FIELDS):
            yield from leaves(value[key], f"{path}.{key}")
    elif isinstance(value, list):
        yield f"{path}.length", len(value)
        for index, item in enumerate(value):
            yield from leaves(item, f"{path}[{index}]")
    else:
        yield path, value


def completed(node, task_id):
    task = node.wait_for(task_id)
    assert task["status"] == "completed", task["error_details"]
    return task


# This test comes first, because later ones run the stored tasks.
@all_releases
def test_tasks_events_users_agents_and_settings_are_unchanged(node, expected):
    for path, response in expected["responses"].items():
        recorded = dict(leaves(response, path))
        # New fields are allowed.
        assert {field: value for field, value in leaves(node.api("GET", path), path) if field in recorded} == recorded


@all_releases
def test_the_api_key_works(node, expected):
    assert node.send("GET", "/api/v1/auth/me", token=expected["sample_api_key"]).status == 200


@all_releases
def test_the_password_works(node):
    assert node.send("GET", "/api/v1/auth/me", token=node.log_in("sample")).status == 200


@all_releases
def test_held_tasks_complete(node, expected):
    node.api("POST", f"/tasks/{expected['approval']}/approve", {})
    for task in expected["held"]:
        node.api("POST", f"/tasks/{task}/execute")
    for task in expected["approval"], *expected["held"]:
        completed(node, task)


@later_releases
def test_a_worker_resumes_without_repeating_its_steps(node, expected):
    executed = []
    values = []

    def fetch(value):
        executed.append(value)
        return "new"

    def resume(context):
        values.extend(context.step("fetch", fetch, value) for value in [*CHECKPOINTS, "third"])

    for stored in expected["features"]:
        executed.clear()
        values.clear()
        worker = amas.Worker(stored["name"], slots=1, url=node.url, token=node.key)
        worker.agent(stored["name"])(resume)
        threading.Thread(target=worker.run, daemon=True).start()
        try:
            completed(node, stored["interrupted"])
        finally:
            worker.stop()
        assert executed == ["third"]
        assert values == [*CHECKPOINTS, "new"]


@releases_with_digests
def test_this_package_continues_the_waiting_tasks_of_the_released_one(node, expected, origin, monkeypatch):
    # Of each release's two nodes, one gets a worker with a version.
    monkeypatch.setenv("AMAS_VERSION", "1" if origin.endswith("backup") else "")
    for stored in expected["features"]:
        waiting.check_continuation(node, stored["waiting"])


@releases_with_digests
@pytest.mark.parametrize("started_by", ["itself", "this package"])
def test_the_released_package_runs_new_tasks(node, recording, tmp_path, started_by):
    started = [] if started_by == "itself" else [json.dumps(waiting.start_tasks(node, "both_packages"))]
    extract_package(recording.name, tmp_path)
    environment = {
        "PYTHONPATH": f"{tmp_path}:{PROJECT / 'Tests/Support'}:{RECORDINGS.parent}",
        "PATH": os.environ["PATH"],
    }
    imported = execute(
        sys.executable, "-Bc", "import waiting; waiting.main()", str(node.port), *started, env=environment
    )
    assert Path(imported.strip()) == tmp_path / "amas/__init__.py"


@later_releases
def test_a_held_task_reads_its_upload(node, expected):
    for stored in expected["features"]:
        assert node.api("GET", f"/uploads/{stored['upload']}")["sha256"] == hashlib.sha256(TABLE).hexdigest()
        node.api("POST", f"/tasks/{stored['reader']}/execute")
        assert "3 rows" in completed(node, stored["reader"])["output"]


class PrivateTable(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.headers["Authorization"] != f"Bearer {SECRET}":
            return self.send_error(401)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(TABLE)


@later_releases
def test_a_secret_decrypts_to_its_value(node, expected):
    # A test run in another checkout may hold the port for a moment.
    address = ("127.0.0.1", SECRET_PORT)
    with eventually(lambda: HTTPServer(address, PrivateTable), f"port {SECRET_PORT}", ignoring=(OSError,)) as server:
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        try:
            for stored in expected["features"]:
                url = f"{SECRET_HOST}/table.csv"
                task = node.submit("Download", task_type="data_analysis", target=url, secret=stored["name"])
                assert "3 rows" in completed(node, task)["output"]
        finally:
            server.shutdown()


@later_releases
def test_a_schedule_keeps_its_times_and_submits_its_task(node, origin, expected):
    assert node.api("GET", "/automation")["paused"] == origin.endswith("-backup")
    node.api("POST", "/automation/resume")
    for stored in expected["features"]:
        schedule = node.api("GET", f"/schedules/{stored['name']}")
        assert {field: schedule[field] for field in SCHEDULE} == SCHEDULE
        assert schedule["next_times"][0].endswith("-02-29T02:00:00.000Z")
        [run] = node.api("POST", f"/schedules/{stored['name']}/run")["recent_runs"]
        assert completed(node, run["task_id"])["title"] == f"Run of {stored['name']}"


@all_releases
def test_the_audit_chain_verifies(node):
    verdict = node.api("GET", "/audit/verify")
    assert verdict["sound"] and verdict["checkpoints"], verdict


@all_releases
def test_a_signed_checkpoint_verifies_the_audit_export(files):
    execute(AMAS, "audit", "verify", "--file", files / "audit.jsonl")


@all_releases
def test_all_public_names_exist(node, recording):
    missing = names.from_text((recording / "names.txt").read_text()) - names.collect(node)
    assert not missing, names.to_text(missing)
