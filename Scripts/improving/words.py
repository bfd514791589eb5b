"""Linear models on words, which the peer blends with its encoders."""
# mypy: disable-error-code="import-not-found,import-untyped"

import re
from collections.abc import Callable
from typing import Any

import numpy as np
import torch
from sklearn.feature_extraction.text import TfidfVectorizer
from sklearn.pipeline import make_union
from sklearn.svm import LinearSVC

# Brings the margins of a support vector machine to about the scale of logits.
MARGIN_SCALE = 3.0


def ngram_vectorizer() -> Any:
    """TF-IDF of words, pairs of words, and n-grams of characters."""
    return make_union(
        TfidfVectorizer(ngram_range=(1, 2), sublinear_tf=True),
        TfidfVectorizer(analyzer="char_wb", ngram_range=(2, 5), min_df=2, sublinear_tf=True),
    )


def token_terms(tokens: list[str]) -> list[dict[str, str]]:
    """For each token, its spelling and its neighbours."""
    words = ["^", "^", *(token.lower() for token in tokens), "$", "$"]
    return [
        {f"word {shift}": words[place + shift] for shift in range(-2, 3)}
        | {f"pair {shift}": f"{words[place + shift]} {words[place + shift + 1]}" for shift in range(-2, 2)}
        | {"first": words[2], "suffix": words[place][-3:], "shape": re.sub(r"\d", "0", re.sub("[a-z]", "x", re.sub("[A-Z]", "X", token)))}
        for place, token in enumerate(tokens, 2)
    ]


def one_against_rest(features: Any, indicators: Any, cost: float) -> Callable[[Any], Any]:
    """Fits a support vector machine to each column of indicators, and returns the function from features to logits."""
    weights = np.zeros((features.shape[1], indicators.shape[1]))
    biases = np.full(indicators.shape[1], -1.0)
    for index, column in enumerate(indicators.T.numpy()):
        if column.any():
            model = LinearSVC(C=cost, dual=True, tol=0.1, random_state=1).fit(features, column)
            weights[:, index], biases[index] = model.coef_[0], model.intercept_[0]
    return lambda asked: MARGIN_SCALE * torch.tensor(asked @ weights + biases, dtype=torch.float32)
