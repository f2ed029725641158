"""The gateway gives each provider the bytes of a lease's files, in the form that its vendor documents."""

import base64
import json
import os

import pytest
from gateway import prices
from harness import eventually, unique

PHOTO = b"\xff\xd8\xff" + os.urandom(30_000)
PDF = b"%PDF-1.7\n" + os.urandom(20_000)
GIF = b"GIF89a" + os.urandom(100)
CLIENTS = {"chat": "/v1/chat/completions", "messages": "/v1/messages", "responses": "/v1/responses"}


def encoded(data):
    return base64.b64encode(data).decode()


def url_of(file):
    return f"data:{file['media_type']};base64,{encoded(b'amas-file://' + file['id'].encode())}"


JPEG_URL = f"data:image/jpeg;base64,{encoded(PHOTO)}"
PDF_URL = f"data:application/pdf;base64,{encoded(PDF)}"
CHAT_IMAGE = {"type": "image_url", "image_url": {"url": JPEG_URL}}
# What each dialect must get for the photo and the PDF.
FORMS = {
    "openai": (CHAT_IMAGE, {"type": "file", "file": {"filename": "document.pdf", "file_data": PDF_URL}}),
    "openai_responses": (
        {"type": "input_image", "image_url": JPEG_URL, "detail": "auto"},
        {"type": "input_file", "filename": "document.pdf", "file_data": PDF_URL},
    ),
    "anthropic": (
        {"type": "image", "source": {"type": "base64", "media_type": "image/jpeg", "data": encoded(PHOTO)}},
        {"type": "document", "source": {"type": "base64", "media_type": "application/pdf", "data": encoded(PDF)}},
    ),
    "gemini": (
        {"inlineData": {"mimeType": "image/jpeg", "data": encoded(PHOTO)}},
        {"inlineData": {"mimeType": "application/pdf", "data": encoded(PDF)}},
    ),
    "cohere": (CHAT_IMAGE, None),
    "ollama": ({"images": [encoded(PHOTO)]}, None),
}


def includes(value, wanted):
    """Whether the value has all of the wanted members, at any depth."""
    if isinstance(wanted, dict):
        return isinstance(value, dict) and all(includes(value.get(name), wanted[name]) for name in wanted)
    return value == wanted


def occurs(wanted, value):
    children = value.values() if isinstance(value, dict) else value if isinstance(value, list) else []
    return includes(value, wanted) or any(occurs(wanted, child) for child in children)


def block(client, file):
    """Always an image's block, as an agent writes it that does not look at the type."""
    return {
        "chat": {"type": "image_url", "image_url": {"url": url_of(file)}},
        "messages": {"type": "image", "source": {"type": "url", "url": url_of(file)}},
        "responses": {"type": "input_image", "image_url": url_of(file)},
    }[client]


def as_input(client, *files):
    return [{"role": "user", "content": [block(client, file) for file in files]}]


def as_tool_result(client, file):
    question = {"role": "user", "content": "Scan it"}
    content = [block(client, file)]
    if client == "responses":
        call = {"type": "function_call", "call_id": "c1", "name": "scan", "arguments": "{}"}
        return [question, call, {"type": "function_call_output", "call_id": "c1", "output": content}]
    if client == "messages":
        call = {"role": "assistant", "content": [{"type": "tool_use", "id": "c1", "name": "scan", "input": {}}]}
        result = {"type": "tool_result", "tool_use_id": "c1", "content": content}
        return [question, call, {"role": "user", "content": [result]}]
    call = {"id": "c1", "type": "function", "function": {"name": "scan", "arguments": "{}"}}
    result = {"role": "tool", "tool_call_id": "c1", "content": content}
    return [question, {"role": "assistant", "tool_calls": [call]}, result]


class Step:
    def __init__(self, gateway, **fields):
        self.gateway = gateway
        self.cluster = gateway.cluster
        name = unique("files")
        self.cluster.api("POST", "/agents", {"name": name, "queue": name, "replay_model_calls": True})
        self.task_id = self.cluster.submit("Claim", task_type=name, parameters={}, **fields)
        self.claim = {"queues": [name], "worker": "w", "lease_seconds": 3600, "protocol": 2}
        self.lease = self.next_lease()

    def next_lease(self):
        return eventually(lambda: self.cluster.api("POST", "/work/claim", self.claim), "the step")["jobs"][0]["lease"]

    def create(self, data, name):
        path = f"/api/v1/work/create_file?name={name}"
        return self.cluster.send("POST", path, data, headers={"X-Amas-Lease": self.lease}).require_success(path).json

    def ask(self, messages, client="chat", model="auto"):
        field, limit = ("input", "max_output_tokens") if client == "responses" else ("messages", "max_tokens")
        body = {"model": model, field: messages, limit: 50}
        return self.gateway.post(CLIENTS[client], body, headers={"Authorization": f"Bearer {self.lease}"})


@pytest.fixture
def step(gateway):
    return Step(gateway)


@pytest.mark.parametrize("dialect", FORMS)
def test_each_dialect_gets_the_bytes(gateway, vendor, provider, step, dialect):
    gateway.configure(provider(dialect=dialect))
    files = step.create(PHOTO, "bag.jpg"), step.create(PDF, "ticket.pdf")
    for client in CLIENTS:
        for file, form in zip(files, FORMS[dialect], strict=True):
            for messages in as_input(client, file), as_tool_result(client, file):
                vendor.calls.clear()
                reply = step.ask(messages, client)
                if form is None:
                    assert (reply.status_code, vendor.calls) == (400, [])
                    assert "files of type application/pdf" in reply.text
                    continue
                assert reply.status_code == 200, reply.text
                (call,) = vendor.calls
                assert occurs(form, call.body), (client, file["name"])
                assert b"omitted" not in call.raw
                results = [one for one in call.body.get("messages", []) if one["role"] == "tool"]
                assert not occurs(form, results)


def test_a_failover_translates_the_files_and_skips_who_cannot_read_them(gateway, vendor, provider, step):
    gateway.configure(
        provider("/local", dialect="ollama", images=True),
        provider("/down", tier=2, images=True, pdfs=True),
        provider("/text", tier=3, images=False),
        provider("/last", tier=4, dialect="anthropic", images=True),
    )
    vendor.respond = lambda call: call.fail(503) if call.path.startswith("/down") else call.succeed()
    reply = step.ask(as_input("chat", step.create(PHOTO, "bag.jpg"), step.create(PDF, "ticket.pdf")))
    assert reply.status_code == 200, reply.text
    calls = {call.path.split("/")[1]: call.body for call in vendor.calls if not call.is_probe}
    assert list(calls) == ["down", "last"]
    assert all(occurs(form, calls["down"]) for form in FORMS["openai"])
    assert all(occurs(form, calls["last"]) for form in FORMS["anthropic"])


def test_a_provider_that_rejects_a_file_is_followed_by_the_next(gateway, vendor, provider, step):
    gateway.configure(provider("/strict", dialect="anthropic"), provider("/next", tier=2, dialect="gemini"))
    too_large = "messages.0.content.0.image.source.base64: image exceeds 5 MB maximum"
    vendor.respond = lambda call: call.fail(400, too_large) if "/strict" in call.path else call.succeed()
    assert step.ask(as_input("chat", step.create(PHOTO, "bag.jpg"))).status_code == 200
    assert occurs(FORMS["gemini"][0], vendor.calls[-1].body)


@pytest.mark.parametrize(
    ("data", "name", "cause"),
    [
        (GIF, "a.gif", "files of type image/gif"),
        (b"PK\x03\x04", "a.zip", "files of type application/zip"),
        (b"not a photo", "a.jpg", "files of type application/octet-stream"),
        ("größe".encode("latin-1"), "a.csv", "is not text in UTF-8 or UTF-16"),
    ],
)
def test_what_no_provider_takes_gets_400(gateway, vendor, provider, step, data, name, cause):
    gateway.configure(provider(dialect="gemini", images=True))
    reply = step.ask(as_input("chat", step.create(data, name)))
    assert (reply.status_code, vendor.calls) == (400, [])
    assert cause in reply.text


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_text_file_becomes_text(gateway, vendor, provider, step, encoding):
    gateway.configure(provider(images=False))
    assert step.ask(as_input("chat", step.create("größe,1".encode(encoding), "a.csv"))).status_code == 200
    assert occurs({"type": "text", "text": "The file a.csv:\ngröße,1"}, vendor.calls[0].body)


def test_naming_a_file_grants_nothing(gateway, vendor, provider, step):
    gateway.configure(provider())
    file = step.create(PHOTO, "bag.jpg")
    assert Step(gateway).ask(as_input("chat", file)).status_code == 400
    assert gateway.post(CLIENTS["chat"], {"model": "auto", "messages": as_input("chat", file)}).status_code == 400
    assert vendor.calls == []
    assert step.ask([{"role": "user", "content": [{"type": "text", "text": url_of(file)}]}]).status_code == 200
    assert encoded(PHOTO).encode() not in vendor.calls[0].raw


def test_a_long_history_keeps_its_newest_files(gateway, vendor, provider, step):
    gateway.configure(provider())
    photos = [b"\xff\xd8\xff" + bytes([number]) for number in range(23)]
    files = [step.create(photo, "a.jpg") for photo in photos]
    history = [*as_input("chat", *files[:-1]), {"role": "assistant", "content": "Seen."}]
    reply = step.ask(history + as_input("chat", files[-1]))
    assert reply.headers["X-Amas-Dropped-Parameters"] == "content.older_files"
    assert [encoded(photo).encode() in vendor.calls[0].raw for photo in photos] == [False] * 3 + [True] * 20
    journal = f"/tasks/{step.task_id}/journal"
    eventually(lambda: "without its older files" in json.dumps(gateway.cluster.api("GET", journal)), "the warning")
    # What the model has not seen yet is never left out.
    assert "X-Amas-Dropped-Parameters" not in step.ask(as_input("chat", *files)).headers


def test_an_earlier_file_that_no_provider_takes_any_more_becomes_a_note(gateway, vendor, provider, step):
    gateway.configure(provider(images=True, pdfs=False))
    photo, ticket = step.create(PHOTO, "bag.jpg"), step.create(PDF, "ticket.pdf")
    history = [*as_input("chat", photo, ticket), {"role": "assistant", "content": "Seen."}]
    reply = step.ask([*history, {"role": "user", "content": "And now?"}])
    assert reply.headers["X-Amas-Dropped-Parameters"] == "content.older_files"
    assert [encoded(data).encode() in vendor.calls[0].raw for data in (PHOTO, PDF)] == [True, False]
    assert step.ask(history + as_input("chat", ticket)).status_code == 400


def test_a_photo_costs_its_tokens_and_is_replayed_by_its_reference(gateway, vendor, provider):
    gateway.configure(provider(**prices(1, 1)))
    # As text, the photo's Base64 would be estimated at more than six times this budget.
    step = Step(gateway, budget_usd=0.1)
    file = step.create(b"\xff\xd8\xff" + os.urandom(2_000_000), "bag.jpg")
    reply = step.ask(as_input("chat", file))
    assert reply.status_code == 200, reply.text
    assert float(reply.headers["X-Amas-Cost-USD"]) == 0.0011

    gateway.cluster.api("POST", "/work/complete", {"lease": step.lease, "release": True})
    step.lease = step.next_lease()
    assert step.ask(as_input("chat", file)).headers["X-Amas-Replayed"] == "true"
    assert len(vendor.calls) == 1
    journal = f"/tasks/{step.task_id}/journal?kind=model_call"
    page = eventually(lambda: (page := gateway.cluster.api("GET", journal))["entries"] and page, "the model call")
    assert [message["files"] for message in page["messages"].values()] == [[file]]
    assert len(json.dumps(page)) < 10_000
