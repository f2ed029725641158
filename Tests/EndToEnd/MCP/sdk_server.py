"""An MCP server on the current SDK, in a thread. Tests change its tools and read what it has received."""

import json
import socket
import threading
from dataclasses import dataclass

import anyio
import uvicorn
from harness import eventually
from mcp import types
from mcp.server import Server
from mcp.server.streamable_http import EventMessage, EventStore
from starlette.datastructures import Headers
from starlette.responses import PlainTextResponse

STATELESS, HANDSHAKE = "2026-07-28", "2025-11-25"
PAGE_SIZE = 2


def tool(name: str, description: str = "", **properties: dict) -> types.Tool:
    schema = {"type": "object", "properties": properties or {"text": {"type": "string"}}}
    return types.Tool(name=name, description=description or f"The tool {name}.", input_schema=schema)


@dataclass
class Request:
    method: str
    headers: Headers
    body: bytes = b""

    @property
    def message(self) -> dict:
        return json.loads(self.body or "{}")


class MemoryEvents(EventStore):
    """Makes a server's streams resumable. An event's ID is its position."""

    def __init__(self) -> None:
        self.events: list[tuple] = []

    async def store_event(self, stream_id, message) -> str:
        self.events.append((stream_id, message))
        return str(len(self.events) - 1)

    async def replay_events_after(self, last_event_id, send_callback) -> str:
        last = int(last_event_id)
        wanted = self.events[last][0]
        for position, (stream, message) in enumerate(self.events):
            if position > last and stream == wanted and message:
                await send_callback(EventMessage(message, str(position)))
        return wanted


class SDKServer:
    """`fail` reports an error, `crash` raises one, `hold` waits for `released`. Every tool returns its `text`."""

    def __init__(self, revision: str = STATELESS, token: str = "", **options: object) -> None:
        self.revision, self.token = revision, token
        self.tools = [tool(name) for name in ("echo", "fail", "crash", "hold", "write")]
        # Appended to each result.
        self.suffix = ""
        self.requests: list[Request] = []
        self.calls: list[tuple[str, dict]] = []
        self.released, self.cancelled = threading.Event(), threading.Event()
        server = Server("test", on_list_tools=self.list_tools, on_call_tool=self.call_tool)
        self.app = server.streamable_http_app(**options)
        listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://localhost:{listener.getsockname()[1]}/mcp"
        config = uvicorn.Config(self.serve, interface="asgi3", log_config=None, timeout_graceful_shutdown=1)
        self.http = uvicorn.Server(config)
        self.thread = threading.Thread(target=self.http.run, args=([listener],), daemon=True)
        self.thread.start()
        eventually(lambda: self.http.started, "the MCP server to start")

    def stop(self) -> None:
        self.released.set()
        self.http.should_exit = True

    async def serve(self, scope, receive, send) -> None:
        if scope["type"] != "http":
            return await self.app(scope, receive, send)
        request = Request(scope["method"], Headers(scope=scope))
        self.requests.append(request)

        async def record() -> dict:
            event = await receive()
            request.body += event.get("body", b"")
            return event

        app = self.app
        if self.token and request.headers.get("Authorization") != f"Bearer {self.token}":
            app = PlainTextResponse("unauthorized", 401)
        # The SDK speaks both styles and has no option to refuse one.
        elif self.revision != STATELESS and request.headers.get("MCP-Protocol-Version") == STATELESS:
            app = PlainTextResponse("unsupported protocol version", 400)
        await app(scope, record, send)

    async def list_tools(self, _, parameters) -> types.ListToolsResult:
        start = int(parameters.cursor) if parameters and parameters.cursor else 0
        end = start + PAGE_SIZE
        cursor = str(end) if end < len(self.tools) else None
        return types.ListToolsResult(tools=self.tools[start:end], next_cursor=cursor)

    async def call_tool(self, context, call) -> types.CallToolResult:
        self.calls.append((call.name, call.arguments))
        if call.name == "crash":
            raise RuntimeError("the tool crashed")
        if context.close_sse_stream:
            await context.close_sse_stream()
        try:
            while call.name == "hold" and not self.released.is_set():
                await anyio.sleep(0.02)
        except anyio.get_cancelled_exc_class():
            self.cancelled.set()
            raise
        # In an event stream, the response is then not the first event.
        await context.session.send_progress_notification("unused", 1, related_request_id=context.request_id)
        content = [types.TextContent(text=call.arguments.get("text", "") + self.suffix)]
        return types.CallToolResult(content=content, is_error=call.name == "fail")
