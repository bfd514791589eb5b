"""An API on 127.0.0.1 with OpenAI's chat completions and responses, and Anthropic's messages, each also as a stream.

It answers `delivery`: as text, as JSON if a format is asked for, or as the argument of a call if tools are offered and none has answered.
"""

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Body = dict[str, Any]
Events = list[Body]

LABEL = "delivery"
OBJECT = json.dumps({"team": LABEL}, separators=(",", ":"))


def calls_tool(request: Body) -> bool:
    return bool(request.get("tools")) and "call_1" not in json.dumps(request)


def halves(text: str) -> list[str]:
    return [text[:4], text[4:]]


def chat(request: Body) -> tuple[Body, Events]:
    head = {"id": "chatcmpl-1", "created": 1800000000, "model": request["model"]}
    usage = {"prompt_tokens": 20, "completion_tokens": 2, "total_tokens": 22}
    text = OBJECT if "response_format" in request else LABEL
    message: Body = {"role": "assistant", "content": text, "refusal": None}
    deltas: Events = [{"role": "assistant", "content": ""}, *({"content": half} for half in halves(text))]
    reason = "stop"
    if calls_tool(request):
        call = {"id": "call_1", "type": "function", "function": {"name": "route", "arguments": OBJECT}}
        message |= {"content": None, "tool_calls": [call]}
        deltas = [{"role": "assistant", "tool_calls": [call | {"index": 0, "function": {"name": "route", "arguments": ""}}]}]
        deltas += [{"tool_calls": [{"index": 0, "function": {"arguments": half}}]} for half in halves(OBJECT)]
        reason = "tool_calls"
    messages = [message] + [message | {"content": "billing"}] * ((request.get("n") or 1) - 1)
    choices = [{"index": index, "message": each, "finish_reason": reason} for index, each in enumerate(messages)]
    pieces = [{"index": 0, "delta": delta, "finish_reason": None if delta else reason} for delta in [*deltas, {}]]
    chunks: Events = [head | {"object": "chat.completion.chunk", "choices": [piece]} for piece in pieces]
    if (request.get("stream_options") or {}).get("include_usage"):
        chunks.append(head | {"object": "chat.completion.chunk", "choices": [], "usage": usage})
    return head | {"object": "chat.completion", "choices": choices, "usage": usage}, chunks


def responses(request: Body) -> tuple[Body, Events]:
    text = OBJECT if "text" in request else LABEL
    part = {"type": "output_text", "text": text, "annotations": []}
    item: Body = {"id": "msg_1", "type": "message", "role": "assistant", "status": "completed", "content": [part]}
    place = {"item_id": "msg_1", "output_index": 0, "content_index": 0}
    pieces: Events = [
        {"type": "response.output_item.added", "output_index": 0, "item": item | {"status": "in_progress", "content": []}},
        {"type": "response.content_part.added", **place, "part": part | {"text": ""}},
        *({"type": "response.output_text.delta", **place, "delta": half, "logprobs": []} for half in halves(text)),
        {"type": "response.output_text.done", **place, "text": text, "logprobs": []},
        {"type": "response.content_part.done", **place, "part": part},
    ]
    if calls_tool(request):
        item = {"id": "fc_1", "type": "function_call", "call_id": "call_1", "name": "route", "arguments": OBJECT, "status": "completed"}
        pieces = [{"type": "response.output_item.added", "output_index": 0, "item": item | {"arguments": ""}}]
    details = {"input_tokens_details": {"cached_tokens": 0}, "output_tokens_details": {"reasoning_tokens": 0}}
    body: Body = {
        **{"id": "resp_1", "object": "response", "created_at": 1800000000, "status": "completed", "model": request["model"]},
        **{"error": None, "incomplete_details": None, "instructions": request.get("instructions"), "parallel_tool_calls": True},
        **{"tool_choice": "auto", "tools": request.get("tools", []), "text": request.get("text", {"format": {"type": "text"}})},
        **{"output": [item], "usage": {"input_tokens": 20, "output_tokens": 2, "total_tokens": 22, **details}},
    }
    events: Events = [
        {"type": "response.created", "response": body | {"status": "in_progress", "output": [], "usage": None}},
        *pieces,
        {"type": "response.output_item.done", "output_index": 0, "item": item},
        {"type": "response.completed", "response": body},
    ]
    return body, [event | {"sequence_number": number} for number, event in enumerate(events)]


def messages(request: Body) -> tuple[Body, Events]:
    text = OBJECT if "output_config" in request else LABEL
    block: Body = {"type": "text", "text": text}
    opening = block | {"text": ""}
    deltas = [{"type": "text_delta", "text": half} for half in halves(text)]
    reason = "end_turn"
    if calls_tool(request):
        block = {"type": "tool_use", "id": "call_1", "name": "route", "input": {"team": LABEL}}
        opening = block | {"input": {}}
        deltas = [{"type": "input_json_delta", "partial_json": half} for half in halves(OBJECT)]
        reason = "tool_use"
    body: Body = {
        **{"id": "msg_1", "type": "message", "role": "assistant", "model": request["model"], "content": [block]},
        **{"stop_reason": reason, "stop_sequence": None, "usage": {"input_tokens": 20, "output_tokens": 2}},
    }
    return body, [
        {"type": "message_start", "message": body | {"content": [], "stop_reason": None}},
        {"type": "content_block_start", "index": 0, "content_block": opening},
        *({"type": "content_block_delta", "index": 0, "delta": delta} for delta in deltas),
        {"type": "content_block_stop", "index": 0},
        {"type": "message_delta", "delta": {"stop_reason": reason, "stop_sequence": None}, "usage": {"output_tokens": 2}},
        {"type": "message_stop"},
    ]


ROUTES = {"/v1/chat/completions": chat, "/v1/responses": responses, "/v1/messages": messages}


class Handler(BaseHTTPRequestHandler):
    def log_message(self, format: str, *args: Any) -> None:
        """Keeps requests out of the terminal."""

    def do_POST(self) -> None:
        route = ROUTES.get(self.path.partition("?")[0])
        if route is None:
            return self.send_error(404)
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        body, events = route(request)
        text = json.dumps(body)
        if request.get("stream") and route is chat:
            text = "".join(f"data: {json.dumps(event)}\n\n" for event in events) + "data: [DONE]\n\n"
        elif request.get("stream"):
            text = "".join(f"event: {event['type']}\ndata: {json.dumps(event)}\n\n" for event in events)
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream" if request.get("stream") else "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


@contextmanager
def serving() -> Iterator[str]:
    """Runs the API on a free port, and gives its address without a path."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
