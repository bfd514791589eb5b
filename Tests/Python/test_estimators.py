import pickle

import numpy
import pandas
import pytest
from autodidact_ml import RowsError
from autodidact_ml.sklearn import TextClassifier, TextRegressor
from sklearn.exceptions import NotFittedError
from sklearn.model_selection import cross_val_score

QUICK = {"embeddings": "words", "time": "10m", "cores": 1}


@pytest.fixture
def frame(tickets):
    return pandas.DataFrame(tickets)


@pytest.mark.parametrize("scoring", ["accuracy", "roc_auc_ovr"])
def test_the_classifier_works_in_cross_validation(frame, scoring):
    scores = cross_val_score(TextClassifier(**QUICK), frame["Text"], frame["category"], cv=2, scoring=scoring, error_score="raise")
    assert min(scores) > 0.95


def test_the_regressor_works_in_cross_validation(frame):
    stars = frame["category"].map({"delivery": 1.0, "billing": 2.5, "account": 5.0})
    assert min(cross_val_score(TextRegressor(**QUICK), frame[["Text"]], stars, cv=2, error_score="raise")) > 0.8


@pytest.mark.parametrize("names", [(3, 10, 2), ("a", "A", "a ")])
def test_predictions_are_the_given_classes(frame, names):
    classes = frame["category"].map(dict(zip(["delivery", "billing", "account"], names, strict=True)))
    fitted = pickle.loads(pickle.dumps(TextClassifier(**QUICK).fit(frame[["Text"]].to_numpy(), classes)))
    questions = numpy.array([["parcel"], ["invoice"], ["password"]])
    assert fitted.predict(questions).tolist() == list(names)
    assert fitted.classes_[fitted.predict_proba(questions).argmax(axis=1)].tolist() == list(names)
    with pytest.raises(RowsError, match=r"X\[1\] is empty"):
        fitted.predict(["parcel", ""])


def test_errors_name_the_arguments_of_the_estimator():
    with pytest.raises(RowsError, match="^X: 3 different rows") as few:
        TextClassifier(**QUICK).fit(["parcel", "invoice", "password"], [0, 1, 0])
    assert few.value.argument == "X"
    with pytest.raises(RowsError, match="y has only one class, 7"):
        TextClassifier(**QUICK).fit(["parcel", "invoice"], [7, 7])


def test_an_unfitted_estimator_says_so():
    with pytest.raises(NotFittedError):
        TextClassifier().predict(["parcel"])
