import random

import autodidact_ml as ad
import pytest

WORDS = {"delivery": ["parcel", "courier", "late"], "billing": ["invoice", "charged", "refund"], "account": ["password", "login", "email"]}
FILLERS = "apple river stone cloud table green music window garden paper candle bridge orange pencil winter yellow".split()


def pytest_configure(config):
    config.addinivalue_line("markers", "slow: trains a language model")


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture(scope="session")
def tickets():
    draw = random.Random(1)
    labels = list(WORDS) * 100
    return [{"Text": " ".join([draw.choice(WORDS[label]), *draw.sample(FILLERS, 4)]), "category": label} for label in labels]


@pytest.fixture(scope="session")
def quick():
    """Arguments with which a training needs no download, and ends long before its time limit."""
    return {"by": "predictor", "embeddings": "words", "time": "10m", "cores": 1, "progress": False}


@pytest.fixture(scope="session")
def model(tickets, quick):
    with ad.improve(tickets, **quick) as trained:
        yield trained
