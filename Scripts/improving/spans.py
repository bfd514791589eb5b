"""Encoders that mark parts of a text: entities, the values of fields, or the answer to a question."""
# mypy: disable-error-code="import-not-found"

import json
import re
from dataclasses import dataclass
from typing import Any

import torch
from torch.nn import functional
from transformers import AutoModel, AutoModelForQuestionAnswering

from .jobs import Job, Row
from .tuning import Contest, Learner

IGNORED = -100
LONGEST_ANSWER = 30


@dataclass
class Span:
    start: int
    end: int
    type: str = ""


def locate(part: str, text: str, taken: list[Span]) -> Span | None:
    """A free place of a part: as whole words if possible, and then after the last taken place if possible."""
    for pattern in (rf"(?<!\w){re.escape(part)}(?!\w)", re.escape(part)):
        places = [Span(*match.span()) for match in re.finditer(pattern, text)]
        free = [place for place in places if all(place.end <= other.start or place.start >= other.end for other in taken)]
        if free:
            return min(free, key=lambda place: bool(taken) and place.start < taken[-1].end)
    return None


class Tagger(Learner):
    """BIO tags of tokens, decoded by Viterbi's algorithm: 0 is outside, an odd tag begins a type, and the next continues it."""

    rates = (1.5e-4, 4e-4)
    batch = 16

    def __init__(self, job: Job, rows: list[Row]) -> None:
        self.job = job
        self.types = sorted({kind for row in rows for kind, _ in self.parts(row)})
        tags = torch.arange(1 + 2 * len(self.types))
        encoder = AutoModel.from_pretrained(job.encoder)
        super().__init__(job, encoder, torch.nn.Linear(encoder.config.hidden_size, len(tags)))
        allowed = (tags == 0) | (tags % 2 == 1) | ((tags[:, None] + 1) // 2 == tags // 2)
        self.transitions = torch.where(allowed, 0.0, -torch.inf)

    def parts(self, row: Row) -> list[tuple[str, str]]:
        answer = row[self.job.answer]
        return list(answer.items()) if self.job.kind == "fields" else [(entity["type"], entity["text"]) for entity in answer]

    def states(self, rows: list[Row]) -> list[tuple[Any, list[list[int]]]]:
        """The states and the offsets of each row's tokens, without special ones."""
        texts = [row[self.job.inputs[0]] for row in rows]
        tokens = self.tokenizer(texts, padding=True, truncation=True, return_offsets_mapping=True, return_tensors="pt")
        offsets = tokens.pop("offset_mapping")
        states = self.encoder(**tokens).last_hidden_state
        return [(states[row, real], offsets[row, real].tolist()) for row, real in enumerate(offsets[..., 1] > 0)]

    def tags(self, row: Row, offsets: list[list[int]]) -> list[int]:
        """The tags of a row's tokens; a row whose answer is not in its text teaches nothing."""
        tags = [0] * len(offsets)
        taken: list[Span] = []
        for kind, part in self.parts(row):
            span = locate(part, row[self.job.inputs[0]], taken)
            if span is None:
                return [IGNORED] * len(offsets)
            taken.append(span)
            covered = [index for index, (start, end) in enumerate(offsets) if start < span.end and end > span.start]
            for place, index in enumerate(covered):
                tags[index] = 2 * self.types.index(kind) + (2 if place else 1)
        return tags

    def examples(self, rows: list[Row], encoded: list[Any]) -> tuple[Any, Any]:
        tags = [tag for row, (_, offsets) in zip(rows, encoded, strict=True) for tag in self.tags(row, offsets)]
        return torch.cat([states for states, _ in encoded]), torch.tensor(tags)

    def fit_head(self, contest: Contest) -> None:
        states, tags = self.examples(contest.train, self.infer(contest.train, self.states))
        optimizer = torch.optim.AdamW(self.head.parameters(), lr=3e-3)
        for _ in range(8):
            for part in torch.randperm(len(tags)).split(256):
                functional.cross_entropy(self.head(states[part]), tags[part]).backward()
                optimizer.step()
                optimizer.zero_grad()

    def loss(self, rows: list[Row]) -> Any:
        states, tags = self.examples(rows, self.states(rows))
        return functional.cross_entropy(self.head(states), tags)

    def response(self, text: str, logits: Any, offsets: list[list[int]]) -> str:
        best = torch.where(torch.arange(len(self.transitions)) == 0, 0.0, -torch.inf)
        origins = []
        for token in logits:
            best, origin = (best[:, None] + self.transitions + token).max(0)
            origins.append(origin)
        path = [int(best.argmax())]
        for origin in reversed(origins):
            path.insert(0, int(origin[path[0]]))
        spans: list[Span] = []
        for tag, (start, end) in zip(path[1:], offsets, strict=True):
            if tag % 2:
                spans.append(Span(start, end, self.types[tag // 2]))
            elif tag:
                spans[-1].end = end
        if self.job.kind == "fields":
            return json.dumps({span.type: text[span.start : span.end] for span in spans})
        return json.dumps([{"text": text[span.start : span.end], "type": span.type} for span in spans])

    def answer(self, rows: list[Row]) -> list[str]:
        encoded = zip(rows, self.infer(rows, self.states), strict=True)
        return [self.response(row[self.job.inputs[0]], self.head(states).detach(), offsets) for row, (states, offsets) in encoded]


class Reader(Learner):
    """The start and the end of an answer, by a model that has such a head; long passages are read in overlapping windows."""

    name = "reader"
    rates = (1e-5, 3e-5)
    batch = 8

    def __init__(self, job: Job) -> None:
        model = AutoModelForQuestionAnswering.from_pretrained(job.encoder)
        super().__init__(job, model.base_model, model.qa_outputs)

    def fit_head(self, contest: Contest) -> None:
        """Keeps the pretrained head."""

    def windows(self, rows: list[Row]) -> list[tuple[int, Any, list[list[int]]]]:
        """The row of each window, with the logits and the offsets of the passage's tokens in it."""
        passages, questions = ([row[column] for row in rows] for column in self.job.inputs)
        options = {"truncation": "only_second", "max_length": 384, "stride": 96, "return_overflowing_tokens": True}
        tokens = self.tokenizer(questions, passages, padding=True, return_offsets_mapping=True, return_tensors="pt", **options)
        logits = self.head(self.encoder(tokens["input_ids"], attention_mask=tokens["attention_mask"]).last_hidden_state)
        windows = []
        for window, row in enumerate(tokens["overflow_to_sample_mapping"].tolist()):
            inside = torch.tensor([part == 1 for part in tokens.sequence_ids(window)])
            windows.append((row, logits[window, inside], tokens["offset_mapping"][window, inside].tolist()))
        return windows

    def loss(self, rows: list[Row]) -> Any:
        """The negative log-likelihood of all places at which a window has the answer, since rows state no offset."""
        total = 0 * self.head.bias.sum()
        for index, logits, offsets in self.windows(rows):
            starts = {start: token for token, (start, _) in enumerate(offsets)}
            ends = {end: token for token, (_, end) in enumerate(offsets)}
            places = [match.span() for match in re.finditer(re.escape(rows[index][self.job.answer]), rows[index][self.job.inputs[0]])]
            logprobs = logits.log_softmax(0)
            terms = [logprobs[starts[start], 0] + logprobs[ends[end], 1] for start, end in places if start in starts and end in ends]
            if terms:
                total = total - torch.stack(terms).logsumexp(0)
        return total / len(rows)

    def read(self, rows: list[Row]) -> list[str]:
        found: list[list[tuple[float, str]]] = [[] for _ in rows]
        for index, logits, offsets in self.windows(rows):
            scores = logits[:, 0, None] + logits[None, :, 1]
            scores = scores.where(torch.ones_like(scores).triu().tril(LONGEST_ANSWER - 1).bool(), -torch.inf)
            first, last = divmod(int(scores.argmax()), len(offsets))
            found[index].append((float(scores.max()), rows[index][self.job.inputs[0]][offsets[first][0] : offsets[last][1]]))
        return [max(answers)[1] for answers in found]

    def answer(self, rows: list[Row]) -> list[str]:
        return self.infer(rows, self.read)
