"""One node and a mock store that fails as S3 and the proxies before it do."""

import json
import os
import threading
from pathlib import Path

import pytest
from botocore.credentials import Credentials
from harness import eventually, free_port_range, running_cluster, unique
from mock_store import MockStore, disconnect, error, error_document, hang, respond
from probes import downloader, expire_now, failures, health, metric, upload

ATTEMPTS = 5
TRANSIENT = {
    **{str(status): respond(status) for status in (307, 429, 500, 502, 503, 504)},
    **{code: error(400, code) for code in ("RequestTimeout", "BadDigest", "Throttling")},
    "error in 200": respond(200, b" " * 4096 + error_document("InternalError")),
    "empty 200": respond(200),
    "page of a proxy": respond(200, b"<html>Maintenance</html>", {"ETag": '"1"'}),
    "disconnect": disconnect,
}


def write_credentials(store):
    key = store.credentials
    fields = {"AccessKeyId": key.access_key, "SecretAccessKey": key.secret_key, "SessionToken": key.token}
    store.credentials_file.write_text(json.dumps(fields))


@pytest.fixture(scope="module")
def mock(tmp_path_factory):
    with MockStore() as server:
        server.credentials_file = tmp_path_factory.mktemp("secrets") / "s3.json"
        write_credentials(server)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture(scope="module")
def node(mock):
    settings = {
        "AMAS_FILES_S3_ENDPOINT": mock.url,
        "AMAS_FILES_S3_BUCKET": "files",
        "AMAS_FILES_S3_CREDENTIALS_FILE": str(mock.credentials_file),
        "AMAS_FILES_S3_TIMEOUT_SECONDS": "5",
    }
    with running_cluster(Path(os.environ["TEST_AMAS"]), None, free_port_range(), "--nodes", "1", **settings) as running:
        yield running


@pytest.fixture(autouse=True)
def reset(mock):
    mock.reset()


def log(node):
    return (node.data / "nodes/node1/log").read_text()


@pytest.mark.parametrize("fault", TRANSIENT)
def test_a_write_and_a_read_survive_a_transient_fault(node, mock, fault):
    text = unique("content ")
    mock.faults["PUT"] = [TRANSIENT[fault]]
    upload_id = upload(node, text.encode()).require_success("upload").json["upload_id"]
    assert text.encode() in mock.objects.values()
    mock.faults["GET"] = [TRANSIENT[fault]]
    assert downloader(node, upload_id)("node1").text == text
    assert not any(mock.faults.values())


def test_a_write_survives_a_timeout(node, mock):
    mock.faults["PUT"] = [hang]
    assert upload(node, b"late").status == 201
    assert b"late" in mock.objects.values()


def test_attempts_are_limited_and_counted(node, mock):
    before = failures(node, "PUT", ["node1"])
    mock.faults["PUT"] = [error(200, "InternalError")] * ATTEMPTS + [error(403, "AccessDenied")]
    assert [upload(node, b"x").status for _ in range(3)] == [503, 503, 201]
    assert failures(node, "PUT", ["node1"]) - before == ATTEMPTS + 1


@pytest.mark.parametrize("is_encrypted", [False, True])
def test_an_object_is_read_back_unless_its_etag_is_its_digest(node, mock, is_encrypted):
    mock.is_encrypted = is_encrypted
    assert upload(node, b"x").status == 201
    assert mock.methods == (["PUT", "GET"] if is_encrypted else ["PUT"])


def test_a_file_may_look_like_an_error_and_an_error_is_not_damage(node, mock):
    content = error_document("SlowDown")
    download = downloader(node, upload(node, content).json["upload_id"])
    assert download("node1").text == content.decode()
    mock.faults["GET"] = [error(200, "InternalError")] * ATTEMPTS
    assert download("node1").json["type"].endswith("store_unavailable")


def test_a_page_of_a_proxy_is_an_outage_and_not_damage(node, mock):
    download = downloader(node, upload(node, b"intact").json["upload_id"])
    mock.outage = TRANSIENT["page of a proxy"]
    eventually(lambda: "not from an S3 store" in (health(node)["detail"] or ""), "the probe to fail")
    assert download("node1").json["type"].endswith("store_unavailable")
    mock.outage = None
    assert download("node1").text == "intact"


@pytest.mark.parametrize("status", [301, 307, 400])
def test_requests_follow_the_region_of_the_bucket(node, mock, status):
    region = f"eu-west-{status}"
    if status == 400:
        mock.wrong_region = respond(400, error_document("AuthorizationHeaderMalformed", f"<Region>{region}</Region>"))
    else:
        mock.wrong_region = respond(status, headers={"x-amz-bucket-region": region})
    mock.region = region
    assert upload(node, b"x").status == 201
    mock.methods.clear()
    assert upload(node, b"x").status == 201
    assert mock.methods == ["PUT"]


def test_a_renewed_token_is_used_at_once_and_outlasts_a_broken_file(node, mock):
    mock.credentials = Credentials("second", "made-up-secret-2", "made-up-token-2")
    write_credentials(mock)
    assert upload(node, b"x").status == 201
    mock.credentials_file.write_text('{"AccessKeyId": "thi')
    eventually(lambda: "using the last credentials" in log(node), "the warning")
    assert upload(node, b"x").status == 201
    write_credentials(mock)
    assert "made-up" not in log(node)


def test_the_probe_finds_a_store_that_keeps_nothing(node, mock):
    mock.keeps_writes = False
    node.script("kill", "node1", "KILL")
    mock.region = "us-east-1"
    node.up()
    eventually(lambda: "does not return its bytes" in (health(node)["detail"] or ""), "the probe to fail")
    mock.keeps_writes = True
    eventually(lambda: health(node)["status"] == "ok", "the probe to succeed")
    assert not any("probe" in path for path in mock.objects)


def test_objects_that_cannot_be_deleted_block_no_others(node, mock):
    mock.protections = {b"held": error(403, "AccessDenied"), b"broken": error(200, "InternalError")}
    mock.protections[b"proxied"] = TRANSIENT["page of a proxy"]
    for content in [b"held"] * 17 + [b"broken"] * 16 + [b"proxied", b"erased"]:
        node.api("DELETE", f"/uploads/{upload(node, content).json['upload_id']}")
    expire_now(node)
    eventually(lambda: b"erased" not in mock.objects.values(), "the last object to be deleted", 120)
    assert metric(node, "amas_object_store_failed_deletions_total", ["node1"]) >= 17
    assert "cannot delete an object" in log(node)
    assert health(node)["status"] == "ok"
    mock.protections = {}

    def are_deleted():
        expire_now(node)
        return not {b"held", b"broken", b"proxied"} & set(mock.objects.values())

    eventually(are_deleted, "the deletions to be repeated", interval=0.5)
