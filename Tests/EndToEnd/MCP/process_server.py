"""An MCP server for both the 1.x and the current SDK. Usage: process_server.py [PORT]; stdio without a port."""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

try:
    from mcp.server import MCPServer
except ImportError:
    from mcp.server.fastmcp import FastMCP as MCPServer

server = MCPServer("process")


@server.tool()
def add(a: int, b: int) -> int:
    """Add two numbers."""
    return a + b


@server.tool()
def environment() -> str:
    """Return the variables that this process was started with."""
    entries = Path("/proc/self/environ").read_text().split("\0")
    return json.dumps(dict(entry.split("=", 1) for entry in entries if entry))


@server.tool()
def hang(pid_file: str) -> str:
    """Start a child process, then block the event loop, so that the server ignores the end of its input."""
    child = subprocess.Popen(["sleep", "300"])
    Path(pid_file).write_text(f"{os.getpid()} {child.pid}")
    time.sleep(300)
    return "late"


if len(sys.argv) > 1:
    server.settings.port = int(sys.argv[1])
    server.run("streamable-http")
else:
    server.run("stdio")
