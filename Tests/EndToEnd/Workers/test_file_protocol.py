"""Files over plain HTTP: their names and types, their owners, and the chat protocols' attachments."""

import base64
import hashlib
import http.client
import json
import os
import socket
from urllib.parse import quote, urlsplit

import pytest
from harness import eventually, unique
from raw_worker import problem
from token_holder import Holder, events_of

JPEG = b"\xff\xd8\xff"
PHOTO = JPEG + os.urandom(3_000)
GENERIC = "application/octet-stream"
CHUNK = 1 << 20


def fetch(url, method="GET", body=None, **headers):
    address = urlsplit(url)
    connection = http.client.HTTPConnection(address.netloc, timeout=60)
    connection.request(method, f"{address.path}?{address.query}", body, headers)
    with connection.getresponse() as response:
        return response.status, response.headers, response.read()


def download(cluster, file, token=None, query=""):
    url = f"{cluster.url}/api/v1/files/{file['id']}?{query}"
    return fetch(url, Authorization=f"Bearer {token or cluster.key}")


def upload(cluster, data, name, media_type=GENERIC, path="", token=None):
    target = f"/api/v1{path}/files?name={quote(name)}"
    return cluster.send("POST", target, data, token, {"Content-Type": media_type})


def create(queue, job, data, name):
    headers = {"X-Amas-Lease": job["lease"]}
    return queue.send("POST", f"/work/create_file?name={name}", data, headers).require_success("create").json


def read(queue, job, file):
    body = json.dumps({"lease": job["lease"], "file_id": file["id"]})
    headers = {"Authorization": f"Bearer {queue.cluster.key}", "Content-Type": "application/json"}
    status, _, data = fetch(f"{queue.cluster.url}/api/v1/work/file", "POST", body, **headers)
    return data if status == 200 else status


@pytest.fixture
def stored_rows(cluster):
    """Counts the files that this test has stored, including incomplete ones."""
    start = cluster.psql("-Atc", "SELECT now()").strip()
    sql = f"SELECT count(*) FROM files WHERE kind = 'attachment' AND expires_at > 'epoch' AND created_at > '{start}'"
    return lambda: int(cluster.psql("-Atc", sql))


@pytest.fixture
def hold(cluster, queue):
    def new_holder(**fields):
        cluster.api("PATCH", f"/agents/{queue.name}", {"conversation": True})
        return Holder(cluster, queue.name, **fields)

    return new_holder


def turn(queue):
    job = queue.job(None, conversations=True)
    return job, queue.work("conversation", job).json


@pytest.mark.parametrize(
    ("name", "claimed", "data", "stored_name", "media_type"),
    [
        ("bag.png", "image/png", PHOTO, "bag.png", "image/jpeg"),
        ("../../etc/passwd", "text/plain; charset=utf-8", b"a", "passwd", "text/plain"),
        ("C:\\Users\\a\\Größe 日本.csv", GENERIC, b"a", "Größe 日本.csv", "text/csv"),
        ('a\r\nSet-Cookie: "b".txt', "", b"a", 'aSet-Cookie: "b".txt', "text/plain"),
        ("bill\u202efdp.exe", "not a type", b"a", "billfdp.exe", GENERIC),
        ("..", GENERIC, b"", "file", GENERIC),
        ("", "application/pdf", b"\xef\xbb\xbf%PDF-1.4", "file", "application/pdf"),
        ("ä" * 300 + ".jpg", GENERIC, PHOTO, "ä" * 125 + ".jpg", "image/jpeg"),
        ("page.png", "image/png", b"<script>alert(1)</script>", "page.png", GENERIC),
        ("logo.svg", "image/svg+xml", b"<svg onload='alert(1)'/>", "logo.svg", "image/svg+xml"),
    ],
    ids=range(10),
)
def test_any_name_and_type_gives_a_safe_file(cluster, name, claimed, data, stored_name, media_type):
    file = upload(cluster, data, name, claimed).require_success("upload").json
    described = {"name": stored_name, "media_type": media_type, "size": len(data)}
    assert file == {"type": "amas.file", "id": file["id"], "sha256": hashlib.sha256(data).hexdigest(), **described}
    status, headers, body = download(cluster, file)
    assert (status, body) == (200, data)
    shown = (media_type, "inline") if media_type == "image/jpeg" else (GENERIC, "attachment")
    assert (headers["Content-Type"], headers["Content-Disposition"].split(";")[0]) == shown
    assert headers["Content-Disposition"].endswith("''" + quote(stored_name, safe=""))
    assert "sandbox" in headers["Content-Security-Policy"]


@pytest.mark.parametrize("size", [CHUNK - 29, CHUNK - 28, CHUNK - 27, 2 * CHUNK])
def test_a_file_comes_back_whole_and_is_stored_once(cluster, stored_rows, size):
    data = os.urandom(size)
    file = upload(cluster, data, "a.bin").json
    rows = stored_rows()
    assert upload(cluster, data, "a.bin").json == file
    assert stored_rows() == rows
    assert download(cluster, file)[2] == data


def test_an_interrupted_or_oversized_upload_leaves_nothing(cluster, stored_rows):
    rows = stored_rows()
    address = urlsplit(cluster.node_url(cluster.nodes[0]))
    head = f"POST /api/v1/files?name=a HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {cluster.key}\r\n"
    with socket.create_connection((address.hostname, address.port)) as connection:
        connection.sendall(f"{head}Content-Length: {3 * CHUNK}\r\n\r\n".encode() + bytes(2 * CHUNK))
        eventually(lambda: stored_rows() == rows + 1, "the start of the upload")
    eventually(lambda: stored_rows() == rows, "the end of the upload")
    with socket.create_connection((address.hostname, address.port), timeout=60) as connection:
        connection.sendall(f"{head}Content-Length: {1 << 30}\r\n\r\n".encode())
        response = connection.makefile("rb").read()
    assert b" 413 " in response and b"inputs.file_megabytes" in response
    assert stored_rows() == rows


def test_an_upload_into_a_conversation_that_is_deleted_meanwhile_gets_404(cluster, stored_rows, hold):
    holder = hold()
    holder.send("hello")
    rows = stored_rows()
    address = urlsplit(cluster.node_url(cluster.nodes[0]))
    head = f"POST /api/v1{holder.path}/files?name=a HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {cluster.key}\r\n"
    with socket.create_connection((address.hostname, address.port), timeout=60) as connection:
        connection.sendall(f"{head}Content-Length: {3 * CHUNK}\r\n\r\n".encode() + bytes(2 * CHUNK))
        eventually(lambda: stored_rows() == rows + 1, "the start of the upload")
        cluster.api("DELETE", holder.path)
        eventually(lambda: stored_rows() == rows, "the erasure")
        connection.sendall(bytes(CHUNK))
        assert b" 404 " in connection.makefile("rb").readline()


def test_a_damaged_file_is_not_returned(cluster):
    file = upload(cluster, os.urandom(100), "a.bin").json
    row = f"(SELECT file_id FROM files WHERE reference_id = '{file['id']}')"
    cluster.psql("-c", f"UPDATE file_chunks SET data = overlay(data placing 'xx' from 20) WHERE file_id = {row}")
    assert download(cluster, file)[0] == 410


def test_a_task_shares_its_files_with_its_descendants_only(cluster, stored_rows, queue, archive):
    file = upload(cluster, PHOTO, unique("bag")).json
    rows = stored_rows()
    task_id = queue.submit(files=[file])
    assert stored_rows() == rows, "the file moves to its task"
    parent = queue.job(None)
    assert (parent["files"], read(queue, parent, file)) == ([file], PHOTO)

    queue.submit(parameters={"text": f"see {file['id']}"})
    other = queue.job(None)
    assert read(queue, other, file) == 404
    child_of_other = {"title": "c", "task_type": queue.name, "files": [file]}
    assert problem(queue.post("spawn", other, name="c", task=child_of_other)) == (422, "invalid")
    queue.work("spawn", other, name="c", task={"title": "c", "task_type": queue.name, "parameters": {"a": file}})
    assert read(queue, queue.job(None), file) == 404

    queue.work("spawn", parent, name="c", task={"title": "c", "task_type": queue.name, "files": [file["id"]]})
    child = queue.job(None)
    assert (child["files"], read(queue, child, file)) == ([file], PHOTO)
    letter = create(queue, child, b"Dear", "letter.txt")
    queue.work("complete", child, result=letter)
    assert read(queue, parent, letter) == b"Dear"
    queue.work("complete", parent, result=letter)
    archive(task_id)
    assert (queue.task(task_id)["files"], queue.task(task_id)["result"]["data"]) == ([file], letter)
    assert download(cluster, letter)[2] == b"Dear"

    cluster.api("DELETE", f"/tasks/{task_id}")
    assert [download(cluster, one)[0] for one in (file, letter)] == [404, 404]
    eventually(lambda: stored_rows() == rows - 1, "the erasure")


def test_a_file_is_copied_for_another_owner(cluster, queue):
    queue.submit()
    private = create(queue, first := queue.job(None), b"private", "a.txt")
    source = queue.submit()
    report = create(queue, job := queue.job(None), b"report", "a.txt")
    queue.work("complete", job, result=[report, private])

    queue.submit(depends_on=[source])
    dependent = queue.job(None)
    assert dependent["deferred"]
    assert queue.work("job", dependent).json["inputs"][source]["data"] == [report, private]
    assert read(queue, dependent, private) == 404, "a result passes on only the files of its own task"
    queue.submit(parameters={"nested": [report]})
    with_parameter = queue.job(None)
    cluster.api("POST", f"/tasks/{first['task_id']}/messages", {"topic": "a", "value": report})
    queue.work("complete", dependent, result=None)
    cluster.api("DELETE", f"/tasks/{source}")
    assert [read(queue, one, report) for one in (with_parameter, first)] == [b"report"] * 2
    assert download(cluster, report)[2] == b"report"

    released = cluster.send("POST", "/api/v1/uploads?name=bag.jpg", PHOTO).json["upload_id"]
    queue.submit(files=[f"upload:{released}"])
    (file,) = (job := queue.job(None))["files"]
    assert (file["name"], file["media_type"], read(queue, job, file)) == ("bag.jpg", "image/jpeg", PHOTO)


def test_a_refused_or_repeated_submission_leaves_no_copy(cluster, stored_rows, queue):
    file = upload(cluster, PHOTO, unique("bag")).json
    rows = stored_rows()
    task = {"title": "t", "task_type": queue.name, "files": [file]}
    for wrong in {"files": [file, "file_" + "0" * 32]}, {"files": [7]}, {"depends_on": ["task_unknown"]}:
        assert queue.send("POST", "/tasks", task | wrong).status == 422
    assert queue.send("POST", "/tasks", task | {"task_type": "research"}).status == 422
    key = {"Idempotency-Key": unique("key")}
    first, second = (queue.send("POST", "/tasks", task, key).require_success("submit").json for _ in range(2))
    assert first["task_id"] == second["task_id"]
    assert stored_rows() == rows


def test_a_token_uploads_within_its_limit(cluster, stored_rows, hold):
    def send(holder, data):
        return upload(cluster, data, "a.jpg", path=holder.path, token=holder.token)

    large = JPEG + os.urandom(CHUNK // 2)
    assert problem(send(hold(), bytes(8 * CHUNK))) == (403, "forbidden")
    holder = hold(file_megabytes=1)
    assert problem(send(holder, bytes(8 * CHUNK))) == (413, "too_large")
    assert [send(holder, large).status for _ in range(3)] == [201] * 3, "a repeated upload counts once"
    rows = stored_rows()
    assert problem(send(holder, large + b"x")) == (413, "too_large")
    assert stored_rows() == rows
    assert send(holder, PHOTO).status == 201


def test_a_token_reads_only_what_is_public(cluster, queue, hold):
    holder = hold(file_megabytes=1)
    photo = upload(cluster, PHOTO, "bag.jpg", path=holder.path, token=holder.token).json
    task_id = holder.request("POST", f"{holder.path}/messages", {"value": "", "files": [photo]}).json["task_id"]
    job, start = turn(queue)
    assert (start["files"], job["files"], queue.task(task_id)["files"]) == ([photo], [], [])
    emitted, returned, argument, internal = (create(queue, job, bytes([number]), "a.bin") for number in range(4))
    call = {"type": "tool_call", "id": "1", "name": "read", "arguments": argument, "public": True}
    write = {"lease": job["lease"], "part": "p", "index": 0, "values": ["Here", emitted, call], "end": []}
    queue.send("POST", "/work/emit", {"writes": [write]}).require_success("emit")
    queue.work("complete", job, result={"letter": returned}, conversation={"append": [internal]})

    files = photo, emitted, returned, argument, internal
    statuses = [download(cluster, file, holder.token, f"task_id={task_id}")[0] for file in files]
    assert statuses == [200, 200, 200, 404, 404]
    assert download(cluster, returned, holder.token)[0] == 404
    for fields in {"value": "", "files": [internal]}, {"value": {"a": internal}}:
        assert problem(holder.request("POST", f"{holder.path}/messages", fields)) == (422, "invalid")
    stranger = hold(key="other", file_megabytes=1)
    assert download(cluster, photo, stranger.token, f"task_id={task_id}")[0] == 404
    assert stranger.request("POST", f"{stranger.path}/messages", {"value": "", "files": [photo]}).status == 422


def test_a_later_conversation_of_the_same_name_has_its_own_files(cluster, stored_rows, queue, hold):
    path = hold().path
    old = upload(cluster, PHOTO, "old.jpg", path=path).json
    again = upload(cluster, PHOTO, "again.jpg", path=path).json
    cluster.api("POST", f"{path}/messages", {"value": "", "files": [old, again]})
    rows = stored_rows()
    cluster.api("DELETE", path)
    assert upload(cluster, PHOTO, "again.jpg", path=path).json == again
    cluster.api("POST", f"{path}/messages", {"value": "", "files": [again]})
    eventually(lambda: stored_rows() == rows - 1, "the erasure")
    job, _ = turn(queue)
    assert (read(queue, job, old), read(queue, job, again)) == (404, PHOTO)

    unsent = upload(cluster, PHOTO, "a.jpg", path=f"{path}-new").json
    assert cluster.send("DELETE", f"/api/v1{path}-new").status == 404
    assert download(cluster, unsent)[0] == 404


def data_url(data):
    return f"data:image/jpeg;base64,{base64.b64encode(data).decode()}"


def ai_sdk_message(number, data):
    parts = [{"type": "file", "mediaType": "", "filename": "bag.jpg", "url": data_url(data)}] if data else []
    return {"parts": [*parts, {"type": "text", "text": "Look"}], "id": f"m{number}", "role": "user"}


def ag_ui_message(number, data):
    source = {"type": "data", "value": base64.b64encode(data).decode(), "mimeType": "image/jpeg"}
    parts = [{"type": "image", "source": source, "metadata": {"filename": "bag.jpg"}}] if data else []
    return {"id": f"m{number}", "role": "user", "content": [{"type": "text", "text": "Look"}, *parts]}


def binary_message(number, data):
    # With line breaks, as MIME encoders write Base64.
    part = {"type": "binary", "mimeType": "image/jpeg", "data": base64.encodebytes(data).decode()}
    content = [{"type": "text", "text": "Look"}, *([part | {"filename": "bag.jpg"}] if data else [])]
    return {"id": f"m{number}", "role": "user", "content": content}


def links_in(value):
    if isinstance(value, str):
        return [value] if "/chat/files/" in value else []
    children = value.values() if isinstance(value, dict) else value if isinstance(value, list) else []
    return [link for child in children for link in links_in(child)]


@pytest.mark.parametrize(
    ("route", "message"), [("ai-sdk", ai_sdk_message), ("ag-ui", ag_ui_message), ("ag-ui", binary_message)]
)
def test_a_chat_client_sends_its_whole_history(cluster, queue, hold, route, message):
    holder = hold(file_megabytes=2)
    # The small one is decoded in memory. Together they exceed the limit if a repeated one counts again.
    photos = [PHOTO, JPEG + os.urandom(CHUNK), b"", JPEG + os.urandom(CHUNK // 2)]
    body = {"threadId": "t", "runId": "r", "messages": []}
    for number, photo in enumerate(photos):
        body["messages"].append(message(number, photo))
        response = holder.open("POST", f"/chat/{route}", body)
        assert response.status == 200, response.read()
        job, start = turn(queue)
        sent = [(file["name"], read(queue, job, file)) for file in start.get("files", [])]
        assert (start["message"], sent) == ("Look", [("bag.jpg", photo)] if photo else [])
        queue.work("complete", job, result=create(queue, job, b"Dear %d" % number, "letter.txt"))
        (link,) = links_in(list(events_of(response)))
        assert fetch(link)[2] == b"Dear %d" % number

    assert links_in(list(events_of(holder.open("POST", f"/chat/{route}", body))))
    assert queue.claim(None, conversations=True) == [], "a repeated request starts no turn"
    listed = [fetch(link)[2] for link in links_in(holder.get(f"/chat/{route}/messages"))]
    assert listed == [photos[0], b"Dear 0", photos[1], b"Dear 1", b"Dear 2", photos[3], b"Dear 3"]
    body["messages"].append(message(9, JPEG + os.urandom(CHUNK)))
    assert problem(holder.request("POST", f"/chat/{route}", body)) == (413, "too_large")

    assert fetch(link[:-1] + "x")[0] == 404
    cluster.api("POST", "/auth/conversation-tokens/revoke", {"agent": queue.name, "key": "customer/42"})
    eventually(lambda: fetch(link)[0] == 404, "the end of the link")


@pytest.mark.parametrize("url", ["https://example.org/a.jpg", "data:image/png;base64,###", "data:;base64,@0"])
def test_a_chat_attachment_without_bytes_is_refused(hold, url):
    message = {"id": "m", "role": "user", "parts": [{"type": "file", "url": url}]}
    reply = hold(file_megabytes=1).request("POST", "/chat/ai-sdk", {"messages": [message]})
    assert problem(reply) == (422, "invalid")
    assert "attachment" in reply.text


def test_an_unredacted_history_item_needs_a_workers_permission(cluster, queue, hold):
    analyst = unique("analyst")
    cluster.create_user(analyst, "analyst")
    token = cluster.token(analyst)
    holder = hold(creator=token)
    holder.send("hello")
    job, _ = turn(queue)
    item, other = (create(queue, job, b"{}", name) for name in ("history-item.json", "other.json"))
    assert [download(cluster, file, token)[0] for file in (item, other)] == [403, 200]
    attached = {"value": "", "files": [item], "public": True}
    assert cluster.send("POST", f"/api/v1{holder.path}/messages", attached, token).status == 403
    assert download(cluster, item)[2] == b"{}"


@pytest.mark.slow
def test_only_files_without_an_owner_expire(cluster, queue, hold, archive):
    """The leader looks for expired files once a minute."""
    of_task = upload(cluster, PHOTO, unique("task")).json
    task_id = queue.submit(files=[of_task])
    queue.work("complete", queue.job(None), result=None)
    archive(task_id)
    path = hold().path
    of_conversation = upload(cluster, PHOTO, "a.jpg", path=path).json
    cluster.api("POST", f"{path}/messages", {"value": "", "files": [of_conversation]})
    unused = upload(cluster, PHOTO, unique("unused")).json, upload(cluster, PHOTO, "a.jpg", path=f"{path}-new").json
    ids = ", ".join(f"'{file['id']}'" for file in (of_task, of_conversation, *unused))
    cluster.psql("-c", f"UPDATE files SET expires_at = now() - interval '1 hour' WHERE reference_id IN ({ids})")
    due = f"SELECT count(*) FROM files WHERE reference_id IN ({ids}) AND expires_at < now() + interval '1 year'"
    eventually(lambda: int(cluster.psql("-Atc", due)) == 0, "the expiry", 90, interval=1)
    assert [download(cluster, file)[0] for file in (of_task, of_conversation, *unused)] == [200, 200, 404, 404]
