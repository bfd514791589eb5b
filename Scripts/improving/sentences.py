"""Encoders that predict one thing for a whole row: a label, a set of labels, or a score."""
# mypy: disable-error-code="import-not-found"

import json
from typing import Any

import torch
from sklearn.linear_model import LogisticRegression, RidgeCV
from torch.nn import functional
from transformers import AutoModel

from .jobs import Job, Row
from .tuning import Contest, Learner

# The length of a sentence's vector, at which a head's weights are near 1.
NORM = 10.0


def load_linear(head: Any, models: list[Any]) -> None:
    """Copies linear models of scikit-learn into the rows of a head."""
    weight = torch.cat([torch.tensor(model.coef_).reshape(-1, head.in_features) for model in models])
    head.load_state_dict({"weight": weight, "bias": torch.cat([torch.tensor(model.intercept_).reshape(-1) for model in models])})


class Pooled(Learner):
    """A linear head on the mean of the tokens' states."""

    def __init__(self, job: Job, outputs: int) -> None:
        encoder = AutoModel.from_pretrained(job.encoder)
        super().__init__(job, encoder, torch.nn.Linear(encoder.config.hidden_size, outputs))

    def embed(self, rows: list[Row], *columns: str) -> Any:
        texts = [[row[column] for row in rows] for column in columns]
        tokens = self.tokenizer(*texts, padding=True, truncation=True, max_length=256, return_tensors="pt")
        states = self.encoder(**tokens).last_hidden_state
        return NORM * functional.normalize(torch.einsum("btd,bt->bd", states, tokens["attention_mask"].to(states.dtype)))

    def features(self, rows: list[Row]) -> Any:
        return self.embed(rows, *self.job.inputs)

    def all_features(self, rows: list[Row]) -> Any:
        return torch.stack(self.infer(rows, self.features))


class Classifier(Pooled):
    """One of at least three labels."""

    def __init__(self, job: Job, names: list[str]) -> None:
        super().__init__(job, len(names))
        self.names = names

    def targets(self, rows: list[Row]) -> Any:
        return torch.tensor([self.names.index(row[self.job.answer]) for row in rows])

    def responses(self, logits: Any) -> list[str]:
        return [self.names[index] for index in logits.argmax(1).tolist()]

    def score(self, logits: Any, contest: Contest) -> float:
        return contest.score(self.responses(logits))

    def fit_head(self, contest: Contest) -> None:
        features = self.all_features(contest.train).numpy()
        held_out = self.all_features(contest.validation)
        columns = self.targets(contest.train).reshape(len(features), -1).T.numpy()

        def quality(models: list[Any]) -> float:
            load_linear(self.head, models)
            return self.score(self.head(held_out), contest)

        fits = [[LogisticRegression(C=c / NORM**2, max_iter=300).fit(features, column) for column in columns] for c in (1, 5, 30)]
        load_linear(self.head, max(fits, key=quality))

    def loss(self, rows: list[Row]) -> Any:
        return functional.cross_entropy(self.head(self.features(rows)), self.targets(rows), label_smoothing=0.1)

    def validate(self, contest: Contest) -> float:
        return self.score(self.head(self.all_features(contest.validation)), contest)

    def answer(self, rows: list[Row]) -> list[str]:
        return self.responses(self.head(self.all_features(rows)))


class SetClassifier(Classifier):
    """The likeliest label and all above a threshold, which the validation rows choose."""

    threshold = 0.5

    def targets(self, rows: list[Row]) -> Any:
        return torch.tensor([[float(name in row[self.job.answer]) for name in self.names] for row in rows])

    def responses(self, logits: Any) -> list[str]:
        chosen = (logits.sigmoid() > self.threshold) | (logits == logits.amax(1, keepdim=True))
        return [json.dumps([name for name, is_on in zip(self.names, row, strict=True) if is_on]) for row in chosen.tolist()]

    def score(self, logits: Any, contest: Contest) -> float:
        scores: dict[float, float] = {}
        for threshold in (0.15, 0.2, 0.25, 0.3, 0.4, 0.5):
            self.threshold = threshold
            scores[threshold] = super().score(logits, contest)
        self.threshold = max(scores, key=lambda threshold: scores[threshold])
        return scores[self.threshold]

    def loss(self, rows: list[Row]) -> Any:
        return len(self.names) * functional.binary_cross_entropy_with_logits(self.head(self.features(rows)), self.targets(rows))


class CrossEncoder(Pooled):
    """A score from both texts in one sequence."""

    name = "cross-encoder"

    def __init__(self, job: Job) -> None:
        super().__init__(job, 1)

    def targets(self, rows: list[Row]) -> Any:
        return torch.tensor([float(row[self.job.answer]) for row in rows])

    def fit_head(self, contest: Contest) -> None:
        rows = contest.train[:1000]
        load_linear(self.head, [RidgeCV(alphas=(0.1, 10, 100, 1000)).fit(self.all_features(rows).numpy(), self.targets(rows).numpy())])

    def loss(self, rows: list[Row]) -> Any:
        return functional.mse_loss(self.head(self.features(rows))[:, 0], self.targets(rows))

    def answer(self, rows: list[Row]) -> list[str]:
        return [f"{score:.4f}" for score in self.head(self.all_features(rows))[:, 0].tolist()]


class BiEncoder(CrossEncoder):
    """A score from the cosine of the two texts."""

    name = "bi-encoder"
    rates = (3e-5, 1e-4)

    def __init__(self, job: Job) -> None:
        super().__init__(job)
        self.head = torch.nn.Linear(1, 1)

    def features(self, rows: list[Row]) -> Any:
        return functional.cosine_similarity(*(self.embed(rows, column) for column in self.job.inputs))[:, None]
