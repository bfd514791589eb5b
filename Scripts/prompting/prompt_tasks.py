"""The tasks of Scripts/bench-gepa, each with the model that answers it: scripted, or a real one behind an API."""

import csv
import hashlib
import json
import random
import re
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

Messages = list[dict[str, str]]
Row = tuple[str, str]
# A request in OpenAI's chat format, and its response.
Model = Callable[[dict[str, Any]], dict[str, Any]]


@dataclass(frozen=True)
class Task:
    """Rows of text and label. Both optimisers learn from `rows`; neither sees `sealed`."""

    rows: list[Row]
    sealed: list[Row]
    model: Model

    @cached_property
    def labels(self) -> list[str]:
        return sorted({label for _, label in self.rows})

    def is_right(self, response: str, label: str) -> bool:
        """Whether the first label that a response names is the right one, so that a sentence around it does no harm."""
        named = [(response.lower().find(known.lower()), -len(known), known) for known in self.labels if known.lower() in response.lower()]
        return bool(named) and min(named)[2] == label


def chance(*parts: object) -> float:
    """A number from 0 to 1 that depends on the parts alone."""
    return int.from_bytes(hashlib.sha256(json.dumps(parts).encode()).digest()[:6]) / 2**48


def tokens(text: str) -> int:
    return len(re.findall(r"\w+|[^\w\s]", text))


def scripted(answer: Callable[[Messages], str], write: Callable[[str], str]) -> Model:
    """A model that writes a prompt if it is asked for a fenced block, as both optimisers do, and answers otherwise."""

    def model(request: dict[str, Any]) -> dict[str, Any]:
        messages = request["messages"]
        last = messages[-1]["content"]
        text = f"```\n{write(last)}\n```" if "```" in last else answer(messages)
        pieces = re.findall(r"\s*(?:\w+|[^\w\s])", text)
        kept, count = pieces[: request["max_tokens"]], request.get("n", 1)
        message = {"role": "assistant", "content": "".join(kept)}
        choices = [{"index": i, "message": message, "finish_reason": "stop" if kept == pieces else "length"} for i in range(count)]
        usage = {"prompt_tokens": sum(4 + tokens(message["content"]) for message in messages), "completion_tokens": count * len(kept)}
        return {"object": "chat.completion", "model": request["model"], "choices": choices, "usage": usage}

    return model


def placebo(seed: int, varying: float) -> Task:
    """A task on which every prompt is right half of the time; the outcome of a share of the rows varies with the prompt."""
    generator = random.Random(seed)
    rows = [(f"Is parcel {number} of series {seed} late?", generator.choice(["early", "late"])) for number in range(1_000)]
    truth = dict(rows)

    def answer(messages: Messages) -> str:
        question = messages[-1]["content"]
        is_right = chance(seed, messages if chance(seed, "varies", question) < varying else question) < 0.5
        return "late" if (truth.get(question) == "late") == is_right else "early"

    def write(request: str) -> str:
        return f"- Judge each parcel with care, by method {int(1e9 * chance(seed, request))}."

    return Task(rows[:500], rows[500:], scripted(answer, write))


PRODUCTS = (
    "anvil banjo candle drill easel flask guitar hammock inkwell jigsaw kettle lantern mirror notebook oven pillow quilt rucksack "
    "saddle tripod umbrella violin wrench yoyo"
).split()
DESKS = ["amber", "cobalt", "indigo", "jade", "ochre", "scarlet"]


def routing(seed: int, reads_examples: bool) -> Task:
    """Tickets go to a desk by their product, whose frequencies follow Zipf's law.

    The model guesses unless its prompt has a rule for the product, or an example of it if it reads examples; even then it slips in one
    of twenty answers. As a writer it keeps the rules that it is shown and adds one for each attempt, of which one in ten is wrong.
    """
    generator = random.Random(seed)
    desk = {product: generator.choice(DESKS) for product in PRODUCTS}
    faults = ["arrived broken", "never came", "was charged twice", "has the wrong size", "lacks a part"]
    products = generator.choices(PRODUCTS, [1 / rank for rank in range(1, len(PRODUCTS) + 1)], k=1_000)
    rows = [(f"Ticket {number}: my {product} {generator.choice(faults)}.", desk[product]) for number, product in enumerate(products)]
    rule, ticket = re.compile(r"(\w+) goes to (\w+)"), re.compile(r"Ticket \d+: my (\w+)")

    def answer(messages: Messages) -> str:
        known = dict(rule.findall(messages[0]["content"]))
        for question, given in zip(messages[:-1], messages[1:], strict=True):
            if reads_examples and given["role"] == "assistant":
                known.update((product, given["content"]) for product in ticket.findall(question["content"]))
        product = "".join(ticket.findall(messages[-1]["content"]))
        is_known = product in known and chance(seed, "slip", messages) >= 0.05
        return str(known[product]) if is_known else DESKS[int(len(DESKS) * chance(seed, "guess", messages))]

    def write(request: str) -> str:
        known, parts = dict(rule.findall(request)), ticket.split(request)
        for product, attempt in zip(parts[1::2], parts[2::2], strict=True):
            stated = re.search(r"(?:Right answer: |correct answer is ')(\w+)", attempt) or re.search(f"({'|'.join(DESKS)})", attempt)
            if stated:
                known[product] = stated[1] if chance(seed, request, product) >= 0.1 else DESKS[int(len(DESKS) * chance(seed, request))]
        return "\n".join(f"- {product} goes to {name}" for product, name in known.items())

    return Task(rows[:500], rows[500:], scripted(answer, write))


def endpoint(url: str, name: str) -> Model:
    """The model of that name behind an OpenAI-compatible address."""

    def model(request: dict[str, Any]) -> dict[str, Any]:
        body = json.dumps(request | {"model": name}).encode()
        sent = urllib.request.Request(f"{url}/chat/completions", body, {"Content-Type": "application/json"})
        with urllib.request.urlopen(sent, timeout=3_600) as reply:
            response: dict[str, Any] = json.load(reply)
        return response

    return model


def banking(folder: Path, seed: int, model: Model, labels: int, sealed: int) -> Task:
    """Some labels of BANKING77 at random: 500 rows of its training file, and sealed rows of its test file."""
    generator = random.Random(seed)

    def read(name: str) -> list[Row]:
        with (folder / name).open(encoding="utf-8", newline="") as file:
            return [(row["text"].strip(), row["category"]) for row in csv.DictReader(file)]

    train, test = read("banking-train.csv"), read("banking-test.csv")
    chosen = set(generator.sample(sorted({label for _, label in train}), labels))
    rows = generator.sample([row for row in train if row[1] in chosen], 500)
    seen = {text.lower() for text, _ in rows}
    return Task(rows, generator.sample([row for row in test if row[1] in chosen and row[0].lower() not in seen], sealed), model)
