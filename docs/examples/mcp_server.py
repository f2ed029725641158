"""An MCP server for a small shop. Needs `pip install mcp`. Usage: python mcp_server.py PORT"""

import sys

from mcp.server import MCPServer
from mcp.server.mcpserver.exceptions import ToolError

server: MCPServer[None] = MCPServer("shop")
orders: dict[str, str] = {"1001": "delivered", "1002": "lost in transit"}


@server.tool()
def order_status(order: str) -> str:
    """Get the status of an order."""
    if order not in orders:
        raise ToolError(f"unknown order {order}")
    return orders[order]


@server.tool()
def refund(order: str) -> str:
    """Refund an order in full."""
    if order_status(order) == "refunded":
        raise ToolError(f"order {order} is already refunded")
    orders[order] = "refunded"
    return f"order {order} is refunded"


if __name__ == "__main__":
    server.run("streamable-http", port=int(sys.argv[1]))
