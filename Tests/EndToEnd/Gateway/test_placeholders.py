"""Redacted values do not reach the provider, and come back to the client."""

import itertools
import json
import re
import textwrap

import pytest
from dialects import PATHS, SIGNATURE, Turn, request_for
from harness import NODES

PASSWORD = "local_test_password"
CARD = "4242424242424242"
KEY_LINES = ["MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7made+up/line", "bWFkZSB1cCBmb3IgYSB0ZXN0Cg=="]
KEY = "\n".join(["-----BEGIN PRIVATE KEY-----", *KEY_LINES, "-----END PRIVATE KEY-----"])
FILE = f'url = "postgresql://app:{PASSWORD}@localhost/app"\ncard = {CARD}\n{KEY}\n{json.dumps(KEY)}\n1 < 2 <EMAIL:12'
PLACEHOLDER = r"<[A-Z_]+:[0-9a-f]{16}>"


def prompt_of(request):
    content = (request.body.get("messages") or request.body["input"])[0]["content"]
    return content if isinstance(content, str) else content[0]["text"]


def copy(request, **options):
    return Turn(prompt_of(request), [("write", {"text": prompt_of(request)})], **options)


def assert_hidden(vendor):
    sent = "".join(request.text for request in vendor.requests)
    assert sent and not [value for value in (PASSWORD, CARD, *KEY_LINES) if value in sent]


@pytest.mark.parametrize("piece_length", [None, 1, 17])
@pytest.mark.parametrize(("client", "provider"), list(itertools.product(PATHS, PATHS)))
def test_a_copied_file_is_restored(post, vendor, client, provider, piece_length):
    vendor.respond = lambda request: copy(request, piece_length=piece_length or 99, escapes_brackets=piece_length == 1)
    exchange = post(client, request_for(client, FILE, model=provider, stream=bool(piece_length), future=[FILE]))
    assert exchange.turn() == (FILE, [{"text": FILE}])
    assert exchange.headers["X-Amas-Redacted"] == "true"
    assert_hidden(vendor)


@pytest.mark.parametrize("margin", ["    12\t", "12→", "12: ", "+", "-", "# "])
def test_the_margin_of_a_listing_does_not_become_part_of_a_key(post, vendor, margin):
    numbered = textwrap.indent(KEY, margin)
    vendor.respond = lambda request: Turn(re.sub(f"(?m)^{re.escape(margin)}", "", prompt_of(request)))
    assert post("messages", request_for("messages", numbered, model="messages")).turn() == (KEY, [])
    assert_hidden(vendor)


def test_placeholders_are_equal_on_all_nodes_and_differ_between_callers(post, vendor, cluster):
    body = request_for("chat", FILE, model="chat")
    for node in NODES:
        post("chat", body, url=cluster.node_url(node)).turn()
    (redacted,) = {prompt_of(request) for request in vendor.requests}
    cluster.create_user("second", "admin")
    vendor.respond = lambda _: Turn(redacted)
    assert post("chat", body, token=cluster.token("second")).turn() == (redacted, [])
    assert not set(re.findall(PLACEHOLDER, redacted)) & set(re.findall(PLACEHOLDER, vendor.requests[-1].text))
    # Not even the same caller gets a value that is not in the request.
    assert post("chat", request_for("chat", "Hi", model="chat")).turn() == (redacted, [])


@pytest.mark.parametrize("provider", PATHS)
def test_a_restored_value_is_hidden_again_without_its_context(post, vendor, provider):
    call = {"type": "tool_use", "id": "call_1", "name": "write", "input": {"text": f"\n{PASSWORD}", "card": int(CARD)}}
    body = request_for("messages", FILE, model=provider)
    body["messages"].append({"role": "assistant", "content": [{"type": "text", "text": f"It is {PASSWORD}."}, call]})
    assert post("messages", body).status == 200
    assert_hidden(vendor)


def test_signed_thinking_keeps_its_placeholders(post, vendor):
    vendor.respond = lambda request: copy(request, thought=prompt_of(request))
    body = request_for("messages", f"Card {CARD}", model="messages")
    blocks = post("messages", body).json()["content"]
    assert blocks[0] == {"type": "thinking", "thinking": prompt_of(vendor.requests[0]), "signature": SIGNATURE}
    body["messages"].append({"role": "assistant", "content": blocks})
    events = post("messages", body | {"stream": True}).events()
    assert "".join(event.get("delta", {}).get("thinking", "") for event in events) == blocks[0]["thinking"]
    assert vendor.requests[1].body["messages"][1]["content"][0] == blocks[0]
    assert_hidden(vendor)


def test_the_thinking_of_a_trusted_provider_does_not_leak_to_another(post, vendor):
    vendor.respond = lambda request: copy(request, thought=prompt_of(request))
    body = request_for("messages", FILE, model="trusted")
    body["messages"].append({"role": "assistant", "content": post("messages", body).json()["content"]})
    assert prompt_of(vendor.requests.pop()) == FILE
    assert post("messages", body | {"model": "messages"}).status == 200
    assert_hidden(vendor)


@pytest.mark.parametrize("provider", ["chat", "messages"])
def test_a_cached_response_is_restored(post, vendor, cluster, provider):
    vendor.respond = copy
    body = request_for("chat", FILE, model=provider)
    for _ in range(2):
        exchange = post("chat", body, {"X-Amas-Cache": "max-age=600"}, url=cluster.node_url("node1"))
        assert exchange.turn() == (FILE, [{"text": FILE}])
    assert len(vendor.requests) == 1


@pytest.mark.parametrize("password", ["Xk29fjq0Zp", "sunshine", "Ab\\c9xyzQ1", "Grüße9xyzQ1"])
@pytest.mark.parametrize("provider", ["messages", "chat"])
def test_a_value_from_a_later_field_is_hidden_in_any_spelling(post, vendor, provider, password):
    call = {"type": "tool_use", "id": "call_1", "name": "write", "input": {"command": f"mysql -p{password}"}}
    body = request_for("messages", "Hi", model=provider, future={"card": int(CARD)})
    body["messages"].append({"role": "assistant", "content": [call]})
    assert post("messages", body | {"system": f"Use mysql://app:{password}@db/x"}).status == 200
    assert password[-6:] not in vendor.requests[0].text
    assert len(set(re.findall("<URL_PASSWORD:.*?>", vendor.requests[0].text))) == 1
    assert_hidden(vendor)


def test_a_signed_image_url_stays_usable(post, vendor):
    content = [{"type": "image_url", "image_url": {"url": "https://example.org/a.png?key=AKIA" + "MADEUP23" * 2}}]
    assert post("chat", request_for("chat", content, model="chat")).status == 200
    assert vendor.requests[0].body["messages"][0]["content"] == content


@pytest.mark.parametrize("stream", [False, True])
@pytest.mark.parametrize("provider", ["messages", "chat"])
def test_json_stays_valid_and_a_number_comes_back_as_a_number(post, vendor, provider, stream):
    text = json.dumps({"card": int(CARD), "as_text": CARD, "quote": '"<'})
    vendor.respond = lambda request: copy(request, piece_length=1)
    exchange = post("messages", request_for("messages", text, model=provider, stream=stream))
    assert exchange.turn() == (text, [{"text": text}])
    assert json.loads(prompt_of(vendor.requests[0]))["card"].startswith("<CREDIT_CARD:")
    assert_hidden(vendor)


@pytest.mark.parametrize(("client", "provider"), list(itertools.product(PATHS, PATHS)))
def test_a_tool_keeps_a_name_that_contains_a_password(post, vendor, client, provider):
    name = f"{PASSWORD}_query"
    call = {"name": name, "arguments": "{}"}
    turn, choice = {
        "chat": ({"role": "assistant", "tool_calls": [{"id": "c", "function": call}]}, {"function": {"name": name}}),
        "responses": ({"type": "function_call", "call_id": "c", **call}, {"type": "function", "name": name}),
        "messages": (
            {"role": "assistant", "content": [{"type": "tool_use", "id": "c", "name": name, "input": {}}]},
            {"type": "tool", "name": name},
        ),
    }[client]
    body = json.loads(json.dumps(request_for(client, FILE, model=provider, tool_choice=choice)).replace("write", name))
    body["input" if client == "responses" else "messages"].append(turn)
    assert post(client, body).status == 200
    assert vendor.requests[0].text.count(name) == vendor.requests[0].text.count(PASSWORD) == 3


@pytest.mark.parametrize("provider", PATHS)
def test_no_member_hides_a_password(post, vendor, provider):
    url = f"https://app:{PASSWORD}@example.org/a.png"
    block = {"type": "text", "text": "Hi"} | dict.fromkeys(["callback_url", "id", "call_id", "tool_name"], url)
    body = request_for("chat", [block, {"type": "image_url", "image_url": {"url": url}}], model=provider)
    body["messages"][0]["name"] = PASSWORD
    assert post("chat", body).status == 200
    assert_hidden(vendor)


@pytest.mark.parametrize(
    ("member", "secret"),
    [
        ({"card": int(CARD)}, CARD),
        ({"date_of_birth": "1980-02-03"}, "1980-02-03"),
        ({f"https://app:{PASSWORD}@example.org": "x"}, PASSWORD),
    ],
)
@pytest.mark.parametrize("place", ["array", "message"])
def test_unknown_members_are_redacted_with_their_names(post, vendor, place, member, secret):
    body = request_for("chat", "Hi", model="chat")
    if place == "array":
        body["documents"] = [member]
    else:
        body["messages"][0]["documents"] = member
    assert post("chat", body).status == 200
    sent = json.dumps(vendor.requests[0].body)
    assert "documents" in sent
    assert secret not in sent
