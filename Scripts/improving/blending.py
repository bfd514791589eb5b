"""Blends the models of a peer: a weighted sum of their logits, fitted to the validation rows."""
# mypy: disable-error-code="import-not-found"

import math
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import torch

from .jobs import Row

# A matrix for each row, with one line for its text, for each of its tokens, or for each character of its passage.
Logits = list[Any]
Predictor = Callable[[list[Row]], Logits]
# The summed loss of certain rows, from their concatenated logits.
Criterion = Callable[[Any], Any]

# A further member must lower the loss by this share.
LEAST_GAIN = 0.002


@dataclass(frozen=True, eq=False)
class Member:
    """A model with its logits of the validation rows."""

    name: str
    predict: Predictor
    held_out: Logits


@dataclass(frozen=True)
class Blend:
    members: list[Member]
    weights: list[float]
    loss: float

    @property
    def name(self) -> str:
        parts = "; ".join(f"{weight:.2f} × {member.name}" for weight, member in zip(self.weights, self.members, strict=True))
        return f"blend of {len(self.members)}: {parts}"

    def weighted(self, each_member: list[Logits]) -> Logits:
        return [torch.stack(logits, -1) @ torch.tensor(self.weights) for logits in zip(*each_member, strict=True)]

    def predict(self, rows: list[Row]) -> Logits:
        return self.weighted([member.predict(rows) for member in self.members])


def fitted(members: list[Member], criterion: Criterion) -> Blend:
    """The blend of all these members. As in `improve`, a log-normal prior around the plain mean keeps the weights moderate."""
    logits = torch.stack([torch.cat(member.held_out) for member in members], -1)
    point = torch.zeros(len(members), requires_grad=True)
    optimizer = torch.optim.LBFGS([point], max_iter=15, line_search_fn="strong_wolfe")

    def objective() -> Any:
        optimizer.zero_grad()
        value = criterion(logits @ (point.exp() / len(members))) + point @ point
        value.backward()
        return value

    optimizer.step(objective)
    weights = point.detach().exp() / len(members)
    return Blend(members, weights.tolist(), float(criterion(logits @ weights)))


def selected(members: list[Member], criterion: Criterion) -> Blend:
    """Adds the member that lowers the loss most, again and again while one gains."""
    best = Blend([], [], math.inf)
    while others := [member for member in members if member not in best.members]:
        larger = min((fitted([*best.members, member], criterion) for member in others), key=lambda blend: blend.loss)
        if larger.loss > (1 - LEAST_GAIN) * best.loss:
            break
        best = larger
    return best
