"""AMAS as MCP server: the SDK's client, and single HTTP requests for what the SDK would never send."""

import contextlib
import json
import os
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import httpx2
import pytest
from anyio.from_thread import start_blocking_portal
from client import Amas
from harness import NODES, eventually, unique
from harness.provider import Script
from mcp import Client, MCPError
from mcp.client.streamable_http import streamable_http_client
from schemas import needs_schemas, validate
from sdk_server import HANDSHAKE, STATELESS

TOOLS = ["list_agents", "submit_task", "get_task", "cancel_task"]
ANALYSIS = {"task_type": "code_analysis", "parameters": {"code": "print(1)\n"}}


class Assistant:
    """The SDK's client, called synchronously. It checks each result against the tool's output schema."""

    def __init__(self, portal, client: Client) -> None:
        self.portal, self.client = portal, client

    def call(self, tool: str, **arguments: object) -> dict:
        result = self.portal.call(self.client.call_tool, tool, arguments)
        assert not result.is_error, result.content
        assert json.loads(result.content[0].text) == result.structured_content
        return result.structured_content

    def error(self, tool: str, **arguments: object) -> str:
        result = self.portal.call(self.client.call_tool, tool, arguments)
        assert result.is_error, result.content
        return result.content[0].text


@contextlib.contextmanager
def connected(amas: Amas, revision: str, token: str = "") -> Iterator[Assistant]:
    @contextlib.asynccontextmanager
    async def connect():
        headers = {"Authorization": f"Bearer {token or amas.cluster.key}"}
        async with httpx2.AsyncClient(headers=headers, timeout=60, trust_env=False) as http:
            transport = streamable_http_client(f"{amas.cluster.url}/mcp", http_client=http)
            async with Client(transport, mode="auto" if revision == STATELESS else "legacy") as client:
                yield client

    with start_blocking_portal() as portal, portal.wrap_async_context_manager(connect()) as client:
        assert client.protocol_version == revision
        yield Assistant(portal, client)


@pytest.fixture(params=[STATELESS, HANDSHAKE])
def revision(request) -> str:
    return request.param


@pytest.fixture
def assistant(amas, revision) -> Iterator[Assistant]:
    with connected(amas, revision) as assistant:
        yield assistant


@pytest.fixture(scope="module")
def keys(amas) -> dict[str, str]:
    amas.cluster.create_user("editor", "user")
    login = amas.cluster.token("editor")
    scopes = {"reader": ["task:read"], "submitter": ["task:create", "task:read"], "models": ["provider:use"]}
    bodies = [{"title": title, "scopes": scope} for title, scope in scopes.items()] + [{"title": "all"}]
    return {body["title"]: amas.api("POST", "/auth/api-keys", body, token=login)["key"] for body in bodies}


def post(amas: Amas, revision: str, method: str, params: dict | None = None, headers: dict | None = None, **options):
    """Sends a valid request, except that `headers` replace its own. None removes a header."""
    params = dict(params or {})
    sent = {"Authorization": f"Bearer {amas.cluster.key}", "MCP-Protocol-Version": revision}
    sent |= {"Accept": "application/json, text/event-stream", "Content-Type": "application/json"}
    if revision >= STATELESS:
        meta = {"protocolVersion": revision, "clientCapabilities": {}}
        params["_meta"] = {f"io.modelcontextprotocol/{name}": value for name, value in meta.items()}
        sent |= {"Mcp-Method": method, "Mcp-Name": params.get("name")}
    sent = {name: value for name, value in (sent | (headers or {})).items() if value is not None}
    content = options.get("content", json.dumps({"jsonrpc": "2.0", "id": 7, "method": method, "params": params}))
    return amas.http.post(f"{options.get('url', amas.cluster.url)}/mcp", content=content, headers=sent)


def test_lists_tools_and_agents(assistant):
    assert [tool.name for tool in assistant.portal.call(assistant.client.list_tools).tools] == TOOLS
    agents = assistant.call("list_agents")["agents"]
    assert any("code_analysis" in agent["task_types"] and agent["parameters"] for agent in agents)


@pytest.mark.parametrize("empty", [None, ""])
def test_empty_arguments_count_as_omitted(assistant, empty):
    unused = dict.fromkeys(["agent", "title", "target", "concurrency_key", "idempotency_key", "priority"], empty)
    assert assistant.call("submit_task", **ANALYSIS, **unused)["status"] == "completed"
    assert "required" in assistant.error("submit_task", agent=empty, task_type=empty)


def test_submit_waits_for_the_result(amas, assistant, server):
    name = amas.register(server)
    script = Script(["Grüße, 世界."])
    task = assistant.call("submit_task", agent=amas.agent([f"{name}/echo"], script), description='Say "Grüße"')
    assert (task["status"], task["output"]) == ("completed", "Grüße, 世界.")
    assert 'Say \\"Grüße\\"' in script.requests[0]["messages"][1]["content"]
    assert assistant.call("get_task", task_id=task["task_id"]) == task


def test_the_wait_is_bounded_and_a_task_can_be_cancelled(amas, assistant, server):
    name = amas.register(server)
    amas.change(name, "hold", policy="read_only")
    agent = amas.agent([f"{name}/hold"], Script([[(f"{name}__hold", {})]]))
    task = assistant.call("submit_task", agent=agent, wait_seconds=1)
    assert task["status"] in ("pending", "assigned", "executing")
    eventually(lambda: server.calls, "the call")
    assert assistant.call("cancel_task", task_id=task["task_id"], reason="not needed")["task_id"] == task["task_id"]
    assert assistant.call("get_task", task_id=task["task_id"], wait_seconds=30)["status"] == "cancelled"


def test_a_wait_may_outlast_the_usual_timeout_of_the_load_balancer(amas, server):
    name = amas.register(server)
    amas.change(name, "hold", policy="read_only")
    run = amas.run(name, [(f"{name}__hold", {})])
    with connected(amas, STATELESS) as assistant:
        assert assistant.call("get_task", task_id=run.task_id, wait_seconds=7)["status"] == "executing"
    server.released.set()
    run.ended()


def test_a_task_that_awaits_approval_says_so(amas, assistant, server):
    name = amas.register(server)
    run = amas.run(name, [(f"{name}__write", {})])
    run.approval()
    # get_task reads an unfinished task from the node that receives the call. A strong read brings a node up to date.
    for url in map(amas.cluster.node_url, NODES):
        amas.cluster.send("GET", f"/api/v1/tasks/{run.task_id}?consistency=strong", url=url).require_success("a read")
    task = assistant.call("get_task", task_id=run.task_id)
    assert task["status"] == "waiting_approval" and "approval" in task["waiting"]


def test_an_idempotency_key_creates_one_task(assistant):
    arguments = {**ANALYSIS, "idempotency_key": unique("key"), "wait_seconds": 0}
    with ThreadPoolExecutor(3) as pool:
        tasks = list(pool.map(lambda _: assistant.call("submit_task", **arguments), range(3)))
    tasks.append(assistant.call("submit_task", **arguments | {"wait_seconds": 30}))
    assert len({task["task_id"] for task in tasks}) == 1
    assert tasks[-1]["status"] == "completed"
    assert "dempotency" in assistant.error("submit_task", **arguments, title="Another task")


def test_invalid_arguments_are_errors_of_the_tool(assistant):
    assert "task_type" in assistant.error("submit_task")
    assert "wait_seconds" in assistant.error("submit_task", **ANALYSIS, wait_seconds=31)
    assert "colour" in assistant.error("submit_task", **ANALYSIS, colour="red")
    assert "not found" in assistant.error("submit_task", agent="nobody").lower()
    assert "not found" in assistant.error("get_task", task_id="../agents").lower()
    with pytest.raises(MCPError, match="unknown tool"):
        assistant.call("approve_task")


def test_keys_have_only_their_scopes(amas, revision, keys):
    with connected(amas, revision, keys["submitter"]) as submitter:
        task_id = submitter.call("submit_task", **ANALYSIS)["task_id"]
        assert "task:cancel" in submitter.error("cancel_task", task_id=task_id)
        assert "agent:read" in submitter.error("list_agents")
    assert amas.api("GET", f"/tasks/{task_id}")["created_by"] == "editor"
    with connected(amas, revision, keys["reader"]) as reader:
        assert reader.call("get_task", task_id=task_id)["status"] == "completed"
        assert "task:create" in reader.error("submit_task", **ANALYSIS)
    assert post(amas, revision, "tools/list", headers={"Authorization": f"Bearer {keys['models']}"}).status_code == 403


def test_a_user_can_neither_cancel_the_tasks_of_others_nor_approve_or_register(amas, keys, server):
    name = amas.register(server)
    run = amas.run(name, [(f"{name}__write", {})])
    run.approval()
    with connected(amas, STATELESS, keys["all"]) as assistant:
        assistant.error("cancel_task", task_id=run.task_id)
    amas.api("POST", f"/tasks/{run.task_id}/approve", {}, 403, keys["all"])
    amas.api("PATCH", f"/mcp/servers/{name}/tools/write", {"policy": "allowed"}, 403, keys["all"])
    amas.api("POST", "/mcp/servers", {"name": "mine", "url": server.url}, 403, keys["all"])
    assert run.read()["status"] == "waiting_approval"


def test_the_callers_key_does_not_reach_mcp_servers(amas, keys, server):
    name = amas.register(server)
    amas.change(name, "echo", policy="read_only")
    script = Script([[(f"{name}__echo", {"text": "hello"})], "Done."])
    with connected(amas, STATELESS, keys["all"]) as assistant:
        assert assistant.call("submit_task", agent=amas.agent([f"{name}/echo"], script))["status"] == "completed"
    assert server.calls == [("echo", {"text": "hello"})]
    assert not any("Authorization" in request.headers for request in server.requests)
    received = repr((server.requests, script.requests))
    assert keys["all"] not in received and amas.cluster.key not in received


def test_the_older_sdk_is_a_client_too(amas):
    program = """
import anyio, os, sys
from mcp import ClientSession
from mcp.client.streamable_http import streamablehttp_client

async def main():
    async with streamablehttp_client(sys.argv[1], {"Authorization": "Bearer " + os.environ["KEY"]}) as (read, write, _):
        async with ClientSession(read, write) as session:
            print((await session.initialize()).protocolVersion, *(t.name for t in (await session.list_tools()).tools))
            arguments = {"task_type": "code_analysis", "parameters": {"code": "print(1)"}}
            print((await session.call_tool("submit_task", arguments)).content[0].text)

anyio.run(main)
"""
    command = [os.environ["TEST_SDK1_PYTHON"], "-c", program, f"{amas.cluster.url}/mcp"]
    greeting, task = subprocess.check_output(command, env={"KEY": amas.cluster.key}, text=True).splitlines()
    assert greeting.split() == ["2025-06-18", *TOOLS]
    assert json.loads(task)["status"] == "completed"


def test_any_node_serves_any_request_without_a_session(amas, revision):
    for node in (1, 2, 3):
        response = post(amas, revision, "tools/list", url=f"http://127.0.0.1:{amas.cluster.port + node}")
        assert [tool["name"] for tool in response.json()["result"]["tools"]] == TOOLS
        assert "Mcp-Session-Id" not in response.headers


@pytest.mark.parametrize("authorization", [None, "Bearer wrong"])
def test_a_key_is_required(amas, authorization):
    response = post(amas, STATELESS, "tools/list", headers={"Authorization": authorization})
    assert response.status_code == 401 and response.headers["WWW-Authenticate"].startswith("Bearer")


@pytest.mark.parametrize(
    "origin, status", [("https://other.example", 403), ("null", 403), ("https://editor.example", 200)]
)
def test_the_origin_is_checked(amas, origin, status):
    assert post(amas, STATELESS, "tools/list", headers={"Origin": origin}).status_code == status


@pytest.mark.parametrize("method", ["GET", "DELETE"])
def test_only_post_is_allowed(amas, method):
    headers = {"Authorization": f"Bearer {amas.cluster.key}"}
    assert amas.http.request(method, f"{amas.cluster.url}/mcp", headers=headers).status_code == 405


CALL = {"name": "list_agents", "arguments": {}}
REFUSALS = {
    "other method": (STATELESS, "tools/call", {"headers": {"Mcp-Method": "tools/list"}}, 400, -32020),
    "no method": (STATELESS, "tools/call", {"headers": {"Mcp-Method": None}}, 400, -32020),
    "other name": (STATELESS, "tools/call", {"headers": {"Mcp-Name": "get_task"}}, 400, -32020),
    "no name": (STATELESS, "tools/call", {"headers": {"Mcp-Name": None}}, 400, -32020),
    "other version": (STATELESS, "tools/call", {"headers": {"MCP-Protocol-Version": HANDSHAKE}}, 400, -32020),
    "no version": (STATELESS, "tools/call", {"headers": {"MCP-Protocol-Version": None}}, 400, -32020),
    "future version": ("2099-01-01", "tools/call", {}, 400, -32022),
    "past version": ("2023-01-01", "tools/call", {}, 400, -32022),
    "unknown method": (STATELESS, "resources/list", {}, 404, -32601),
    "unknown method after a handshake": (HANDSHAKE, "resources/list", {}, 200, -32601),
    "not JSON": (STATELESS, "ping", {"content": "{"}, 400, -32700),
    "batch": (HANDSHAKE, "ping", {"content": '[{"jsonrpc": "2.0", "id": 1, "method": "ping"}]'}, 400, -32600),
}


@pytest.mark.parametrize("case", REFUSALS)
def test_invalid_requests_are_refused(amas, case):
    revision, method, options, status, code = REFUSALS[case]
    response = post(amas, revision, method, CALL, **options)
    error = response.json()["error"]
    assert (response.status_code, error["code"]) == (status, code)
    if code == -32022:
        assert error["data"]["requested"] == revision and {STATELESS, HANDSHAKE} <= set(error["data"]["supported"])


@pytest.mark.parametrize("asked, agreed", [("2025-06-18", "2025-06-18"), ("2023-01-01", HANDSHAKE)])
def test_the_handshake_agrees_on_a_version(amas, asked, agreed):
    response = post(amas, HANDSHAKE, "initialize", {"protocolVersion": asked}, {"MCP-Protocol-Version": None})
    assert response.json()["result"]["protocolVersion"] == agreed


@needs_schemas
@pytest.mark.parametrize("case", REFUSALS)
def test_errors_match_the_official_schemas(amas, case):
    revision, method, options, _, code = REFUSALS[case]
    name = {-32020: "HeaderMismatchError", -32022: "UnsupportedProtocolVersionError"}.get(code, "JSONRPCErrorResponse")
    validate(post(amas, revision, method, CALL, **options).json(), STATELESS, name)


@needs_schemas
def test_results_match_the_official_schemas(amas, revision):
    opening = ("server/discover", {}, "DiscoverResult")
    if revision == HANDSHAKE:
        opening = ("initialize", {"protocolVersion": HANDSHAKE}, "InitializeResult")
    for method, params, name in [
        opening,
        ("tools/list", {}, "ListToolsResult"),
        ("tools/call", CALL, "CallToolResult"),
        ("tools/call", {"name": "submit_task", "arguments": ANALYSIS}, "CallToolResult"),
        ("tools/call", {"name": "get_task", "arguments": {}}, "CallToolResult"),
    ]:
        response = post(amas, revision, method, params).json()
        validate(response, revision, "JSONRPCResultResponse")
        validate(response["result"], revision, name)
