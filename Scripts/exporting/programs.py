"""The programs that answer a conversation: ours, llama-server, Ollama and transformers, each with its default settings."""

import contextlib
import importlib
import json
import os
import socket
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# The members `messages` and, if there are any, `tools` of a chat request.
Conversation = dict[str, Any]


@dataclass
class Answer:
    """The tokens of a prompt (only their number from Ollama), the response, and whether it ended at a stop token."""

    prompt: list[int] | int
    text: str
    stopped: bool


def run(*words: object, env: dict[str, str] | None = None) -> str:
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, env=env)
    if done.returncode:
        raise SystemExit(f"error: {' '.join(map(str, words))} ended with {done.returncode}:\n{done.stderr[-2000:]}")
    return done.stdout


def request(url: str, body: object = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(urllib.request.Request(url, data, {"Content-Type": "application/json"}), timeout=600) as response:
        return json.load(response)


def text_of(message: dict[str, Any]) -> str:
    """The content of a reply, followed by its tool calls as a model writes them."""
    functions = [call["function"] for call in message.get("tool_calls") or []]
    calls = [json.dumps({"name": f["name"], "arguments": json.loads(f["arguments"])}, ensure_ascii=False) for f in functions]
    return "\n".join([message["content"] or ""] + [f"<tool_call>\n{call}\n</tool_call>" for call in calls]).strip()


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


@contextlib.contextmanager
def serving(words: list[object], port: int, ready: str, env: dict[str, str] | None = None) -> Iterator[str]:
    """Starts a server on loopback, yields its address once the path `ready` answers, and ends it."""
    with tempfile.TemporaryFile("w+", errors="replace") as log:
        process = subprocess.Popen([str(word) for word in words], stdout=log, stderr=log, env=env)
        try:
            url, deadline = f"http://127.0.0.1:{port}", time.monotonic() + 300
            while True:
                try:
                    request(url + ready)
                    break
                except OSError:
                    if process.poll() is not None or time.monotonic() > deadline:
                        log.seek(0)
                        raise SystemExit(f"error: {words[0]} does not start:\n{log.read()[-2000:]}") from None
                    time.sleep(0.1)
            yield url
        finally:
            process.terminate()
            process.wait()


def ours(program: str, store: Path | None, name: str, conversations: list[Conversation], limit: int) -> list[Answer]:
    """The answers of a run in a store, or without a store those of a model."""
    port, answers = free_port(), []
    place: list[object] = ["--store", store] if store else []
    with serving([program, "serve", name, *place, "--name", "m", "--listen", port], port, "/v1/models") as url:
        for asked in conversations:
            body = asked | {"model": "m", "temperature": 0, "max_tokens": limit, "return_token_ids": True}
            reply = request(url + "/v1/chat/completions", body)
            choice = reply["choices"][0]
            answers.append(Answer(reply["prompt_token_ids"], text_of(choice["message"]), choice["finish_reason"] != "length"))
    return answers


def llama_server(server: str, file: Path) -> contextlib.AbstractContextManager[str]:
    port = free_port()
    return serving([server, "-m", file, "--host", "127.0.0.1", "--port", port], port, "/health")


def llama(server: str, file: Path, conversations: list[Conversation], limit: int) -> list[Answer]:
    """A GGUF file has no field for the most tokens of a response, so that alone is passed."""
    answers = []
    with llama_server(server, file) as url:
        for asked in conversations:
            text = request(url + "/apply-template", asked)["prompt"]
            tokens = request(url + "/tokenize", {"content": text, "add_special": True})["tokens"]
            reply = request(url + "/v1/chat/completions", asked | {"max_tokens": limit})
            choice, count = reply["choices"][0], reply["usage"]["prompt_tokens"]
            prompt = tokens if len(tokens) == count else count
            answers.append(Answer(prompt, text_of(choice["message"]), choice["finish_reason"] != "length"))
    return answers


def ollama(program: str, modelfile: Path, conversations: list[Conversation]) -> list[Answer]:
    port, answers = free_port(), []
    with tempfile.TemporaryDirectory() as home:
        env = os.environ | {"HOME": home, "OLLAMA_MODELS": home, "OLLAMA_HOST": f"127.0.0.1:{port}", "OLLAMA_NO_CLOUD": "1"}
        with serving([program, "serve"], port, "/api/version", env) as url:
            run(program, "create", "m", "-f", modelfile, env=env)
            for asked in conversations:
                reply = request(url + "/api/chat", asked | {"model": "m", "stream": False})
                answers.append(Answer(reply["prompt_eval_count"], reply["message"]["content"].strip(), reply["done_reason"] == "stop"))
    return answers


def transformers(folder: Path, conversations: list[Conversation]) -> list[Answer]:
    library, answers = importlib.import_module("transformers"), []
    tokenizer, model = library.AutoTokenizer.from_pretrained(folder), library.AutoModelForCausalLM.from_pretrained(folder)
    stops = model.generation_config.eos_token_id
    for asked in conversations:
        inputs = tokenizer.apply_chat_template(
            asked["messages"], tools=asked.get("tools"), add_generation_prompt=True, return_tensors="pt", return_dict=True
        )
        prompt = inputs["input_ids"][0].tolist()
        said = model.generate(**inputs)[0].tolist()[len(prompt) :]
        stopped = said[-1] in (stops if isinstance(stops, list) else [stops])
        answers.append(Answer(prompt, tokenizer.decode(said, skip_special_tokens=True).strip(), stopped))
    # Fine-tuning saves the model again, which refuses contradictory settings.
    model.generation_config.validate(strict=True)
    return answers
