"""Trains an encoder against the clock, and keeps the model that is best on the validation rows."""
# mypy: disable-error-code="import-not-found"

import copy
import math
import random
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import torch
from transformers import AutoTokenizer

from .jobs import Candidate, Job, Row
from .scoring import statistics, value

MOST_EPOCHS = 15
PILOT_SHARE = 0.06


class Contest:
    """The rows, the deadline and the best candidate of a peer."""

    def __init__(self, job: Job, tasks: Path) -> None:
        self.job = job
        self.tasks = tasks
        self.deadline = math.inf
        self.train, self.validation = job.split(job.learnable(tasks), 500)
        self.trials: dict[str, float] = {}
        self.best: Candidate | None = None
        self.validation_seconds = 0.0

    @property
    def left(self) -> float:
        return self.deadline - time.monotonic()

    def score(self, responses: list[str]) -> float:
        """The primary measure of responses to the validation rows."""
        return value(*next(iter(statistics(self.job, self.validation, responses, self.tasks).items())))

    def enter(self, name: str, learner: "Learner") -> float:
        """Validates a learner, which must not change afterwards."""
        began = time.monotonic()
        score = learner.validate(self)
        self.validation_seconds = time.monotonic() - began
        if score >= max(self.trials.values(), default=-math.inf):
            self.best = Candidate(name, learner.answer)
        self.trials[name] = round(score, 2)
        print(f"{name}: {score:.1f} on validation rows, {self.left:.0f} s left", file=sys.stderr)
        return score


class Learner(ABC):
    """An encoder with a head."""

    name = "encoder"
    rates: tuple[float, ...] = (5e-5, 1.5e-4)
    batch = 32

    def __init__(self, job: Job, encoder: Any, head: Any) -> None:
        self.job = job
        self.tokenizer = AutoTokenizer.from_pretrained(job.encoder)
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
    def answer(self, rows: list[Row]) -> list[str]:
        """The responses, in the form of the given answers."""

    def validate(self, contest: Contest) -> float:
        return contest.score(self.answer(contest.validation))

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


def search(contest: Contest, learners: list[Learner], limit: float) -> Candidate:
    """Tries the frozen encoders, and each rate briefly; the best pilot is then trained anew, for three epochs and for the time left."""
    contest.deadline = time.monotonic() + limit
    for learner in learners:
        learner.fit_head(contest)
        contest.enter(f"frozen {learner.name}", learner)

    def trial(learner: Learner, rate: float, name: str, seconds: float, epochs: int) -> float:
        seconds = min(seconds, contest.left - contest.validation_seconds)
        if seconds <= 0:
            return -math.inf
        return contest.enter(f"tuned {learner.name} (rate {rate:g}, {name})", learner.tuned(contest.train, rate, seconds, epochs))

    pilot_seconds = PILOT_SHARE * contest.left
    choices = [(learner, rate) for learner in learners for rate in learner.rates]
    chosen = max(choices, key=lambda choice: trial(choice[0], choice[1], "pilot", pilot_seconds, 2))
    trial(*chosen, "short", contest.left / 4, 3)
    trial(*chosen, "long", contest.left, MOST_EPOCHS)
    assert contest.best is not None
    return contest.best
