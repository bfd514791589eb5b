"""The requests that each library logs. The user's text ends with the name of its case, by which the tests know what to expect."""

import json
from typing import Any

from logs.mock_api import LABEL, OBJECT, Body

SYSTEM = "You route mail. Name the team."
SCHEMA = {
    "type": "object",
    "properties": {"team": {"type": "string", "enum": ["billing", LABEL]}},
    "required": ["team"],
    "additionalProperties": False,
}
FUNCTION = {"name": "route", "description": "Sends the mail to a team.", "parameters": SCHEMA}
FORMAT = {"name": "Route", "strict": True, "schema": SCHEMA}


def question(case: str) -> Body:
    return {"role": "user", "content": f"My parcel is late: {case}"}


def chat(case: str, *later: Body, **more: Any) -> Body:
    return {"model": "gpt-4o-mini", "messages": [{"role": "system", "content": SYSTEM}, question(case), *later], **more}


def response(case: str, *later: Body, **more: Any) -> Body:
    given = [question(case), *later] if later else question(case)["content"]
    return {"model": "gpt-4o-mini", "instructions": SYSTEM, "input": given, **more}


def message(case: str, *later: Body, **more: Any) -> Body:
    return {"model": "claude-haiku-4-5", "max_tokens": 50, "system": SYSTEM, "messages": [question(case), *later], **more}


CHAT_TOOLS = [{"type": "function", "function": FUNCTION}]
CHAT_CALL = {"id": "call_1", "type": "function", "function": {"name": "route", "arguments": OBJECT}}
CHATS = [
    chat("chat"),
    chat("chat stream", stream=True),
    chat("chat tools", tools=CHAT_TOOLS),
    chat("chat stream tools", tools=CHAT_TOOLS, stream=True),
    chat(
        "chat result",
        {"role": "assistant", "content": None, "tool_calls": [CHAT_CALL]},
        {"role": "tool", "tool_call_id": "call_1", "content": "sent"},
        tools=CHAT_TOOLS,
    ),
    chat("chat schema", response_format={"type": "json_schema", "json_schema": FORMAT}),
    chat("chat choices", n=2),
]

RESPONSE_TOOLS = [{"type": "function", **FUNCTION}]
RESPONSES = [
    response("responses"),
    response("responses stream", stream=True),
    response("responses tools", tools=RESPONSE_TOOLS),
    response(
        "responses result",
        {"type": "function_call", "call_id": "call_1", "name": "route", "arguments": OBJECT},
        {"type": "function_call_output", "call_id": "call_1", "output": "sent"},
        tools=RESPONSE_TOOLS,
    ),
    response("responses schema", text={"format": {"type": "json_schema", **FORMAT}}),
]

MESSAGE_TOOLS = [{"name": "route", "description": FUNCTION["description"], "input_schema": SCHEMA}]
MESSAGES = [
    message("messages"),
    message("messages stream", stream=True, system=[{"type": "text", "text": SYSTEM, "cache_control": {"type": "ephemeral"}}]),
    message("messages tools", tools=MESSAGE_TOOLS),
    message("messages stream tools", tools=MESSAGE_TOOLS, stream=True),
    message(
        "messages result",
        {"role": "assistant", "content": [{"type": "tool_use", "id": "call_1", "name": "route", "input": json.loads(OBJECT)}]},
        {"role": "user", "content": [{"type": "tool_result", "tool_use_id": "call_1", "content": "sent"}]},
        tools=MESSAGE_TOOLS,
    ),
    message("messages schema", output_config={"format": {"type": "json_schema", "schema": SCHEMA}}),
]

# LiteLLM's spend logs shorten texts of over 2,048 characters.
LONG = chat("chat long " + "and later " * 220)
