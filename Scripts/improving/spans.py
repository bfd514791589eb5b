"""Encoders that mark parts of a text: entities, the values of fields, or the answer to a question."""
# mypy: disable-error-code="import-not-found"

import functools
import json
import re
from dataclasses import dataclass
from typing import Any

import torch
from sklearn.feature_extraction import DictVectorizer
from torch.nn import functional
from transformers import AutoModel, AutoModelForQuestionAnswering

from .blending import Criterion, Logits, Predictor
from .jobs import Job, Row
from .tuning import Contest, Learner, Source
from .words import one_against_rest, token_terms

IGNORED = -100
# In characters.
LONGEST_ANSWER = 150
# Lowers the logit of an answer that begins or ends inside a token.
INSIDE_PENALTY = 2.0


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
    """BIO tags of tokens, decoded by Viterbi's algorithm: 0 is outside, an odd tag begins a type, and the next continues it.

    The encoders of a blend must cut texts into the same tokens.
    """

    rates = (1.5e-4, 4e-4)
    batch = 16

    def __init__(self, job: Job, source: Source, rows: list[Row]) -> None:
        self.job = job
        self.types = sorted({kind for row in rows for kind, _ in self.parts(row)})
        tags = torch.arange(1 + 2 * len(self.types))
        encoder = AutoModel.from_pretrained(source.name)
        super().__init__(job, source, encoder, torch.nn.Linear(encoder.config.hidden_size, len(tags)))
        allowed = (tags == 0) | (tags % 2 == 1) | ((tags[:, None] + 1) // 2 == tags // 2)
        self.transitions = torch.where(allowed, 0.0, -torch.inf)

    def parts(self, row: Row) -> list[tuple[str, str]]:
        answer = row[self.job.answer]
        return list(answer.items()) if self.job.kind == "fields" else [(entity["type"], entity["text"]) for entity in answer]

    def tokens(self, rows: list[Row], **options: Any) -> Any:
        return self.tokenizer([row[self.job.inputs[0]] for row in rows], truncation=True, return_offsets_mapping=True, **options)

    def offsets(self, rows: list[Row]) -> list[list[list[int]]]:
        """The offsets of each row's tokens, without special ones."""
        return [[[start, end] for start, end in offsets if end > 0] for offsets in self.tokens(rows)["offset_mapping"]]

    def states(self, rows: list[Row]) -> list[Any]:
        """The states of the same tokens."""
        tokens = self.tokens(rows, padding=True, return_tensors="pt")
        is_real = tokens.pop("offset_mapping")[..., 1] > 0
        return [states[real] for states, real in zip(self.encode(**tokens), is_real, strict=True)]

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

    def targets(self, rows: list[Row]) -> Any:
        return torch.tensor([tag for row, offsets in zip(rows, self.offsets(rows), strict=True) for tag in self.tags(row, offsets)])

    def fit_head(self, contest: Contest) -> None:
        states, tags = torch.cat(self.infer(contest.train, self.states)), self.targets(contest.train)
        optimizer = torch.optim.AdamW(self.head.parameters(), lr=3e-3)
        for _ in range(8):
            for part in torch.randperm(len(tags)).split(256):
                functional.cross_entropy(self.head(states[part]), tags[part]).backward()
                optimizer.step()
                optimizer.zero_grad()

    def loss(self, rows: list[Row]) -> Any:
        return functional.cross_entropy(self.head(torch.cat(self.states(rows))), self.targets(rows))

    def logits(self, rows: list[Row]) -> Logits:
        return [self.head(states) for states in self.states(rows)]

    def criterion(self, rows: list[Row]) -> Criterion:
        return functools.partial(functional.cross_entropy, target=self.targets(rows), reduction="sum")

    def terms(self, rows: list[Row]) -> list[dict[str, str]]:
        located = zip((row[self.job.inputs[0]] for row in rows), self.offsets(rows), strict=True)
        return [terms for text, offsets in located for terms in token_terms([text[start:end] for start, end in offsets])]

    def on_words(self, rows: list[Row]) -> Predictor:
        vectorizer, tags = DictVectorizer(), self.targets(rows)
        is_known = tags != IGNORED
        features = vectorizer.fit_transform(self.terms(rows))[is_known.numpy()]
        model = one_against_rest(features, functional.one_hot(tags[is_known], len(self.transitions)), cost=0.1)
        return lambda asked: list(model(vectorizer.transform(self.terms(asked))).split([len(each) for each in self.offsets(asked)]))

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

    def responses(self, rows: list[Row], logits: Logits) -> list[str]:
        return list(map(self.response, (row[self.job.inputs[0]] for row in rows), logits, self.offsets(rows)))


class Reader(Learner):
    """The start and the end of an answer, by a model that has such a head; long passages are read in overlapping windows."""

    kind = "reader"
    rates = (1e-5, 3e-5)
    batch = 8

    def __init__(self, job: Job, source: Source) -> None:
        model = AutoModelForQuestionAnswering.from_pretrained(source.name)
        super().__init__(job, source, model.base_model, model.qa_outputs)

    def fit_head(self, contest: Contest) -> None:
        """Keeps the pretrained head."""

    def windows(self, rows: list[Row]) -> list[tuple[int, Any, list[list[int]]]]:
        """The row of each window, with the logits and the offsets of the passage's tokens in it."""
        passages, questions = ([row[column] for row in rows] for column in self.job.inputs)
        options = {"truncation": "only_second", "max_length": 384, "stride": 96, "return_overflowing_tokens": True}
        tokens = self.tokenizer(questions, passages, padding=True, return_offsets_mapping=True, return_tensors="pt", **options)
        logits = self.head(self.encode(input_ids=tokens["input_ids"], attention_mask=tokens["attention_mask"]))
        windows = []
        for window, row in enumerate(tokens["overflow_to_sample_mapping"].tolist()):
            inside = torch.tensor([part == 1 for part in tokens.sequence_ids(window)])
            windows.append((row, logits[window, inside], tokens["offset_mapping"][window, inside].tolist()))
        return windows

    def places(self, row: Row) -> list[tuple[int, int]]:
        return [match.span() for match in re.finditer(re.escape(row[self.job.answer]), row[self.job.inputs[0]])]

    def loss(self, rows: list[Row]) -> Any:
        """The negative log-likelihood of all places at which a window has the answer, since rows state no offset."""
        total = 0 * self.head.bias.sum()
        for index, logits, offsets in self.windows(rows):
            starts = {start: token for token, (start, _) in enumerate(offsets)}
            ends = {end: token for token, (_, end) in enumerate(offsets)}
            places = self.places(rows[index])
            logprobs = logits.log_softmax(0)
            terms = [logprobs[starts[start], 0] + logprobs[ends[end], 1] for start, end in places if start in starts and end in ends]
            if terms:
                total = total - torch.stack(terms).logsumexp(0)
        return total / len(rows)

    def logits(self, rows: list[Row]) -> Logits:
        """The logits of being the answer's first and last character, since readers differ in their tokens."""
        found = [torch.full((len(row[self.job.inputs[0]]), 2), -torch.inf) for row in rows]
        for index, logits, offsets in self.windows(rows):
            spread = [
                (character, start_logit - INSIDE_PENALTY * (character > start), end_logit - INSIDE_PENALTY * (character < end - 1))
                for (start_logit, end_logit), (start, end) in zip(logits.tolist(), offsets, strict=True)
                for character in range(start, end)
            ]
            characters, values = torch.tensor(spread).split([1, 2], 1)
            found[index].scatter_reduce_(0, characters.long().expand(-1, 2), values, "amax")
        # White space belongs to no token.
        return [logits.nan_to_num(neginf=float(logits[logits.isfinite()].min())) for logits in found]

    def criterion(self, rows: list[Row]) -> Criterion:
        lengths, places = [len(row[self.job.inputs[0]]) for row in rows], [torch.tensor(self.places(row)) for row in rows]

        def loss(logits: Any, spans: Any) -> Any:
            logprobs = logits.log_softmax(0)
            return -(logprobs[spans[:, 0], 0] + logprobs[spans[:, 1] - 1, 1]).logsumexp(0)

        return lambda joined: sum(loss(logits, spans) for logits, spans in zip(joined.split(lengths), places, strict=True) if len(spans))

    def responses(self, rows: list[Row], logits: Logits) -> list[str]:
        def read(row: Row, logits: Any) -> str:
            ends = functional.pad(logits[:, 1], (0, LONGEST_ANSWER - 1), value=-torch.inf).unfold(0, LONGEST_ANSWER, 1)
            first, further = divmod(int((logits[:, :1] + ends).argmax()), LONGEST_ANSWER)
            return str(row[self.job.inputs[0]][first : first + further + 1])

        return list(map(read, rows, logits))
