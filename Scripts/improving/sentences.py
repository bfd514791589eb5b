"""Encoders that predict one thing for a whole row: a label, a set of labels, or a score."""
# mypy: disable-error-code="import-not-found,import-untyped"

import functools
import json
from typing import Any

import torch
from scipy import sparse
from sklearn.linear_model import LogisticRegression, Ridge, RidgeCV
from torch.nn import functional
from transformers import AutoModel

from .blending import Criterion, Logits, Predictor
from .jobs import Job, Row
from .tuning import Contest, Decoder, Learner, Source
from .words import ngram_vectorizer, one_against_rest

# The length of a sentence's vector, at which a head's weights are near 1.
NORM = 10.0


def load_linear(head: Any, models: list[Any]) -> None:
    """Copies linear models of scikit-learn into the rows of a head."""
    weight = torch.cat([torch.tensor(model.coef_).reshape(-1, head.in_features) for model in models])
    head.load_state_dict({"weight": weight, "bias": torch.cat([torch.tensor(model.intercept_).reshape(-1) for model in models])})


class Pooled(Learner):
    """A linear head on the mean of the tokens' states."""

    def __init__(self, job: Job, source: Source, outputs: int) -> None:
        encoder = AutoModel.from_pretrained(source.name)
        super().__init__(job, source, encoder, torch.nn.Linear(encoder.config.hidden_size, outputs))

    def embed(self, rows: list[Row], *columns: str) -> Any:
        texts = [[row[column] for row in rows] for column in columns]
        tokens = self.tokenizer(*texts, padding=True, truncation=True, max_length=256, return_tensors="pt")
        states = self.encode(**tokens)
        return NORM * functional.normalize(torch.einsum("btd,bt->bd", states, tokens["attention_mask"].to(states.dtype)))

    def features(self, rows: list[Row]) -> Any:
        return self.embed(rows, *self.job.inputs)

    def all_features(self, rows: list[Row]) -> Any:
        return torch.stack(self.infer(rows, self.features))

    def logits(self, rows: list[Row]) -> Logits:
        return list(self.head(self.features(rows)).split(1))


class Classifier(Pooled):
    """One of at least three labels."""

    def __init__(self, job: Job, source: Source, names: list[str]) -> None:
        super().__init__(job, source, len(names))
        self.names = names

    def targets(self, rows: list[Row]) -> Any:
        return torch.tensor([self.names.index(row[self.job.answer]) for row in rows])

    def indicators(self, rows: list[Row]) -> Any:
        return functional.one_hot(self.targets(rows), len(self.names))

    def responses(self, rows: list[Row], logits: Logits) -> list[str]:
        return [self.names[index] for index in torch.cat(logits).argmax(1).tolist()]

    def criterion(self, rows: list[Row]) -> Criterion:
        return functools.partial(functional.cross_entropy, target=self.targets(rows), reduction="sum")

    def on_words(self, rows: list[Row]) -> Predictor:
        vectorizer, column = ngram_vectorizer(), self.job.inputs[0]
        model = one_against_rest(vectorizer.fit_transform([row[column] for row in rows]), self.indicators(rows), cost=0.5)
        return lambda asked: list(model(vectorizer.transform([row[column] for row in asked])).split(1))

    def fit_head(self, contest: Contest) -> None:
        features = self.all_features(contest.train).numpy()
        held_out = self.all_features(contest.validation)
        columns = self.targets(contest.train).reshape(len(features), -1).T.numpy()

        def quality(models: list[Any]) -> float:
            load_linear(self.head, models)
            return contest.decoded(self, list(self.head(held_out).split(1)))[0]

        fits = [[LogisticRegression(C=c / NORM**2, max_iter=300).fit(features, column) for column in columns] for c in (1, 5, 30)]
        load_linear(self.head, max(fits, key=quality))

    def loss(self, rows: list[Row]) -> Any:
        return functional.cross_entropy(self.head(self.features(rows)), self.targets(rows), label_smoothing=0.1)


class SetClassifier(Classifier):
    """The likeliest label and all above a threshold, which the validation rows choose."""

    def targets(self, rows: list[Row]) -> Any:
        return torch.tensor([[float(name in row[self.job.answer]) for name in self.names] for row in rows])

    def indicators(self, rows: list[Row]) -> Any:
        return self.targets(rows)

    def responses(self, rows: list[Row], logits: Logits, threshold: float = 0.5) -> list[str]:
        joined = torch.cat(logits)
        chosen = (joined.sigmoid() > threshold) | (joined == joined.amax(1, keepdim=True))
        return [json.dumps([name for name, is_on in zip(self.names, row, strict=True) if is_on]) for row in chosen.tolist()]

    def decoders(self) -> list[Decoder]:
        return [functools.partial(self.responses, threshold=threshold) for threshold in (0.15, 0.2, 0.25, 0.3, 0.4, 0.5)]

    def criterion(self, rows: list[Row]) -> Criterion:
        return functools.partial(functional.binary_cross_entropy_with_logits, target=self.targets(rows), reduction="sum")

    def loss(self, rows: list[Row]) -> Any:
        return len(self.names) * functional.binary_cross_entropy_with_logits(self.head(self.features(rows)), self.targets(rows))


class CrossEncoder(Pooled):
    """A score from both texts in one sequence."""

    kind = "cross-encoder"

    def __init__(self, job: Job, source: Source) -> None:
        super().__init__(job, source, 1)

    def targets(self, rows: list[Row]) -> Any:
        return torch.tensor([float(row[self.job.answer]) for row in rows])

    def fit_head(self, contest: Contest) -> None:
        rows = contest.train[:1000]
        load_linear(self.head, [RidgeCV(alphas=(0.1, 10, 100, 1000)).fit(self.all_features(rows).numpy(), self.targets(rows).numpy())])

    def loss(self, rows: list[Row]) -> Any:
        return functional.mse_loss(self.head(self.features(rows))[:, 0], self.targets(rows))

    def responses(self, rows: list[Row], logits: Logits) -> list[str]:
        return [f"{float(score):.4f}" for score in logits]

    def criterion(self, rows: list[Row]) -> Criterion:
        return functools.partial(functional.mse_loss, target=self.targets(rows)[:, None], reduction="sum")

    def on_words(self, rows: list[Row]) -> Predictor:
        """A regression on the n-grams that both texts share, and on their cosine."""
        vectorizer = ngram_vectorizer().fit([row[column] for row in rows for column in self.job.inputs])

        def overlap(pairs: list[Row]) -> Any:
            first, second = (vectorizer.transform([row[column] for row in pairs]) for column in self.job.inputs)
            shared = first.multiply(second)
            return sparse.hstack([shared, shared.sum(1).reshape(-1, 1)], format="csr")

        model = Ridge().fit(overlap(rows), self.targets(rows).numpy())
        return lambda asked: list(torch.tensor(model.predict(overlap(asked)), dtype=torch.float32).reshape(-1, 1, 1))


class BiEncoder(CrossEncoder):
    """A score from the cosine of the two texts."""

    kind = "bi-encoder"
    rates = (3e-5, 1e-4)

    def __init__(self, job: Job, source: Source) -> None:
        super().__init__(job, source)
        self.head = torch.nn.Linear(1, 1)

    def features(self, rows: list[Row]) -> Any:
        return functional.cosine_similarity(*(self.embed(rows, column) for column in self.job.inputs))[:, None]
