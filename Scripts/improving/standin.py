"""A stand-in for an API that gives the public answers, and a client of a server in front of it."""

import csv
import http.client
import json
import random
import re
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, TextIO

RECORD = Path(__file__).resolve().parents[1] / "records/takeover.json"
MODEL = "stand-in"
PREFIX = "Customer message:\n"
INSTRUCTIONS = {
    "banking": "You work in the support team of a bank. Name the intent of the message. Answer with its name alone.",
    "bookings": "You take bookings for a restaurant. Extract the people, date, time and names of the message. Answer with JSON alone.",
}
Row = tuple[str, str]


def read_rows(path: Path) -> list[Row]:
    """The text and the public answer of each row."""
    if path.suffix == ".csv":
        with path.open(encoding="utf-8", newline="") as file:
            return [(row["text"].strip(), row["category"]) for row in csv.DictReader(file)]
    rows = [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()]
    return [((row.get("text") or row["question"]).strip(), json.dumps(row.get("fields"), ensure_ascii=False)) for row in rows]


def with_noise(rows: list[Row], share: float, draw: random.Random) -> list[Row]:
    """The rows, of which a share has the answer of a row that differs from it."""
    return [
        (text, draw.choice([other for _, other in draw.sample(rows, 50) if other != answer]) if draw.random() < share else answer)
        for text, answer in rows
    ]


def request_of(task: str, text: str) -> dict[str, Any]:
    return {"model": MODEL, "messages": [{"role": "system", "content": INSTRUCTIONS[task]}, {"role": "user", "content": PREFIX + text}]}


def response_of(request: dict[str, Any], answer: str) -> dict[str, Any]:
    usage = {"prompt_tokens": len(json.dumps(request["messages"])) // 4, "completion_tokens": len(answer) // 4 + 1}
    return {"choices": [{"index": 0, "finish_reason": "stop", "message": {"role": "assistant", "content": answer}}], "usage": usage}


def write_log(path: Path, task: str, rows: list[Row]) -> None:
    calls = ({"request": request_of(task, text), "response": response_of(request_of(task, text), answer)} for text, answer in rows)
    path.write_text("".join(json.dumps(call) + "\n" for call in calls), encoding="utf-8")


@contextmanager
def stand_in(answers: dict[str, str]) -> Iterator[int]:
    """Serves the answers, and "other" to any other text; gives its port."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def do_POST(self) -> None:
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            text = request["messages"][-1]["content"].removeprefix(PREFIX)
            body = json.dumps(response_of(request, answers.get(text, "other"))).encode()
            self.send_response(200)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, format: str, *args: object) -> None:
            """Keeps the terminal for the figures."""

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server.server_port
        server.shutdown()


def served(program: list[str], *arguments: str) -> AbstractContextManager[tuple[int, subprocess.Popen[str]]]:
    """Runs `serve` with these arguments; gives its port and its process."""
    command = [program[0], "serve", *arguments, "--listen", "0", *program[1:]]
    return listening(command, r"^serving .* at http://127.0.0.1:(\d+)/v1", sys.stderr)


@contextmanager
def listening(command: list[str], announcement: str, log: TextIO) -> Iterator[tuple[int, subprocess.Popen[str]]]:
    """Runs a server; gives the port in the line of its stderr that matches `announcement`, and its process. Later lines go to `log`."""
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as server:
        echo = threading.Thread(target=log.writelines, args=[server.stderr], daemon=True)
        try:
            lines = []
            for line in server.stderr or []:
                lines.append(line)
                if found := re.search(announcement, line):
                    echo.start()
                    yield int(found[1]), server
                    return
            raise SystemExit("the server did not start: " + "".join(lines))
        finally:
            server.terminate()
            if echo.is_alive():
                echo.join(timeout=60)


def model_at(port: int) -> str:
    return f"openai+http://127.0.0.1:{port}/v1#{MODEL}"


def keep(name: str, figures: dict[str, Any]) -> None:
    """Adds figures to the record, and prints them."""
    record = json.loads(RECORD.read_text(encoding="utf-8")) if RECORD.exists() else {}
    RECORD.write_text(json.dumps(record | {name: figures}, indent=1, sort_keys=True) + "\n", encoding="utf-8")
    print(json.dumps(figures))


def stream(port: int, task: str, rows: list[Row]) -> list[dict[str, Any]]:
    """Sends the rows one after another; returns the author, the agreement and the milliseconds of each answer."""
    connection = http.client.HTTPConnection("127.0.0.1", port)
    outcomes = []
    for text, answer in rows:
        body = json.dumps(request_of(task, text)).encode()
        began = time.perf_counter()
        connection.request("POST", "/v1/chat/completions", body, {"Content-Type": "application/json"})
        response = json.loads(connection.getresponse().read())
        milliseconds = 1000 * (time.perf_counter() - began)
        said = response["choices"][0]["message"]["content"]
        agrees = json.loads(said) == json.loads(answer) if said.startswith("{") and answer.startswith("{") else said == answer
        outcomes.append({"isLocal": response.get("answered_by") == "local", "agrees": agrees, "milliseconds": milliseconds})
    connection.close()
    return outcomes
