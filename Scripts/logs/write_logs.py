"""Lets real libraries log calls of a mock API, each in a process of its own, since they patch the same clients."""

import argparse
import asyncio
import copy
import json
import os
import subprocess
import sys
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import Any

from logs import cases, mock_api
from logs.mock_api import Body

Files = dict[str, list[Body]]

QUIET = {
    "LITELLM_LOCAL_MODEL_COST_MAP": "True",
    "LITELLM_LOCAL_ANTHROPIC_BETA_HEADERS": "True",
    "LITELLM_TELEMETRY": "False",
    "LANGSMITH_TRACING": "false",
    "TRACELOOP_TELEMETRY": "false",
    "HF_HUB_OFFLINE": "1",
    "DO_NOT_TRACK": "1",
}


def call_openai(client: Any) -> None:
    for create, requests in [(client.chat.completions.create, cases.CHATS), (client.responses.create, cases.RESPONSES)]:
        for request in requests:
            answer = create(**request)
            if request.get("stream"):
                list(answer)


def call_anthropic(url: str) -> None:
    client = import_module("anthropic").Anthropic(base_url=url, api_key="none")
    for request in cases.MESSAGES:
        answer = client.messages.create(**request)
        if request.get("stream"):
            list(answer)


def openai_client(url: str, module: str = "openai") -> Any:
    return import_module(module).OpenAI(base_url=url + "/v1", api_key="none")


def pairs(url: str) -> Files:
    """Writes each request beside the answer that the provider's library returns, or assembles from a stream."""
    openai = openai_client(url)
    anthropic = import_module("anthropic").Anthropic(base_url=url, api_key="none")
    rows = []
    for route, final, requests in [
        (openai.chat.completions, "get_final_completion", cases.CHATS),
        (openai.responses, "get_final_response", cases.RESPONSES),
        (anthropic.messages, "get_final_message", cases.MESSAGES),
    ]:
        for request in requests:
            if request.get("stream"):
                with route.stream(**{name: value for name, value in request.items() if name != "stream"}) as stream:
                    answer = getattr(stream, final)()
            else:
                answer = route.create(**request)
            rows.append({"request": request, "response": answer.model_dump(mode="json", warnings=False)})
    return {"pairs": rows}


def litellm(url: str) -> Files:
    """Writes the payloads of a callback, and the rows that the proxy's own function makes of them for the spend logs."""
    os.environ["STORE_PROMPTS_IN_SPEND_LOGS"] = "true"
    library: Any = import_module("litellm")
    spending = import_module("litellm.proxy.spend_tracking.spend_tracking_utils")
    files: Files = {"litellm": [], "litellm-spend": []}
    logged: asyncio.Queue[tuple[Body, Any, Any, Any]] = asyncio.Queue()

    async def log(_: Any, kwargs: Body, response_obj: Any, start_time: Any, end_time: Any) -> None:
        logged.put_nowait((kwargs, response_obj, start_time, end_time))

    base = import_module("litellm.integrations.custom_logger").CustomLogger
    library.callbacks = [type("Logger", (base,), {"async_log_success_event": log})()]

    async def call(create: Any, request: Body, address: str, **more: Any) -> None:
        # The proxy adds the client's request to each call in this form.
        answer = await create(**copy.deepcopy(request), api_base=address, api_key="none", proxy_server_request={"body": request}, **more)
        if request.get("stream"):
            async for _ in answer:
                pass
        event = await asyncio.wait_for(logged.get(), 60)
        # These members hold prices and details of the machine.
        unread = {"model_map_information", "hidden_params", "metadata", "cost_breakdown", "api_base"}
        for name, row in [("litellm", event[0]["standard_logging_object"]), ("litellm-spend", spending.get_logging_payload(*event))]:
            files[name].append({key: value for key, value in row.items() if key not in unread})

    async def call_all() -> None:
        for request in [*cases.CHATS, cases.LONG]:
            await call(library.acompletion, request, url + "/v1")
        for request in cases.RESPONSES:
            await call(library.aresponses, request, url + "/v1")
        for request in cases.MESSAGES:
            await call(library.anthropic.messages.acreate, request, url)
        await call(library.acompletion, cases.chat("chat redacted"), url + "/v1", turn_off_message_logging=True)

    asyncio.run(call_all())
    return files


def span_exporter() -> Any:
    return import_module("opentelemetry.sdk.trace.export.in_memory_span_exporter").InMemorySpanExporter()


def observations(url: str, work: Callable[[], None]) -> list[Body]:
    """Returns the spans of Langfuse's client with the names that its server gives their attributes in an export of observations."""
    exporter = span_exporter()
    client = import_module("langfuse").Langfuse(public_key="pk", secret_key="sk", base_url=url, span_exporter=exporter)
    work()
    client.flush()
    rows = []
    for span in exporter.get_finished_spans():
        own = {name.removeprefix("langfuse.observation."): value for name, value in span.attributes.items()}
        rows.append(
            {
                **{"id": f"{span.context.span_id:016x}", "traceId": f"{span.context.trace_id:032x}", "name": span.name},
                **{"type": own.get("type", "span").upper(), "level": own.get("level", "DEFAULT"), "input": own.get("input")},
                **{"output": own.get("output"), "modelParameters": json.loads(own.get("model.parameters", "{}"))},
                "metadata": {name.removeprefix("metadata."): value for name, value in own.items() if name.startswith("metadata.")},
            }
        )
    return rows


def langfuse(url: str) -> Files:
    return {"langfuse": observations(url, lambda: call_openai(openai_client(url, "langfuse.openai")))}


def langchain(url: str) -> Files:
    def work() -> None:
        config = {"callbacks": [import_module("langfuse.langchain").CallbackHandler()]}
        openai = import_module("langchain_openai").ChatOpenAI
        models = {
            "chat": openai(model="gpt-4o-mini", base_url=url + "/v1", api_key="none"),
            "responses": openai(model="gpt-4o-mini", base_url=url + "/v1", api_key="none", use_responses_api=True),
            "messages": import_module("langchain_anthropic").ChatAnthropic(model="claude-haiku-4-5", base_url=url, api_key="none"),
        }
        for route, plain in models.items():
            for request in cases.CHATS:
                messages = copy.deepcopy(request["messages"])
                messages[1]["content"] = messages[1]["content"].replace("chat", route)
                model = plain.bind_tools(request["tools"]) if "tools" in request else plain
                if "response_format" in request:
                    model = plain.with_structured_output({"title": "Route", **cases.SCHEMA}, method="json_schema")
                if request.get("stream"):
                    list(model.stream(messages, config))
                elif "n" not in request:
                    model.invoke(messages, config)
                elif route == "chat":
                    model.invoke(messages, config, n=request["n"])

    return {"langfuse-langchain": [row for row in observations(url, work) if row["type"] == "GENERATION"]}


def otlp(instrumentors: list[Any], work: Callable[[], None]) -> tuple[list[Body], list[Body]]:
    """Returns the spans and the events of some work in OTLP's JSON, each as one batch."""
    spans = span_exporter()
    tracing = import_module("opentelemetry.sdk.trace").TracerProvider()
    tracing.add_span_processor(import_module("opentelemetry.sdk.trace.export").SimpleSpanProcessor(spans))
    export = import_module("opentelemetry.sdk._logs.export")
    events = export.InMemoryLogRecordExporter()
    logging = import_module("opentelemetry.sdk._logs").LoggerProvider()
    logging.add_log_record_processor(export.SimpleLogRecordProcessor(events))
    for instrumentor in instrumentors:
        instrumentor.instrument(tracer_provider=tracing, logger_provider=logging)
    work()

    def with_hexadecimal_ids(members: Body) -> Body:
        """OTLP departs from Protobuf's JSON in the encoding of ids."""
        decode = import_module("base64").b64decode
        return {name: decode(value).hex() if name in ("traceId", "spanId") else value for name, value in members.items()}

    def encoded(kind: str, encoder: str, items: Any) -> list[Body]:
        message = getattr(import_module(f"opentelemetry.exporter.otlp.proto.common.{kind}_encoder"), encoder)(items)
        text = import_module("google.protobuf.json_format").MessageToJson(message, use_integers_for_enums=True)
        return [json.loads(text, object_hook=with_hexadecimal_ids)]

    return encoded("trace", "encode_spans", spans.get_finished_spans()), encoded("_log", "encode_logs", events.get_finished_logs())


def opentelemetry_with(url: str, **variables: str) -> tuple[list[Body], list[Body]]:
    os.environ.update(variables)
    instrumentor = import_module("opentelemetry.instrumentation.openai_v2").OpenAIInstrumentor()
    return otlp([instrumentor], lambda: call_openai(openai_client(url)))


def opentelemetry(url: str) -> Files:
    spans, events = opentelemetry_with(
        url, OTEL_SEMCONV_STABILITY_OPT_IN="gen_ai_latest_experimental", OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT="span_and_event"
    )
    return {"opentelemetry-spans": spans, "opentelemetry-events": events}


def opentelemetry_default(url: str) -> Files:
    spans, events = opentelemetry_with(url, OTEL_INSTRUMENTATION_GENAI_CAPTURE_MESSAGE_CONTENT="true")
    return {"opentelemetry-default-spans": spans, "opentelemetry-default-events": events}


def openllmetry(url: str) -> Files:
    def work() -> None:
        call_openai(openai_client(url))
        call_anthropic(url)

    instrumentors = [
        import_module("opentelemetry.instrumentation.openai").OpenAIInstrumentor(),
        import_module("opentelemetry.instrumentation.anthropic").AnthropicInstrumentor(),
    ]
    return {"openllmetry": otlp(instrumentors, work)[0]}


WRITERS = {writer.__name__: writer for writer in [pairs, litellm, langfuse, langchain, opentelemetry, opentelemetry_default, openllmetry]}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, help="the folder for the logs")
    parser.add_argument("writer", nargs="?", choices=WRITERS, help="only this library")
    arguments = parser.parse_args()
    if arguments.writer is None:
        for name in WRITERS:
            subprocess.run([sys.executable, "-B", "-m", "logs.write_logs", arguments.folder, name], check=True)
        return
    os.environ.update(QUIET)
    arguments.folder.mkdir(parents=True, exist_ok=True)
    with mock_api.serving() as url:
        for name, rows in WRITERS[arguments.writer](url).items():
            lines = [json.dumps(row, separators=(",", ":"), default=str) + "\n" for row in rows]
            (arguments.folder / f"{name}.jsonl").write_text("".join(lines))


if __name__ == "__main__":
    main()
