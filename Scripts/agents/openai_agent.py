"""An agent on OpenAI's client that uses the interface which its argument names; it knows nothing of Autodidact."""

import json
import sys
from typing import Any, Literal

from openai import OpenAI  # type: ignore[import-not-found]
from pydantic import BaseModel  # type: ignore[import-not-found]

ARGUMENTS = {"type": "object", "properties": {"n": {"enum": [1, 2]}}, "required": ["n"], "additionalProperties": False}
FUNCTION: Any = {"name": "double", "parameters": ARGUMENTS, "strict": True}
client, row = OpenAI(), json.loads(sys.stdin.readline())
asked: list[Any] = [{"role": "user", "content": row["question"]}]


class Choice(BaseModel):  # type: ignore[misc]
    side: Literal["left", "right"]


def chat() -> bool:
    """A streamed tool call, whose message goes back as the client has parsed it."""
    tools: Any = [{"type": "function", "function": FUNCTION}]
    with client.chat.completions.stream(
        model="any-model", messages=asked, tools=tools, tool_choice="required", parallel_tool_calls=False
    ) as stream:
        message: Any = stream.get_final_completion().choices[0].message
    call = message.tool_calls[0]
    result = {"role": "tool", "tool_call_id": call.id, "content": str(2 * json.loads(call.function.arguments)["n"])}
    answer = client.chat.completions.create(model="any-model", messages=[*asked, message, result], tools=tools, max_tokens=4)
    return answer.usage is not None and 0 < answer.usage.completion_tokens <= 4


def responses() -> bool:
    """A tool call, and a stream that continues the stored response."""
    tools: Any = [{"type": "function", **FUNCTION}]
    first: Any = client.responses.create(model="gpt-5", input=asked, tools=tools, tool_choice="required", parallel_tool_calls=False)
    result: Any = [{"type": "function_call_output", "call_id": first.output[0].call_id, "output": "4"}]
    stream = client.responses.create(
        model="gpt-5", input=result, tools=tools, previous_response_id=first.id, max_output_tokens=4, stream=True
    )
    return [event.type for event in stream][-1] in ("response.completed", "response.incomplete")


def structured() -> bool:
    """A structured output, and a further question."""
    message: Any = client.chat.completions.parse(model="any-model", messages=asked, response_format=Choice).choices[0].message
    client.chat.completions.create(model="any-model", messages=[*asked, message, {"role": "user", "content": "Why?"}], max_tokens=4)
    return isinstance(message.parsed, Choice)


print(json.dumps({"correct": {"chat": chat, "responses": responses, "structured": structured}[sys.argv[1]]()}))
