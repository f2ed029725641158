"""An agent's directory over plain HTTP: snapshots, who may read them, and how long their packs last."""

import os
import re
import subprocess

import pytest
from harness import eventually, packs, unique
from raw_worker import problem

FAILURE = {"message": "failed", "retry": False}


def store(queue, job, data=None):
    target = f"/work/create_file?name=directory-{job['task_id']}.tar.gz&media_type={packs.MEDIA_TYPE}"
    reply = queue.send("POST", target, data or packs.pack({}), {"X-Amas-Lease": job["lease"]})
    return reply.require_success("pack").json["id"]


def commit(queue, job, name, *ids, changed=()):
    directory = {"packs": ids, "changed": changed, "changed_count": len(changed)}
    queue.work("checkpoint", job, name=name, value=None, call=name, directory=directory)


def listed(queue, task_id, query=""):
    reply = queue.send("GET", f"/tasks/{task_id}/directory?{query}")
    return [pack["id"] for pack in reply.json["packs"]] if reply.status == 200 else reply.status


def save(cluster, task_id, target, *options):
    environment = os.environ | {"AMAS_URL": cluster.url, "AMAS_TOKEN": cluster.key}
    command = [cluster.amas, "task", "files", task_id, "--to", target, *options]
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60)


def start_turn(queue):
    message = queue.cluster.api("POST", f"/agents/{queue.name}/conversations/a/messages", {"value": "go"})
    job = queue.job(None, conversations=True)
    assert job["task_id"] == message["task_id"]
    return job, queue.work("conversation", job).json["directory"]


def test_the_command_saves_the_tree_of_any_checkpoint(cluster, queue, tmp_path):
    task_id = queue.submit()
    job = queue.job(None)
    first, second = (
        store(queue, job, data) for data in (packs.pack(packs.FIRST), packs.pack(packs.SECOND, packs.DELETED))
    )
    queue.work("checkpoint", job, name="before", value=None)
    commit(queue, job, "clone", first)
    queue.work("checkpoint", job, name="look", value=None)
    commit(queue, job, "edit", first, second, changed=["run.sh", "locked/new"])

    for checkpoint, expected in ("before", {}), ("look", packs.FIRST), (None, packs.BOTH):
        target = tmp_path / str(checkpoint)
        done = save(cluster, task_id, target, *(["--at", checkpoint] if checkpoint else []))
        assert done.returncode == 0, done.stderr
        assert packs.tree(target) == expected
    assert "not an empty directory" in save(cluster, task_id, target).stderr
    assert "no finished checkpoint" in save(cluster, task_id, tmp_path / "new", "--at", "other").stderr
    entry = queue.journal(task_id, "checkpoint")[-1]
    assert (entry["changed_files"], entry["changed_file_count"]) == (["run.sh", "locked/new"], 2)
    pages = [cluster.send("GET", "/metrics", url=cluster.node_url(node)).text for node in cluster.nodes]
    for operation in "snapshot", "restore":
        assert re.search(rf'amas_file_bytes_total{{operation="{operation}"}} [1-9]', "".join(pages))


@pytest.mark.parametrize("escape", ["../outside/a", "link/a", "{outside}/a"])
def test_the_command_writes_nothing_outside_its_target(cluster, queue, tmp_path, escape):
    outside = tmp_path / "outside"
    outside.mkdir()
    task_id = queue.submit()
    job = queue.job(None)
    entries = {"link": (0o777, str(outside)), escape.format(outside=outside): (0o644, b"a")}
    commit(queue, job, "edit", store(queue, job, packs.pack(entries)))
    done = save(cluster, task_id, tmp_path / "target")
    assert (done.returncode, "cannot unpack" in done.stderr, list(outside.iterdir())) == (1, True, [])


def test_a_directory_needs_the_rights_of_an_export(cluster, queue):
    analyst = unique("analyst")
    cluster.create_user(analyst, "analyst")
    token = cluster.token(analyst)
    task_id = cluster.send("POST", "/api/v1/tasks", {"title": "t", "task_type": queue.name}, token).json["task_id"]
    job = queue.job(None)
    pack, unused = store(queue, job), store(queue, job)
    commit(queue, job, "edit", pack)
    route = f"/api/v1/tasks/{task_id}/directory"
    paths = route, f"{route}/{pack}", f"/api/v1/files/{pack}"
    assert [cluster.send("GET", path, token=token).status for path in paths] == [403] * 3
    assert cluster.send("GET", f"{route}/{unused}").status == 404

    other_id = queue.submit()
    commit(queue, queue.job(None), "edit", pack)
    assert cluster.send("GET", f"/api/v1/tasks/{other_id}/directory/{pack}").status == 410, "naming grants nothing"
    too_many = queue.post("checkpoint", job, name="more", value=None, directory={"packs": [pack] * 33})
    assert problem(too_many)[0] in (400, 422)


def test_a_resume_starts_from_the_snapshot_before_its_checkpoint(cluster, queue, archive):
    task_id = queue.submit()
    job = queue.job(None)
    first, second = store(queue, job), store(queue, job)
    commit(queue, job, "clone", first)
    commit(queue, job, "edit", first, second)
    queue.work("complete", job, error=FAILURE)
    archive(task_id)
    assert listed(queue, task_id) == [first, second]
    cluster.api("POST", f"/tasks/{task_id}/resume", {"from": "edit"})
    job = queue.job(None)
    entries = queue.work("checkpoints", job).json["checkpoints"]
    assert {entry["name"]: entry.get("directory") for entry in entries} == {"clone": {"packs": [first]}, "edit": None}
    queue.work("complete", job, result=None)
    eventually(lambda: listed(queue, task_id) == 409, "the end of the checkpoints")


def test_only_a_completed_turn_passes_its_directory_on(cluster, queue):
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
    job, start = start_turn(queue)
    assert start["packs"] == []
    first = store(queue, job)
    queue.work("complete", job, result=None, conversation={"directory": [first]})
    assert listed(queue, job["task_id"]) == [first]

    job, after_success = start_turn(queue)
    assert listed(queue, job["task_id"]) == [first]
    commit(queue, job, "edit", first, store(queue, job))
    queue.work("complete", job, error=FAILURE)
    job, after_failure = start_turn(queue)
    queue.work("complete", job, result=None, conversation={"state": 1})
    job, after_no_change = start_turn(queue)
    assert after_success == after_failure == after_no_change == start | {"packs": [first]}

    queue.work("complete", job, result=None)
    cluster.api("DELETE", f"/agents/{queue.name}/conversations/a")
    _, later = start_turn(queue)
    assert later["packs"] == [] and later["key"] != start["key"]


@pytest.mark.slow
def test_only_packs_that_nothing_needs_are_deleted(cluster, queue, archive):
    """The leader looks for expired files once a minute."""

    def task_with_pack(**outcome):
        task_id = queue.submit()
        job = queue.job(None)
        commit(queue, job, "edit", pack := store(queue, job))
        if outcome:
            queue.work("complete", job, **outcome)
            archive(task_id)
        return pack

    def turn_with_pack(*earlier):
        job, _ = start_turn(queue)
        commit(queue, job, "edit", *earlier, pack := store(queue, job))
        queue.work("complete", job, result=None, conversation={"directory": [*earlier, pack]})
        archive(job["task_id"])
        return pack

    ids = {"running": task_with_pack(), "failed": task_with_pack(error=FAILURE)}
    ids["completed"] = task_with_pack(result=None)
    cluster.api("PATCH", f"/agents/{queue.name}", {"record_days": 1})
    ids["recorded"] = task_with_pack(result=None)
    cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True, "record_days": 0})
    ids["replaced"] = turn_with_pack()
    ids["base of a recorded turn"] = turn_with_pack()
    cluster.api("PATCH", f"/agents/{queue.name}", {"record_days": 1})
    ids["recorded turn"] = turn_with_pack()
    cluster.api("PATCH", f"/agents/{queue.name}", {"record_days": 0})
    ids["earlier turn"] = turn_with_pack()
    ids["last turn"] = turn_with_pack(ids["earlier turn"])

    rows = "reference_id IN ({})".format(", ".join(f"'{pack}'" for pack in ids.values()))
    cluster.psql("-c", f"UPDATE files SET expires_at = expires_at - interval '3 hours' WHERE {rows}")
    due = f"SELECT count(*) FROM files WHERE {rows} AND expires_at < now()"
    eventually(lambda: int(cluster.psql("-Atc", due)) == 0, "the expiry", 90, interval=1)
    kept = cluster.psql("-Atc", f"SELECT reference_id FROM files WHERE {rows}").split()
    assert {name for name, pack in ids.items() if pack not in kept} == {"completed", "replaced"}
