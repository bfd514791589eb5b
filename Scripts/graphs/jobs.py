"""Generated rows for each kind of job that a predictor can win, in each notation of its answers and each form of its prompts."""

import json
import random
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

Row = dict[str, Any]

TOPICS = {"billing": ["invoice", "refund", "charge"], "delivery": ["parcel", "courier", "tracking"], "account": ["login", "password"]}
FILLERS = "the a my is was not very please today again since late it's we you and but Zoë café 5kg".split()
NAMES = ["Ann", "Bob", "Eve Adams", "José", "Émile Zola", "Kim"]
CITIES = ["Paris", "New York", "Köln", "Oslo", "São Paulo"]
# Texts on which two programs' rules for characters, words and special tokens could differ.
ODD = [
    "ΟΔΟΣ İstanbul ǅ ß ﬁne ① x² ½ Ⅷ",
    "東京に行く ภาษาไทย 서울에서 3번",
    "e\u0301te\u0301 👩\u200d👩\u200d👧 🇩🇪 ✔\ufe0f नमस्ते",
    "\u200bso\u00adft \ufeffmarks\u200d",
    "[SEP] <s> </s> <mask> [UNK] <unk>",
    'tab\there\r\nline\n\nnext\u00a0"quoted" back\\slash \x08\x1c\x85',
    "don't 12ab34 A1 3.50 --- " + "x" * 130,
    "?",
]


@dataclass(frozen=True)
class Job:
    """A source of rows, the kind of head that must learn them, and the options of `improve`."""

    kind: str
    row: Callable[["Writer"], Row]
    options: tuple[str, ...] = ()
    # Whether every kind of member is tried on it too.
    is_blended: bool = False


class Writer:
    """The source of a row's words; `odd` stands among its fillers, which are about `length` words."""

    def __init__(self, seed: int, odd: str = "", length: int = 5) -> None:
        self.random, self.odd, self.length = random.Random(seed), odd, length

    def filler(self) -> str:
        words = self.random.choices(FILLERS, k=self.random.randint(self.length // 2 + 1, self.length))
        words.insert(self.random.randint(0, len(words)), self.odd)
        return " ".join(filter(None, words))

    def about(self, *topics: str) -> str:
        return " ".join([self.filler(), *(self.random.choice(TOPICS[topic]) for topic in topics), self.random.choice(FILLERS)])

    def topics(self, least: int = 1, most: int = 1) -> list[str]:
        return sorted(self.random.sample(list(TOPICS), self.random.randint(least, most)))

    def trip(self) -> tuple[str, list[tuple[int, int, str]]]:
        """A text with its entities."""
        name, city = self.random.choice(NAMES), self.random.choice(CITIES)
        start = f"{self.filler()} "
        middle = f"{start}{name} flew to "
        return f"{middle}{city} {self.filler()}", [(len(start), len(start + name), "person"), (len(middle), len(middle + city), "city")]


def labels(shaped: Callable[[str, str], Row]) -> Callable[[Writer], Row]:
    def row(writer: Writer) -> Row:
        (topic,) = writer.topics()
        return shaped(writer.about(topic), topic)

    return row


def sets(written: Callable[[list[str]], Any], least: int = 0) -> Callable[[Writer], Row]:
    def row(writer: Writer) -> Row:
        topics = writer.topics(least, 2)
        return {"text": writer.about(*topics), "labels": written(topics)}

    return row


def scores(written: Callable[[float], Any]) -> Callable[[Writer], Row]:
    def row(writer: Writer) -> Row:
        topics = writer.topics(0, 3)
        return {"text": writer.about(*topics), "score": written(round(len(topics) - 1.5 + writer.random.random() / 2, 2))}

    return row


def pair(writer: Writer) -> Row:
    (first,), (second,) = writer.topics(), writer.topics()
    return {"premise": Writer(writer.random.getrandbits(32), length=writer.random.choice([3, writer.length])).about(first)} | {
        "hypothesis": writer.about(second),
        "label": "same" if first == second else second,
    }


def entities(written: Callable[[str, list[tuple[int, int, str]]], Any]) -> Callable[[Writer], Row]:
    def row(writer: Writer) -> Row:
        text, spans = writer.trip()
        return {"text": text, "entities": written(text, spans)}

    return row


def in_units(text: str, spans: list[tuple[int, int, str]], encoding: str, size: int) -> list[list[Any]]:
    return [[len(text[:start].encode(encoding)) // size, len(text[:end].encode(encoding)) // size, name] for start, end, name in spans]


def tags(writer: Writer) -> Row:
    text, spans = writer.trip()
    tokens, found = text.split(" "), ["O"] * len(text.split(" "))
    for start, end, name in spans:
        first, count = text[:start].count(" "), text[start:end].count(" ") + 1
        found[first : first + count] = [f"U-{name}"] if count == 1 else [f"B-{name}", f"L-{name}"]
    return {"tokens": tokens, "tags": found}


def record(writer: Writer) -> Row:
    text, spans = writer.trip()
    seats = writer.random.randint(1, 30)
    return {"text": f"{text} with {seats} seats", "fields": {name: text[start:end] for start, end, name in spans} | {"seats": seats}}


def passage(writer: Writer) -> Row:
    text, spans = writer.trip()
    start, end, name = writer.random.choice(spans)
    if writer.random.random() < 0.15:
        return {"context": text, "question": "Why?", "answers": {"text": [], "answer_start": []}}
    question = "Who flew?" if name == "person" else f"Where to, {writer.filler()}?"
    return {"context": text, "question": question, "answers": {"text": [text[start:end]], "answer_start": [start]}}


def chat(*turns: tuple[str, str]) -> list[Row]:
    return [{"role": role, "content": content} for role, content in turns]


def dialogue(text: str, topic: str) -> Row:
    earlier = [("user", "Hello"), ("assistant", "How can I help?")] * (len(text) % 2)
    return {"messages": chat(("system", "Sort the ticket."), *earlier, ("user", text), ("assistant", topic))}


def logged(text: str, topic: str) -> Row:
    system = "You sort the tickets of a shop. Answer with one word: billing, delivery or account."
    request = {"model": "big", "messages": chat(("system", system), ("user", f"Here is the ticket:\n{text}\nWhich team gets it?"))}
    return {"request": request, "response": {"choices": [{"message": {"role": "assistant", "content": topic}, "finish_reason": "stop"}]}}


def called(text: str, topic: str) -> Row:
    parameters = {"type": "object", "properties": {"team": {"type": "string", "enum": list(TOPICS)}}}
    tools = [{"type": "function", "function": {"name": "route", "parameters": parameters}}]
    call = {"id": "1", "type": "function", "function": {"name": "route", "arguments": json.dumps({"team": topic})}}
    reply = {"message": {"role": "assistant", "content": None, "tool_calls": [call]}, "finish_reason": "tool_calls"}
    return {"request": {"model": "big", "messages": chat(("user", text)), "tools": tools}, "response": {"choices": [reply]}}


JOBS = {
    "labels": Job("label", labels(lambda text, topic: {"text": text, "label": topic}), is_blended=True),
    "pairs": Job("label", pair, is_blended=True),
    "columns": Job(
        "label",
        labels(lambda text, topic: {"Size": len(text) / 2, "note": None if len(text) % 3 else " hi ", "text": text, "label": topic}),
        ("--prompt-field", "Size,note,text"),
    ),
    "instructions": Job("label", labels(lambda text, topic: {"instruction": "Sort it.", "input": text, "output": topic})),
    "dialogues": Job("label", labels(dialogue)),
    "log": Job("label", labels(logged)),
    "calls": Job("label", labels(called)),
    "set-lists": Job("labelSet", sets(list), is_blended=True),
    "set-cells": Job("labelSet", sets("; ".join, least=1), ("--kind", "label-sets")),
    "set-flags": Job("labelSet", sets(lambda topics: {name: name in topics for name in TOPICS})),
    "set-vectors": Job("labelSet", sets(lambda topics: [int(name in topics) for name in TOPICS])),
    "scores": Job("score", scores(float), is_blended=True),
    "score-commas": Job("score", scores(lambda score: str(score).replace(".", ",")), ("--kind", "scores")),
    "entities": Job(
        "entities",
        entities(lambda text, spans: [{"text": text[start:end], "type": name, "start": start, "end": end} for start, end, name in spans]),
        is_blended=True,
    ),
    "entity-bytes": Job("entities", entities(lambda text, spans: {"entities": in_units(text, spans, "utf-8", 1)})),
    "entity-texts": Job("entities", entities(lambda text, spans: [{"word": text[start:end], "label": name} for start, end, name in spans])),
    "tags": Job("entities", tags, is_blended=True),
    "records": Job("entities", record),
    "passages": Job("passage", passage, is_blended=True),
}


def training_rows(job: Job) -> list[Row]:
    return [job.row(Writer(seed)) for seed in range(200)]


def new_rows(job: Job) -> list[Row]:
    """Rows like the training rows, rows with odd characters, and rows that need several windows."""
    writers = [Writer(1_000 + seed) for seed in range(30)] + [Writer(seed, odd) for seed, odd in enumerate(ODD)]
    return [job.row(writer) for writer in writers + [Writer(length, length=length) for length in (20, 40, 90, 400)]]
