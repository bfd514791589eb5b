"""An MCP server on the package mcp, 1.x or 2.x, which appends each call to calls.log."""

import importlib
import os
from typing import Any

try:
    server: Any = importlib.import_module("mcp.server.mcpserver").MCPServer("shop")
except ModuleNotFoundError:
    server = importlib.import_module("mcp.server.fastmcp").FastMCP("shop")


def log(call: str) -> None:
    with open("calls.log", "a") as file:
        print(os.getpid(), call, file=file)


def price(item: int) -> int:
    """The price of an item."""
    log(f"price {item}")
    return 3 * item


def city(item: int) -> str:
    """The city in which an item is stored."""
    log(f"city {item}")
    return "Zürich"


def order(item: int) -> str:
    """Orders an item."""
    log(f"order {item}")
    raise ValueError("sold out")


def crash(item: int) -> str:
    """Ends the server."""
    os._exit(item)


for tool in price, city, order, crash:
    server.tool()(tool)
server.run()
