"""The official openai package against the server: every endpoint, whole and streamed, and the errors that it raises."""

import json
import math
import shutil
import sys
import tempfile
from pathlib import Path
from typing import Literal, Optional

import openai
from pydantic import BaseModel, Field

from served import check, serving


def main(program, model):
    with serving(program, model) as server:
        client = openai.OpenAI(base_url=server.url, api_key="none", max_retries=0)
        served = client.models.list().data
        check([one.id for one in served] == ["model"] and client.models.retrieve("model").object == "model", f"models: {served}")
        completions(client)
        chat(client)
        formats(client)
        responses(client)
        errors(client)
    with tempfile.TemporaryDirectory() as folder:
        calling = Path(folder) / "calling"
        shutil.copytree(model, calling)
        (calling / "chat_template.jinja").write_text(TEMPLATE)
        with serving(program, str(calling)) as server:
            tools(openai.OpenAI(base_url=server.url, api_key="none", max_retries=0))
    guarded(program, model)
    feedback(program, model)
    print(
        f"openai {openai.__version__}: models, completions, chat, formats, responses, tools, streams, logprobs, errors and feedback are as "
        "the package expects")


def completions(client):
    asked = {"model": "model", "prompt": "12 + 30 =", "max_tokens": 12, "temperature": 0.9, "seed": 11}
    whole = client.completions.create(**asked, n=3, logprobs=2)
    check(len(whole.choices) == 3 and whole.usage.completion_tokens == sum(len(c.logprobs.tokens) for c in whole.choices), f"{whole}")
    check(whole.usage.total_tokens == whole.usage.prompt_tokens + whole.usage.completion_tokens, f"{whole.usage}")
    again = client.completions.create(**asked, n=3)
    check([c.text for c in again.choices] == [c.text for c in whole.choices], "the same seed gives another answer")
    check(client.completions.create(**asked).choices[0].text == whole.choices[0].text, "the first sample depends on n")
    texts, usage = ["", "", ""], None
    for piece in client.completions.create(**asked, n=3, stream=True, stream_options={"include_usage": True}):
        for choice in piece.choices:
            texts[choice.index] += choice.text
        usage = piece.usage or usage
    check(texts == [c.text for c in whole.choices] and usage.total_tokens == whole.usage.total_tokens, f"streamed: {texts}, {usage}")
    check(0 <= usage.prompt_tokens_details.cached_tokens <= usage.prompt_tokens == whole.usage.prompt_tokens, f"cached: {usage}")
    # The text is what its tokens say, and stops before a stop string.
    text = whole.choices[0].text
    check("".join(whole.choices[0].logprobs.tokens).startswith(text), f"tokens: {whole.choices[0].logprobs.tokens}")
    if len(text) > 3:
        stopped = client.completions.create(**asked, stop=[text[3]]).choices[0]
        check(stopped.text == text[: text.index(text[3])] and stopped.finish_reason == "stop", f"stopped: {stopped}")
    # Scoring: the logprobs of an echo are those with which the tokens are drawn.
    greedy = client.completions.create(model="model", prompt="7 + 8 =", max_tokens=6, temperature=0, logprobs=1, extra_body={"return_token_ids": True})
    choice = greedy.choices[0]
    ids = choice.prompt_token_ids + choice.token_ids
    echo = client.completions.create(model="model", prompt=ids, max_tokens=0, echo=True, logprobs=1).choices[0].logprobs
    check(echo.token_logprobs[0] is None and len(echo.tokens) == len(ids), f"echo: {echo}")
    check(echo.token_logprobs[len(choice.prompt_token_ids) :] == choice.logprobs.token_logprobs, f"{echo} against {choice.logprobs}")
    check(all(max(top.values()) <= 0 for top in echo.top_logprobs[1:]), f"echo: {echo.top_logprobs}")


def chat(client):
    asked = {"model": "model", "messages": [{"role": "user", "content": "12 + 30"}], "max_completion_tokens": 12, "temperature": 0}
    whole = client.chat.completions.create(**asked, logprobs=True, top_logprobs=3)
    choice = whole.choices[0]
    check(choice.message.role == "assistant" and choice.finish_reason in ("stop", "length"), f"{choice}")
    check(len(choice.logprobs.content) == whole.usage.completion_tokens, f"{choice.logprobs}")
    for place in choice.logprobs.content:
        check(len(place.top_logprobs) == 3 and place.top_logprobs[0].logprob == place.logprob, f"a greedy token is not the first: {place}")
        check(sum(math.exp(top.logprob) for top in place.top_logprobs) <= 1.0001, f"probabilities: {place}")
    text, role, reason = "", None, None
    for piece in client.chat.completions.create(**asked, stream=True):
        delta = piece.choices[0].delta
        text, role, reason = text + (delta.content or ""), delta.role or role, piece.choices[0].finish_reason or reason
    check((text, role, reason) == (choice.message.content, "assistant", choice.finish_reason), f"streamed: {text!r}, {role}, {reason}")


class Sum(BaseModel):
    """What is asked for is held to this, whatever the model would like to say."""

    kind: Literal["sum", "product"]
    terms: list[int] = Field(min_length=2, max_length=2)
    note: Optional[str] = Field(max_length=4)
    share: float = Field(ge=0, le=1)


def formats(client):
    messages = [
        {"role": "developer", "content": [{"type": "text", "text": "Be brief."}]},
        {"role": "user", "name": "Ada", "content": [{"type": "text", "text": "12"}, {"type": "text", "text": "+ 30"}]},
    ]
    asked = {"model": "model", "messages": messages, "max_completion_tokens": 300}
    for seed in range(8):
        choice = client.chat.completions.parse(**asked, response_format=Sum, seed=seed).choices[0]
        check(choice.finish_reason == "stop" and isinstance(choice.message.parsed, Sum), f"{choice}")
        check(list(json.loads(choice.message.content)) == list(Sum.model_fields), f"members in another order: {choice.message.content}")
        whole = client.chat.completions.create(**asked, response_format={"type": "json_object"}, seed=seed).choices[0]
        if whole.finish_reason == "stop":
            check(isinstance(json.loads(whole.message.content), dict), f"{whole}")
    # What an answer was can be sent back as it came.
    again = messages + [choice.message.model_dump(exclude={"parsed"}), {"role": "user", "content": "And?"}]
    answer = client.chat.completions.create(**{**asked, "messages": again}, extra_body={"return_token_ids": True, "max_completion_tokens": 2})
    check(answer.prompt_token_ids == answer.choices[0].prompt_token_ids, f"{answer}")


def responses(client):
    asked = {"model": "model", "instructions": "Be brief.", "input": "12 + 30", "max_output_tokens": 12, "temperature": 0}
    whole = client.responses.create(**asked)
    check(whole.output[0].role == "assistant" and whole.usage.output_tokens <= 12 and not whole.error, f"{whole}")
    text, last = "", None
    for event in client.responses.create(**asked, stream=True):
        text, last = text + (event.delta if event.type == "response.output_text.delta" else ""), event
    check(text == whole.output_text == last.response.output_text, f"streamed: {text!r}, {last}")
    check(last.response.usage.total_tokens == whole.usage.total_tokens, f"streamed: {last.response.usage}")
    items = [{"role": "user", "content": "12 + 30"}, whole.output[0].model_dump(exclude_none=True), {"role": "user", "content": "And 3 + 4?"}]
    check(client.responses.create(**{**asked, "input": items}).usage.input_tokens > whole.usage.input_tokens, "earlier messages are not read")
    parsed = client.responses.parse(**{**asked, "max_output_tokens": 300}, text_format=Sum)
    check(isinstance(parsed.output_parsed, Sum), f"{parsed}")
    with client.responses.stream(**{**asked, "max_output_tokens": 300}, text_format=Sum) as stream:
        check(stream.get_final_response().output_parsed == parsed.output_parsed, "a stream gives another answer")
    try:
        client.responses.create(**asked, previous_response_id=whole.id)
        check(False, "a response that was not kept is gone on from")
    except openai.BadRequestError as error:
        check(error.param == "previous_response_id", f"{error}")


# As Qwen's: tools before the conversation, calls between marks.
TEMPLATE = """{%- for tool in tools or [] %}{{ tool | tojson }}
{% endfor %}{%- for message in messages %}{{ message.role }}: {{ message.content }}
{%- for call in message.tool_calls or [] %}<tool_call>
{"name": "{{ call.function.name }}", "arguments": {{ call.function.arguments | tojson }}}
</tool_call>{% endfor %}
{% endfor %}{% if enable_thinking is defined and not enable_thinking %}At once. {% endif %}assistant: """


class Weather(BaseModel):
    """Tells the weather."""

    town: Literal["Ulm", "Oslo"]
    days: int = Field(ge=1, le=7)


class Wait(BaseModel):
    """Does nothing."""


def tools(client):
    messages = [{"role": "user", "content": "How is it in Ulm?"}]
    offered = [openai.pydantic_function_tool(Weather), openai.pydantic_function_tool(Wait)]
    asked = {"model": "model", "messages": messages, "tools": offered, "max_completion_tokens": 300, "seed": 5}
    for choice in ({"type": "function", "function": {"name": "Weather"}}, "required"):
        whole = client.chat.completions.parse(**asked, tool_choice=choice, parallel_tool_calls=False).choices[0]
        check(whole.finish_reason == "tool_calls" and len(whole.message.tool_calls) == 1, f"{whole}")
        call = whole.message.tool_calls[0]
        check(isinstance(call.function.parsed_arguments, Weather if call.function.name == "Weather" else Wait), f"{call}")
        with client.chat.completions.stream(**asked, tool_choice=choice, parallel_tool_calls=False) as stream:
            streamed = stream.get_final_completion().choices[0]
        check(streamed.message.tool_calls[0].function == call.function and streamed.finish_reason == "tool_calls", f"streamed: {streamed}")
    free = client.chat.completions.create(**asked).choices[0]
    check(free.finish_reason in ("stop", "length", "tool_calls"), f"{free}")
    answered = messages + [whole.message.model_dump(), {"role": "tool", "tool_call_id": call.id, "content": "Rain."}]
    short = {"model": "model", "messages": answered, "max_completion_tokens": 2}
    plain = client.chat.completions.create(**short)
    told = client.chat.completions.create(**short, extra_body={"chat_template_kwargs": {"enable_thinking": False}})
    check(told.usage.prompt_tokens > plain.usage.prompt_tokens, "the template is not told of what it reads")
    flat = {"type": "function", "name": "Weather", "parameters": Weather.model_json_schema(), "strict": False}
    response = client.responses.create(model="model", input="Ulm?", tools=[flat], tool_choice={"type": "function", "name": "Weather"})
    check(response.output[0].type == "function_call" and Weather.model_validate_json(response.output[0].arguments), f"{response}")


def errors(client):
    asked = {"model": "model", "prompt": "x", "max_tokens": 1}
    cases = [
        ({"frequency_penalty": 3}, openai.BadRequestError, "frequency_penalty", "decimal_above_max_value"),
        ({"logit_bias": {"5": 1}}, openai.BadRequestError, "logit_bias", "unsupported_parameter"),
        ({"extra_body": {"temprature": 1}}, openai.BadRequestError, "temprature", "unknown_parameter"),
        ({"temperature": 3}, openai.BadRequestError, "temperature", "decimal_above_max_value"),
        ({"prompt": "x y " * 10_000}, openai.BadRequestError, "prompt", "context_length_exceeded"),
        ({"model": "gpt"}, openai.NotFoundError, "model", "model_not_found"),
    ]
    for change, kind, parameter, code in cases:
        try:
            client.completions.create(**{**asked, **change})
            check(False, f"{change} is not refused")
        except kind as error:
            check((error.param, error.code, error.type) == (parameter, code, "invalid_request_error"), f"{change} is refused with {error}")


def feedback(program, model):
    """Feedback on an answer, as docs/guides/learning.md shows it; the next who asks the same is given the correction."""
    with tempfile.TemporaryDirectory() as folder:
        with serving(program, model, "--learn", "--task", "arithmetic", "--store", f"{folder}/store") as server:
            client = openai.OpenAI(base_url=server.url, api_key="none", max_retries=0)
            question, right = [{"role": "user", "content": "arithmetic 9*7+12"}], "9*7=63\n63+12=75"
            answer = client.chat.completions.create(model="model", messages=question)
            kept = client.post("/feedback", cast_to=object, body={"id": answer.id, "correction": right})
            check(kept == {"object": "feedback", "id": answer.id, "status": "kept", "confirmed": True}, f"feedback is answered {kept}")
            again = client.chat.completions.create(model="model", messages=question).choices[0]
            check(again.message.content == right and again.finish_reason == "stop", f"after the correction: {again}")
            try:
                client.post("/feedback", cast_to=object, body={"id": "nothing", "verdict": "right"})
                check(False, "feedback on no answer is taken")
            except openai.NotFoundError as error:
                check("nothing" in error.message, f"{error}")


def guarded(program, model):
    """A server with a token in its environment."""
    import os

    os.environ["AUTODIDACT_API_TOKEN"] = "planted-token"
    try:
        with serving(program, model) as server:
            try:
                openai.OpenAI(base_url=server.url, api_key="wrong", max_retries=0).models.list()
                check(False, "a wrong token is taken")
            except openai.AuthenticationError as error:
                check(error.code == "invalid_api_key", f"{error}")
            listed = openai.OpenAI(base_url=server.url, api_key="planted-token", max_retries=0).models.list().data
            check(len(listed) == 1, f"models: {listed}")
        check("planted" not in "".join(server.said), "the server shows its token")
    finally:
        del os.environ["AUTODIDACT_API_TOKEN"]


if __name__ == "__main__":
    main(*sys.argv[1:])
