"""Uploads and workers' large values in an S3-compatible store."""

import contextlib
import json
import subprocess

import amas
import pytest
from harness import NODES, eventually, free_port_range, running_cluster
from probes import downloader, expire_now, failures, health, metric, upload
from seaweed import SECRET

MEBIBYTE = 1 << 20
TEXT = "".join(f"{number:07}\n" for number in range(300_000))
CODE = b"def total(formula):\n    return eval(formula)\n"


def variables(settings):
    return {f"AMAS_FILES_S3_{name.upper()}": value for name, value in settings.items()}


def run_cli(cluster, *words, **settings):
    command = [cluster.amas, *words, "--config", cluster.data / "nodes/node1/amas.yaml"]
    environment = cluster.environment | variables(settings) | {"HOME": str(cluster.data)}
    process = subprocess.run(command, env=environment, capture_output=True, text=True)
    assert SECRET not in process.stdout + process.stderr
    return process


def doctor(cluster, **settings):
    findings = json.loads(run_cli(cluster, "doctor", "-o", "json", **settings).stdout)
    return " ".join(finding["problem"] for finding in findings if finding["subject"].startswith("files.s3"))


@contextlib.contextmanager
def node3_with(cluster, **settings):
    """Restarts node3 with other settings, and leaves it stopped."""
    usual = cluster.environment
    if cluster.send("GET", "/livez", url=cluster.node_url("node3")).status:
        cluster.script("kill", "node3", "KILL")
    cluster.environment = usual | variables(settings)
    try:
        cluster.script("start", "node3")
        eventually(lambda: cluster.send("GET", "/readyz", url=cluster.node_url("node3")).status == 200, "node3")
        yield
    finally:
        cluster.environment = usual
        cluster.script("kill", "node3", "KILL")


def test_an_upload_goes_to_the_bucket_and_every_node_reads_it(cluster, store):
    upload_id = upload(cluster, TEXT.encode()).require_success("upload").json["upload_id"]
    assert list(store.objects(upload_id).values()) == [MEBIBYTE, MEBIBYTE, len(TEXT) - 2 * MEBIBYTE]
    assert cluster.psql("-c", f"SELECT count(*) FROM file_chunks WHERE file_id = '{upload_id}'") == "0"
    download = downloader(cluster, upload_id)
    assert all(download(node).text == TEXT for node in NODES)


@pytest.mark.parametrize("fault", ["changed", "missing"])
def test_a_damaged_object_is_not_served(cluster, store, fault):
    upload_id = upload(cluster, CODE).json["upload_id"]
    (name,) = store.objects(upload_id)
    if fault == "changed":
        store.write(name, CODE.upper()).require_success("overwrite")
    else:
        store.delete(name)
    task = cluster.wait_for(cluster.submit("damaged", target=f"upload:{upload_id}"))
    assert "SHA-256" in task["error_details"]["message"]
    assert downloader(cluster, upload_id)("node1").json["detail"] == "the stored file is damaged"


@pytest.mark.slow
def test_an_outage_refuses_uploads_and_delays_tasks_values_and_deletions(cluster, store, client, serve):
    computed = []

    def agent(ctx):
        text = ctx.step("page", lambda: computed.append(ctx.attempt) or TEXT)
        if ctx.attempt == 1:
            raise amas.RetryLater("replay the checkpoint", seconds=0)
        return text

    kept, deleted = (upload(cluster, CODE).json["upload_id"] for _ in range(2))
    download = downloader(cluster, kept)
    with store.killed():
        cluster.api("DELETE", f"/uploads/{deleted}")
        expire_now(cluster)
        scan = cluster.submit("waits", target=f"upload:{kept}", max_attempts=1)
        work = client.submit(serve(agent))
        eventually(lambda: failures(cluster, "PUT"), "the checkpoint to be refused")
        before = cluster.api("GET", "/uploads")["uploads"]
        for reply in upload(cluster, CODE), download("node1"):
            assert reply.status == 503 and reply.json["type"].endswith("store_unavailable")
        assert cluster.api("GET", "/uploads")["uploads"] == before
        assert cluster.wait_for(cluster.submit("no files", parameters={"code": "x = 1"}))["status"] == "completed"
        assert health(cluster)["status"] == "degraded"
        assert "cannot connect" in doctor(cluster)
        eventually(lambda: metric(cluster, "amas_object_store_failing") == len(NODES), "every node to notice")
        eventually(lambda: failures(cluster, "DELETE"), "a deletion to fail", 120)
    assert cluster.wait_for(scan)["status"] == "completed"
    assert client.wait(work.id, timeout=60).data == TEXT
    assert computed == [1]
    eventually(lambda: not store.objects(deleted), "the deletion to be repeated")
    eventually(lambda: metric(cluster, "amas_object_store_failing") == 0, "every node to recover")


def test_objects_go_with_their_task_or_their_expired_upload(cluster, store, client, serve):
    task = client.run(serve(lambda ctx: ctx.step("page", lambda: TEXT[:MEBIBYTE])), timeout=60)
    scan = cluster.submit(
        "many",
        target=client.upload(b"".join(b"eval(x%d)\n" % n for n in range(300)), name="a.py"),
        task_type="security_scan",
    )
    cluster.wait_for(scan)
    assert cluster.api("GET", f"/tasks/{scan}/findings")["total"] == 300
    files = cluster.psql("-c", f"SELECT file_id FROM files WHERE name = '{task.id}' OR kind = 'findings'").split()
    assert sorted(name.partition("_")[0] for name in files) == ["checkpoint", "findings", "result"]
    assert all(store.objects(name) for name in files)
    kept, expired = (upload(cluster, CODE).json["upload_id"] for _ in range(2))
    cluster.psql("-c", f"UPDATE files SET expires_at = now() WHERE file_id = '{expired}'")
    for task_id in task.id, scan:
        cluster.api("DELETE", f"/tasks/{task_id}")

    def are_deleted():
        expire_now(cluster)
        return not any(store.objects(name) for name in [*files, expired])

    eventually(are_deleted, "the objects to be deleted", 120, interval=0.5)
    eventually(lambda: not cluster.psql("-c", "SELECT 1 FROM file_objects WHERE file_id IS NULL"), "the rows to go")
    assert store.objects(kept) and store.objects("foreign")


def test_the_doctor_names_the_setting_at_fault(cluster):
    assert doctor(cluster) == ""
    assert "files.s3.secret_access_key" in doctor(cluster, secret_access_key="wrong")
    assert "files.s3.access_key_id" in doctor(cluster, access_key_id="unknown")
    assert "files.s3.bucket" in doctor(cluster, bucket="absent")


def test_invalid_settings_are_refused(cluster, store):
    invalid = {"endpoint": f"{store.url}/bucket", "bucket": "a/b", "prefix": "../x", "path_style": "false"}
    invalid |= {"access_key_id": "", "secret_access_key": "", "region": "eu central"}
    for name, value in invalid.items():
        process = run_cli(cluster, "config", "check", **{name: value})
        assert process.returncode == 2 and f"files.s3.{name}" in process.stderr
    assert run_cli(cluster, "config", "check").returncode == 0


def test_the_bucket_is_used_once_version_12_is_active(cluster, store):
    settings = {name: value for name, value in cluster.environment.items() if name.startswith("AMAS_FILES_")}
    settings["AMAS_CLUSTER_COMPAT_VERSION"] = "11"
    with running_cluster(cluster.amas, None, free_port_range(), "--nodes", "1", **settings) as old:
        before = upload(old, CODE).json["upload_id"]
        assert not store.objects(before) and "version 12" in health(old)["detail"]
        del old.environment["AMAS_CLUSTER_COMPAT_VERSION"]
        old.script("kill", "node1", "KILL")
        old.up()
        after = eventually(lambda: health(old)["detail"] is None and upload(old, CODE).json.get("upload_id"), "upgrade")
        assert store.objects(after)
        assert downloader(old, before)("node1").text == CODE.decode()


def test_files_in_postgresql_and_in_the_bucket_are_read_side_by_side(cluster, store):
    download = downloader(cluster, upload(cluster, CODE).json["upload_id"])
    for settings, status in ({"endpoint": "", "bucket": ""}, 503), ({"write": "false"}, 200):
        with node3_with(cluster, **settings):
            assert download("node3").status == status
            upload_id = upload(cluster, TEXT.encode(), "node3").json["upload_id"]
            assert not store.objects(upload_id)
            assert downloader(cluster, upload_id)("node1").text == TEXT


def test_a_read_only_key_and_a_hanging_store_are_reported(cluster, store):
    with node3_with(cluster, access_key_id="reader", timeout_seconds="2"):
        eventually(lambda: "PUT failed: HTTP 403" in (health(cluster, "node3")["detail"] or ""), "the first probe")
        with store.paused():
            assert upload(cluster, CODE, "node3").status == 503
            assert "timed out" in health(cluster, "node3")["detail"]
    assert not any(SECRET in (cluster.data / "nodes" / node / "log").read_text() for node in NODES)


def test_the_key_can_come_from_a_credentials_file(cluster, store, tmp_path):
    path = tmp_path / "credentials.json"
    settings = {"credentials_file": str(path), "access_key_id": "", "secret_access_key": ""}
    path.write_text(json.dumps({"SecretAccessKey": SECRET}))
    assert "files.s3.credentials_file" in run_cli(cluster, "config", "check", **settings).stderr
    path.write_text(json.dumps({"AccessKeyId": "reader", "SecretAccessKey": SECRET}))
    assert "conflicts" in run_cli(cluster, "config", "check", credentials_file=str(path)).stderr
    with node3_with(cluster, **settings):
        assert upload(cluster, CODE, "node3").status == 503
        path.write_text(json.dumps({"AccessKeyId": "writer", "SecretAccessKey": SECRET}))
        assert store.objects(upload(cluster, CODE, "node3").json["upload_id"])
