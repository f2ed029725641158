"""AMAS as client of Streamable HTTP servers."""

import os
import subprocess
from pathlib import Path

import pytest
from client import listening
from harness import eventually, unique
from harness.provider import INPUT_PRICE, OUTPUT_PRICE, Script
from mcp.server.mcpserver import MCPServer
from schemas import needs_schemas, validate
from sdk_server import HANDSHAKE, STATELESS, MemoryEvents, tool


@pytest.mark.parametrize("json_response", [False, True], ids=["events", "json"])
@pytest.mark.parametrize("stateless_http", [False, True], ids=["sessions", "no_sessions"])
@pytest.mark.parametrize("revision", [STATELESS, HANDSHAKE])
def test_lists_all_pages_and_calls_a_tool(amas, start, revision, stateless_http, json_response):
    server = start(revision, stateless_http=stateless_http, json_response=json_response)
    name = amas.register(server)
    assert amas.api("GET", f"/mcp/servers/{name}")["protocol_version"] == revision
    amas.change(name, "echo", policy="allowed")
    text = "Grüße\r\n\n世界 🙂 " * 1000
    run = amas.run(name, [(f"{name}__echo", {"text": text})])
    assert run.ended()["output"] == "Done."
    assert list(run.script.tools) == [f"{name}__{tool.name}" for tool in server.tools]
    assert run.script.tools[f"{name}__echo"]["parameters"] == server.tools[0].input_schema
    assert server.calls == [("echo", {"text": text})]
    assert run.script.results == [(text, False)]

    def sessions(method: str) -> set[str]:
        return {r.headers.get("Mcp-Session-Id") for r in server.requests if r.method == method} - {None}

    assert bool(sessions("POST")) == (revision == HANDSHAKE and not stateless_http)
    eventually(lambda: sessions("DELETE") == sessions("POST"), "all sessions to be closed")


def test_a_stream_that_the_server_closes_is_resumed(amas, start):
    server = start(HANDSHAKE, event_store=MemoryEvents(), retry_interval=100)
    name = amas.register(server, "allowed")
    run = amas.run(name, [(f"{name}__hold", {"text": "late"})])
    eventually(lambda: any("Last-Event-ID" in request.headers for request in server.requests), "the resumption")
    server.released.set()
    run.ended()
    assert run.script.results == [("late", False)] and len(server.calls) == 1


def test_the_sse_transport_is_named_as_unsupported(amas, server):
    server.app = MCPServer("old").sse_app(sse_path="/mcp")
    assert "HTTP+SSE" in amas.api("POST", "/mcp/servers", {"name": "old", "url": server.url}, 409)["detail"]


@pytest.mark.slow
def test_too_many_tools_fail_with_a_remedy(amas, server):
    server.tools = [tool(f"tool{number}") for number in range(129)]
    name = amas.register(server)
    assert "129 MCP tools; the limit is 128" in amas.run(name).ended("failed")["error_details"]["message"]
    amas.change(name, "tool0", policy="disabled")
    amas.run(name).ended()


def test_a_server_on_the_older_sdk(amas):
    program = Path(__file__).with_name("process_server.py")
    with listening(amas.cluster.port + 83, os.environ["TEST_SDK1_PYTHON"], "-B", program) as url:
        assert "redirect" in amas.api("POST", "/mcp/servers", {"name": "moved", "url": f"{url}/"}, 409)["detail"]
        name = amas.register(url, "read_only")
        assert amas.api("GET", f"/mcp/servers/{name}")["protocol_version"] == "2025-06-18"
        run = amas.run(name, [(f"{name}__add", {"a": 2, "b": 3})])
        run.ended()
        assert run.script.results == [("5", False)]


@needs_schemas
@pytest.mark.parametrize("revision", [STATELESS, HANDSHAKE])
def test_requests_match_the_official_schemas(amas, start, revision):
    server = start(revision)
    name = amas.register(server, "read_only")
    amas.run(name, [(f"{name}__echo", {"text": "hello"})]).ended()
    messages = [request.message for request in server.requests if request.body]
    assert {"tools/list", "tools/call"} < {message["method"] for message in messages}
    for message in messages:
        validate(message, revision, "ClientRequest" if "id" in message else "ClientNotification")


def test_registration_obeys_the_egress_policy(amas, server):
    body = {"name": unique("s"), "url": server.url.replace("localhost", "127.0.0.1")}
    assert "egress.allow_hosts" in amas.api("POST", "/mcp/servers", body, 409)["detail"]
    assert server.requests == []
    amas.api("GET", f"/mcp/servers/{body['name']}", status=404)


def test_credentials_are_sent_but_never_returned_logged_or_stored_in_plain(amas, start):
    token, query = unique("token-"), unique("query-")
    server = start(token=token)
    refusal = amas.api("POST", "/mcp/servers", {"name": unique("s"), "url": server.url}, 409)
    assert "credentials" in refusal["detail"]
    name = amas.register(f"{server.url}?key={query}", headers={"Authorization": f"Bearer {token}"})
    server.suffix = f" {token} {query}"
    amas.change(name, "fail", policy="read_only")
    run = amas.run(name, [(f"{name}__fail", {"text": "unknown key"})])
    run.ended()
    assert run.script.results[0][0].startswith("unknown key ")
    shown = amas.api("GET", f"/mcp/servers/{name}")
    assert (shown["url"], shown["headers"]) == (server.url, ["Authorization"])

    other = start()
    assert "headers" in str(amas.api("PATCH", f"/mcp/servers/{name}", {"url": other.url}, 422))
    assert other.requests == []

    for path in ("/mcp/servers", "/secrets", "/audit?limit=100", f"/tasks/{run.task_id}/executions"):
        amas.api("GET", path)
    returned = repr((amas.outputs, run.script.requests))
    assert token not in returned and query not in returned
    files = [amas.cluster.data / name for name in ("nodes", "haproxy.log", "pg/data")]
    found = subprocess.run(["grep", "-rlF", "-e", token, "-e", query, *files], capture_output=True, text=True)
    assert found.stdout == ""


def test_marked_arguments_are_copied_to_headers(amas, server):
    region, shard = {"type": "string", "x-mcp-header": "Region"}, {"type": "integer", "x-mcp-header": "Shard"}
    server.tools = [tool("route", region=region, options={"type": "object", "properties": {"shard": shard}})]
    name = amas.register(server, "read_only")
    calls = [{"region": "north", "options": {"shard": 7}}, {"region": "Zürich"}, {}]
    run = amas.run(name, [(f"{name}__route", arguments) for arguments in calls])
    run.ended()
    assert server.calls == [("route", arguments) for arguments in calls]
    headers = [request.headers for request in server.requests if request.message.get("method") == "tools/call"]
    assert [(sent.get("Mcp-Param-Region"), sent.get("Mcp-Param-Shard")) for sent in headers] == [
        ("north", "7"),
        ("=?base64?WsO8cmljaA==?=", None),
        (None, None),
    ]


def test_names_that_providers_refuse_are_mapped(amas, server):
    names = ["files.read", "files_read", "a__b", "x" * 127 + "1", "x" * 127 + "2"]
    server.tools = [tool(name) for name in names]
    name = amas.register(server, "read_only")

    def call_all(request: dict) -> list:
        return [(tool["function"]["name"], {"text": tool["function"]["description"]}) for tool in request["tools"]]

    amas.run(name, call_all).ended()
    assert server.calls == [(name, {"text": f"The tool {name}."}) for name in names]


def test_an_agent_has_only_its_tools_built_in_and_from_several_servers(amas, start):
    first, second = start(), start(HANDSHAKE)
    one, two = amas.register(first, "read_only"), amas.register(second, "read_only")
    calls = [("languages", {}), (f"{one}__echo", {"text": "1"}), (f"{two}__write", {}), (f"{one}__write", {})]
    agent = amas.agent(["languages", f"{one}/echo", f"{two}/write"], Script([calls, "All done."]))
    run = amas.submit(agent, target="Sources/Base/TextEncoding")
    assert "All done." in run.ended()["output"]
    assert set(run.script.tools) == {"languages", f"{one}__echo", f"{two}__write"}
    assert "Swift" in run.script.tool_messages[0] and "no such tool" in run.script.tool_messages[3]
    assert (first.calls, second.calls) == ([("echo", {"text": "1"})], [("write", {})])


def test_an_agent_cannot_name_an_unknown_server_or_tool(amas, server):
    for unknown in ("nowhere/*", f"{amas.register(server)}/nothing"):
        body = {"name": "Broken", "prompt": "-", "task_types": ["broken"], "tools": [unknown]}
        assert unknown in str(amas.api("POST", "/agents", body, 422))


def test_errors_of_tools_go_to_the_model(amas, server):
    name = amas.register(server, "allowed")
    run = amas.run(name, [(f"{name}__fail", {"text": "no stock"}), (f"{name}__crash", {})])
    task = run.ended()
    assert run.script.results[0] == ("no stock", True)
    assert run.script.results[1][1] and "The call failed" in run.script.results[1][0]
    (result,) = task["agent_results"].values()
    assert [(call["name"], call["ok"]) for call in result["tools"]] == [
        (f"{name}/fail", False),
        (f"{name}/crash", False),
    ]


@pytest.mark.parametrize("revision", [STATELESS, HANDSHAKE])
def test_a_call_times_out_and_is_not_repeated(amas, start, revision):
    server = start(revision)
    name = amas.register(server, timeout_seconds=1)
    amas.change(name, "hold", policy="allowed")

    def after_cancellation(_: dict) -> str:
        return "Cancelled." if server.cancelled.wait(30) else "The server still runs the call."

    run = amas.run(name, [(f"{name}__hold", {})], after_cancellation)
    assert run.ended()["output"] == "Cancelled."
    ((text, is_error),) = run.script.results
    assert is_error and "may have taken effect" in text
    assert len(server.calls) == 1


@pytest.mark.parametrize("revision", [STATELESS, HANDSHAKE])
def test_cancelling_a_task_cancels_its_call(amas, start, revision):
    server = start(revision)
    name = amas.register(server)
    amas.change(name, "hold", policy="allowed")
    run = amas.run(name, [(f"{name}__hold", {})])
    eventually(lambda: server.calls, "the call")
    amas.api("POST", f"/tasks/{run.task_id}/cancel", {})
    run.ended("cancelled")
    eventually(server.cancelled.is_set, "the server to cancel the call")
    assert run.script.requested_turns == [1]


def test_max_turns_ends_the_loop(amas, server):
    name = amas.register(server, "read_only")

    def call_while_allowed(request: dict) -> list | str:
        return "Out of turns." if request.get("tool_choice") == "none" else [(f"{name}__echo", {})]

    run = amas.submit(amas.agent([f"{name}/echo"], Script([call_while_allowed] * 9), max_turns=3))
    assert run.ended()["output"] == "Out of turns."
    assert (run.script.requested_turns, len(server.calls)) == ([1, 2, 3], 2)


def test_the_budget_covers_all_turns(amas, server):
    name = amas.register(server, "read_only")
    run = amas.run(name, *[[(f"{name}__echo", {})]] * 20, budget_usd=0.1)
    assert "budget" in run.ended("failed")["error_details"]["message"]
    costs = [
        usage["prompt_tokens"] * INPUT_PRICE + usage["completion_tokens"] * OUTPUT_PRICE for usage in run.script.usages
    ]
    assert len(costs) > 1 and sum(costs[:-1]) < 100_000


def test_a_task_fails_if_its_server_was_deleted(amas, server):
    name = amas.register(server)
    agent = amas.agent([f"{name}/*"], Script([]))
    amas.api("DELETE", f"/mcp/servers/{name}")
    assert f"{name} is not registered" in amas.submit(agent).ended("failed")["error_details"]["message"]
