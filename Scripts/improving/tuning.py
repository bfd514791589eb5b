"""Trains encoders against the clock, and blends them by the validation rows."""
# mypy: disable-error-code="import-not-found"

import copy
import math
import random
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import torch
from transformers import AutoTokenizer

from .blending import Criterion, Logits, Member, Predictor, selected
from .jobs import Candidate, Job, Row
from .scoring import statistics, value

MOST_EPOCHS = 15
PILOT_SHARE = 0.06
# The share of the time that is kept for blending.
BLEND_SHARE = 0.015

Decoder = Callable[[list[Row], Logits], list[str]]


@dataclass(frozen=True)
class Source:
    """A pretrained encoder, and the precision of its products."""

    name: str
    precision: str


class Contest:
    """The rows, the deadline and the models of a peer."""

    def __init__(self, job: Job, tasks: Path) -> None:
        self.job = job
        self.tasks = tasks
        self.deadline = math.inf
        self.train, self.validation = job.split(job.learnable(tasks), 500)
        self.trials: dict[str, float] = {}
        self.members: list[Member] = []
        self.validation_seconds = 0.0

    @property
    def left(self) -> float:
        return self.deadline - time.monotonic()

    def decoded(self, learner: "Learner", logits: Logits) -> tuple[float, Decoder]:
        """The primary measure of logits of the validation rows, with the learner's decoder that reaches it."""

        def score(decoder: Decoder) -> float:
            return value(*next(iter(statistics(self.job, self.validation, decoder(self.validation, logits), self.tasks).items())))

        return max(((score(decoder), decoder) for decoder in learner.decoders()), key=lambda pair: pair[0])

    def enter(self, name: str, learner: "Learner", predict: Predictor) -> float:
        """Validates a model whose logits have the learner's form. It must not change afterwards."""
        began = time.monotonic()
        logits = predict(self.validation)
        score, _ = self.decoded(learner, logits)
        self.validation_seconds = max(self.validation_seconds, time.monotonic() - began)
        self.members.append(Member(name, predict, logits))
        self.trials[name] = round(score, 2)
        print(f"{name}: {score:.1f} on validation rows, {self.left:.0f} s left", file=sys.stderr)
        return score

    def blended(self, learner: "Learner") -> Candidate:
        blend = selected(self.members, learner.criterion(self.validation))
        score, decoder = self.decoded(learner, blend.weighted([member.held_out for member in blend.members]))
        self.trials[blend.name] = round(score, 2)
        return Candidate(f"blend of {len(blend.members)} models", lambda rows: decoder(rows, blend.predict(rows)))


class Learner(ABC):
    """An encoder with a head."""

    kind = "encoder"
    rates: tuple[float, ...] = (5e-5, 1.5e-4)
    batch = 32

    def __init__(self, job: Job, source: Source, encoder: Any, head: Any) -> None:
        self.job = job
        self.source = source
        self.name = f"{source.name.rpartition('/')[2]} as {self.kind}"
        self.tokenizer = AutoTokenizer.from_pretrained(source.name)
        self.encoder = encoder.eval()
        self.head = head
        # The optimiser's step on the embedding table would take most of the time.
        encoder.get_input_embeddings().requires_grad_(False)

    @abstractmethod
    def fit_head(self, contest: Contest) -> None:
        """Fits the head to the frozen encoder."""

    @abstractmethod
    def loss(self, rows: list[Row]) -> Any:
        """The mean loss of a batch."""

    @abstractmethod
    def logits(self, rows: list[Row]) -> Logits:
        """The logits of a batch, in a form that all encoders of the job share."""

    @abstractmethod
    def criterion(self, rows: list[Row]) -> Criterion:
        """The loss by which these rows weigh the members of a blend."""

    @abstractmethod
    def responses(self, rows: list[Row], logits: Logits) -> list[str]:
        """The responses, in the form of the given answers."""

    def decoders(self) -> list[Decoder]:
        """The ways from logits to responses, among which the validation rows choose."""
        return [self.responses]

    def on_words(self, rows: list[Row]) -> Predictor | None:
        """A linear model on words that has learned these rows, if the job allows one."""
        return None

    def predict(self, rows: list[Row]) -> Logits:
        return self.infer(rows, self.logits)

    def encode(self, **tokens: Any) -> Any:
        """The last states of the encoder, in fp32."""
        with torch.autocast("cpu", dtype=torch.bfloat16, enabled=self.source.precision == "bf16"):
            return self.encoder(**tokens).last_hidden_state.float()

    def length(self, row: Row) -> int:
        return sum(len(row[column]) for column in self.job.inputs)

    def infer(self, rows: list[Row], compute: Callable[[list[Row]], Any]) -> list[Any]:
        """One result for each row, computed without gradients in batches of similar length."""
        order = sorted(range(len(rows)), key=lambda index: self.length(rows[index]))
        results: dict[int, Any] = {}
        with torch.no_grad():
            for start in range(0, len(order), self.batch):
                part = order[start : start + self.batch]
                results.update(zip(part, compute([rows[index] for index in part]), strict=True))
        return [results[index] for index in range(len(rows))]

    def batches(self, rows: list[Row]) -> Iterator[list[Row]]:
        """Endless epochs; rows are sorted by length within random pools, which saves padding."""
        draw = random.Random(1)
        while True:
            shuffled = draw.sample(rows, len(rows))
            for first in range(0, len(rows), 20 * self.batch):
                pool = sorted(shuffled[first : first + 20 * self.batch], key=self.length)
                starts = range(0, len(pool), self.batch)
                yield from (pool[start : start + self.batch] for start in draw.sample(starts, len(starts)))

    def tuned(self, rows: list[Row], rate: float, seconds: float, epochs: int) -> "Learner":
        """A trained copy; the rate warms up, and falls to zero when the time or the epochs end."""
        began = time.monotonic()
        learner = copy.copy(self)
        learner.encoder = copy.deepcopy(self.encoder).train()
        learner.head = copy.deepcopy(self.head)
        groups = [[weight for weight in part.parameters() if weight.requires_grad] for part in (learner.encoder, learner.head)]
        optimizer = torch.optim.AdamW([{"params": group} for group in groups], fused=True)
        for step, batch in enumerate(self.batches(rows)):
            progress = max((time.monotonic() - began) / seconds, step * self.batch / (epochs * len(rows)))
            if progress >= 1:
                break
            for group, peak in zip(optimizer.param_groups, (rate, 10 * rate), strict=True):
                group["lr"] = peak * min(progress / 0.06, 1 - progress)
            learner.loss(batch).backward()
            torch.nn.utils.clip_grad_norm_(groups[0] + groups[1], 1.0)
            optimizer.step()
            optimizer.zero_grad()
        learner.encoder.eval()
        return learner


def search(contest: Contest, families: list[list[Learner]], limit: float) -> Candidate:
    """The blend of a model on words, frozen encoders and tuned ones. A family has one kind of learner on each encoder.

    Pilots on the first encoder choose the family and the rate. Each encoder is then trained for three epochs, and the best of them anew
    for the time left.
    """
    contest.deadline = time.monotonic() + (1 - BLEND_SHARE) * limit
    first = families[0][0]
    if words := first.on_words(contest.train):
        contest.enter("linear model on words", first, words)

    def probe(learner: Learner) -> None:
        learner.fit_head(contest)
        contest.enter(f"frozen {learner.name}", learner, learner.predict)

    def trial(learner: Learner, rate: float, name: str, seconds: float, epochs: int) -> float:
        seconds = min(seconds, contest.left - contest.validation_seconds)
        if seconds <= 0:
            return -math.inf
        tuned = learner.tuned(contest.train, rate, seconds, epochs)
        return contest.enter(f"tuned {learner.name} (rate {rate:g}, {name})", learner, tuned.predict)

    for family in families:
        probe(family[0])
    pilot_seconds = PILOT_SHARE * contest.left
    choices = [(family, rate) for family in families for rate in family[0].rates]
    family, rate = max(choices, key=lambda choice: trial(choice[0][0], choice[1], "pilot", pilot_seconds, 2))
    scores = {family[0]: trial(family[0], rate, "short", contest.left / 4, 3)}
    for learner in family[1:]:
        if contest.left > limit / 3:
            probe(learner)
            scores[learner] = trial(learner, rate, "short", contest.left / 4, 3)
    trial(max(scores, key=lambda learner: scores[learner]), rate, "long", contest.left, MOST_EPOCHS)
    return contest.blended(first)
