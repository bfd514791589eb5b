"""Estimators for scikit-learn, which the extra `sklearn` installs."""
# mypy: disable-error-code="import-untyped, import-not-found, misc"

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any

import numpy
from sklearn.base import BaseEstimator, ClassifierMixin, RegressorMixin
from sklearn.utils.multiclass import check_classification_targets
from sklearn.utils.validation import check_consistent_length, check_is_fitted, column_or_1d

from . import _rows
from ._errors import AutodidactError, RowsError
from ._model import Answer
from ._training import improve

__all__ = ["TextClassifier", "TextRegressor"]

# The name under which y joins the columns of X.
TARGET = "target of the estimator"


def rows_of(features: Any) -> list[dict[str, Any]]:
    """The rows of a frame, of a list of texts, or of an array with a column for each text."""

    def row(item: Any) -> dict[str, Any]:
        if isinstance(item, Mapping):
            # The program divides a list of names at commas.
            return {str(name).replace(",", ";"): cell for name, cell in item.items()}
        cells = list(item) if _rows.is_collection(item) else [item]
        return {"text": cells[0]} if len(cells) == 1 else {f"text {place + 1}": cell for place, cell in enumerate(cells)}

    return [row(item) for item in _rows.listed(features, "X")]


@contextmanager
def estimator_names() -> Iterator[None]:
    """Lets errors speak of X and y, where `improve` speaks of its own arguments."""
    try:
        yield
    except AutodidactError as error:
        message = re.sub(r"^rows\b|(?<=`)rows(?=`)|\brows(?=\[\d)", "X", str(error)).replace(f"'{TARGET}'", "y")
        raise type(error)(message, "X" if error.argument == "rows" else error.argument, error.row) from None


class TextEstimator(BaseEstimator):
    """Trains predictors on all columns of X, and keeps the best. The parameters are those of `improve`."""

    def __init__(
        self,
        time: str | float = "2m",
        embeddings: str | None = None,
        prefer: str | None = None,
        seed: int | None = None,
        cores: int | None = None,
    ) -> None:
        self.time = time
        self.embeddings = embeddings
        self.prefer = prefer
        self.seed = seed
        self.cores = cores

    def __sklearn_tags__(self) -> Any:
        tags = super().__sklearn_tags__()
        tags.input_tags.string = True
        tags.input_tags.one_d_array = True
        # The clock decides how long each predictor trains.
        tags.non_deterministic = True
        return tags

    def __sklearn_is_fitted__(self) -> bool:
        return hasattr(self, "_model")

    def _fit(self, features: Any, targets: list[Any], kind: str) -> None:
        rows = rows_of(features)
        check_consistent_length(rows, targets)
        columns = list(dict.fromkeys(name for row in rows for name in row))
        labelled = [row | {TARGET: target} for row, target in zip(rows, targets, strict=True)]
        options = {name: getattr(self, name) for name in ("time", "embeddings", "prefer", "seed", "cores")}
        with estimator_names():
            model = improve(labelled, prompt=columns, answer=TARGET, kind=kind, by="predictor", progress=False, **options)
        if model.result is None:
            # A search over parameters must end, and not go on with a model that was trained in part.
            raise KeyboardInterrupt
        self._model = model

    def _answers(self, features: Any) -> list[Answer]:
        check_is_fitted(self)
        with estimator_names():
            given = self._model.answer(rows_of(features))
        answers = []
        for index, answer in enumerate(given):
            if answer is None:
                raise RowsError(f"X[{index}] is empty; fill it, or leave it out", "X", index)
            answers.append(answer)
        return answers


class TextClassifier(ClassifierMixin, TextEstimator):
    """A classifier of texts."""

    def fit(self, X: Any, y: Any) -> "TextClassifier":  # noqa: N803
        targets = column_or_1d(y, warn=True)
        check_classification_targets(targets)
        self.classes_, numbers = numpy.unique(targets, return_inverse=True)
        if len(self.classes_) == 1:
            raise RowsError(f"y has only one class, {self.classes_[0]}; add rows of other classes", "y")
        # Numbers in place of the classes' own names keep apart those that differ only in case or spacing.
        self._fit(X, [f"class {number}" for number in numbers], "labels")
        return self

    def predict(self, X: Any) -> Any:  # noqa: N803
        numbers = [int(answer.response.removeprefix("class ")) for answer in self._answers(X)]
        return self.classes_[numbers]

    def predict_proba(self, X: Any) -> Any:  # noqa: N803
        answers = self._answers(X)
        table = numpy.zeros((len(answers), len(self.classes_)))
        for row, answer in zip(table, answers, strict=True):
            assert answer.probabilities is not None
            for label, probability in answer.probabilities.items():
                row[int(label.removeprefix("class "))] = probability
        # The program computes in single precision, and scikit-learn expects sums of exactly 1.
        return table / table.sum(axis=1, keepdims=True)


class TextRegressor(RegressorMixin, TextEstimator):
    """A model that gives each text a score."""

    def fit(self, X: Any, y: Any) -> "TextRegressor":  # noqa: N803
        self._fit(X, column_or_1d(y, dtype=float, warn=True).tolist(), "scores")
        return self

    def predict(self, X: Any) -> Any:  # noqa: N803
        return numpy.array([float(answer.response) for answer in self._answers(X)])
