"""The package's uploads and downloads, against a mock node that breaks them."""

import copy
import dataclasses
import hashlib
import json
import os
import pickle
import threading
import tracemalloc
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import amas
import pytest
from amas._transport.lease import Lease
from amas._transport.lease_files import LeaseFiles
from amas._transport.new_files import new_file

CONTENT = b"content" * 100
DIGEST = hashlib.sha256(CONTENT).hexdigest()
FILE = amas.File("file_" + "0" * 32, "a.txt", "text/plain", len(CONTENT), DIGEST)

WRAPPER = {"type": "amas.history_item", "file": dataclasses.asdict(FILE)}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if "/history" in self.path:
            return self.send_json(200, {"items": [WRAPPER], "start": 0, "length": 1})
        if self.server.statuses:
            return self.send_json(self.server.statuses.pop(0), {})
        self.send_response(200)
        self.send_header("Content-Length", str(len(CONTENT)))
        self.send_header("X-Amas-Sha256", DIGEST)
        self.end_headers()
        return self.wfile.write(self.server.downloads.pop(0) if self.server.downloads else CONTENT)

    def do_POST(self):
        left = int(self.headers["Content-Length"])
        while left:
            piece = self.rfile.read(min(left, 1 << 16))
            left -= len(piece)
        self.server.requests.append((self.path, self.headers["Prefer"], piece))
        task = {"task_id": "task", "status": "completed", "result": {"data": self.server.reference}}
        status = self.server.statuses.pop(0) if self.server.statuses else 201
        self.send_json(status, self.server.reference if "name=" in self.path else task)

    def send_json(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@pytest.fixture
def node(monkeypatch):
    monkeypatch.setattr("amas._transport.downloads.BACKOFF_SECONDS", 0)
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.requests = []
        # The bodies of the next downloads.
        server.downloads = []
        # The statuses of the next requests.
        server.statuses = []
        server.reference = dataclasses.asdict(FILE)
        server.client = amas.Client(f"http://127.0.0.1:{server.server_port}", "key")
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


def result_with(node, **fields):
    node.reference |= fields
    return node.client.submit("agent").data


def test_a_file_is_immutable_and_equal_by_its_id(node):
    received = result_with(node, name="redacted")
    assert {received, pickle.loads(pickle.dumps(received))} == {FILE}
    assert copy.deepcopy(received).read() == CONTENT
    assert FILE.url == "data:text/plain;base64,YW1hcy1maWxlOi8vZmlsZV8wMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMA=="
    with pytest.raises(AttributeError):
        received.name = "other"
    with pytest.raises(amas.Error, match=r"client\.download"):
        FILE.read()


@pytest.mark.parametrize("fields", [{"id": "file_/../tasks"}, {"size": True}, {"name": None}, {"caption": "kept"}])
def test_any_other_object_stays_data(node, fields):
    assert result_with(node, **fields) == node.reference


@pytest.mark.parametrize("name", ["../up", "/etc/passwd", "..\\up", "..", ".", "", "a\0b", "\ud800", "x" * 999, "link"])
def test_a_file_is_saved_inside_its_directory(node, tmp_path, name):
    directory = tmp_path / "directory"
    directory.mkdir()
    (directory / "link").symlink_to(tmp_path / "outside")
    path = result_with(node, name=name).save(directory)
    assert (path.resolve().parent, path.read_bytes()) == (directory, CONTENT)
    assert os.listdir(tmp_path) == ["directory"]


def test_a_broken_download_starts_again(node):
    node.downloads = [CONTENT[:10], CONTENT.upper()]
    assert node.client.download(FILE) == CONTENT


@pytest.mark.parametrize(
    ("fields", "downloads", "problem"),
    [
        ({}, [CONTENT[:10]] * 5, "in 5 tries"),
        ({"sha256": "0" * 64}, [], "another SHA-256"),
        ({"size": 1}, [], "700 bytes"),
    ],
)
def test_a_failed_download_changes_nothing(node, tmp_path, fields, downloads, problem):
    (tmp_path / "a.txt").write_text("earlier")
    node.downloads = downloads
    with pytest.raises(amas.Error, match=problem):
        result_with(node, **fields).save(tmp_path)
    assert [path.read_text() for path in tmp_path.iterdir()] == ["earlier"]


def test_a_path_is_streamed(node, tmp_path):
    with (tmp_path / "large").open("wb") as file:
        file.truncate(32 << 20)
    tracemalloc.start()
    node.client.create_file(tmp_path / "large")
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert peak < 4 << 20


def test_a_lease_repeats_an_upload_until_the_cluster_decides(node, tmp_path):
    (tmp_path / "a.txt").write_bytes(CONTENT)
    files = LeaseFiles(Lease(node.client._transport, {"lease": "lease", "features": ["files"]}))
    node.statuses = [503, 502, 201, 413]
    assert files.create(new_file(tmp_path / "a.txt")) == FILE
    assert [body for _, _, body in node.requests] == [CONTENT] * 3
    with pytest.raises(amas.NonRetryableError, match=r"'a\.txt' was rejected: 413"):
        files.create(new_file(tmp_path / "a.txt"))


def test_a_moved_history_item_that_the_user_may_not_read_stays_a_wrapper(node):
    node.statuses = [403]
    assert node.client.conversation("agent", "key").history() == [{**WRAPPER, "file": FILE}]


def test_only_a_request_with_files_has_the_field_and_waits(node):
    node.client.submit("agent", {"files": ["a"]}, files=[])
    node.client.conversation("agent", "key", team="t").send("", files=[("a b", b"1", "text/csv"), "upload:1", FILE])
    submission, upload, message = node.requests
    assert submission[1:] == (None, b'{"title":"agent","task_type":"agent","parameters":{"files":["a"]}}')
    assert upload[0] == "/api/v1/agents/agent/conversations/key/files?team=t&name=a%20b&media_type=text%2Fcsv"
    assert (message[1], json.loads(message[2])["files"]) == ("wait=0", [node.reference, "upload:1", node.reference])


@pytest.mark.parametrize(
    ("wrong", "error", "problem"),
    [
        (["missing"], FileNotFoundError, "missing"),
        (["."], ValueError, "not a regular file"),
        ([b"content"], TypeError, "report.pdf"),
        ([FILE] * 100, ValueError, "the limit is 100"),
    ],
)
def test_a_wrong_attachment_uploads_nothing(node, wrong, error, problem):
    with pytest.raises(error, match=problem):
        node.client.submit("agent", files=[("a", b"1"), *wrong])
    assert node.requests == []
