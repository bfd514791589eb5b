"""The jobs of the systems of numbers: public tables that scikit-learn and statsmodels ship, and Gymnasium's environments."""
# mypy: disable-error-code="import-not-found,import-untyped"

import random
import shlex
import subprocess
import sys
from pathlib import Path

from sklearn import cluster, datasets
from statsmodels.datasets import elnino, randhie

from .card_jobs import CardJob
from .jobs import Row, executable, read_rows, write_rows

EXAMPLES = Path(__file__).resolve().parents[2] / "Examples/Numbers"
USERS = 30
CLICKS = 40_000


def write_environment(path: Path, arguments: str) -> None:
    program = shlex.join([sys.executable, str(EXAMPLES / "gymnasium_env.py")])
    path.write_text(f"#!/bin/sh\nexec {program} {arguments}\n", encoding="utf-8")
    path.chmod(0o755)


def write_logs(folder: Path) -> None:
    subprocess.run([sys.executable, str(EXAMPLES / "make_logs.py")], cwd=folder, check=True)


def write_digits(_tasks: Path, folder: Path) -> None:
    write_logs(folder)
    (folder / "digits.csv").rename(folder / "stream.csv")


def write_drifting_digits(_tasks: Path, folder: Path) -> None:
    pixels, digits = datasets.load_digits(return_X_y=True)
    order = random.Random(1).sample(range(len(digits)), len(digits))
    rows: list[Row] = [
        {f"pixel_{index}": int(value) for index, value in enumerate(pixels[row])} | {"label": (int(digits[row]) + place // 450) % 10}
        for place, row in enumerate(order)
    ]
    write_rows(folder / "stream.csv", rows)


def write_pendulum(_tasks: Path, folder: Path) -> None:
    write_logs(folder)
    (folder / "pendulum.jsonl").rename(folder / "transitions.jsonl")
    write_environment(folder / "env.py", "Pendulum-v1")


def write_pendulum_actions(_tasks: Path, folder: Path) -> None:
    """All logged actions, and those of the first episode, which the controller played."""
    write_logs(folder)
    steps = [{"obs": step["observation"], "action": step["action"]} for step in read_rows(folder / "pendulum.jsonl")]
    write_rows(folder / "general.jsonl", steps)
    write_rows(folder / "demos.jsonl", steps[:200])
    write_rows(folder / "goals.jsonl", [{"id": index} for index in range(1000)])
    write_environment(folder / "env.py", "Pendulum-v1 --max-steps 100 --reward-range -1700 0 --reward-threshold -400")


def write_cart(_tasks: Path, folder: Path) -> None:
    write_environment(folder / "environment.py", "CartPole-v1")


def write_diabetes(_tasks: Path, folder: Path) -> None:
    table = datasets.load_diabetes(as_frame=True, scaled=False).frame
    table.rename(columns={"target": "y"}).to_csv(folder / "table.csv", index=False)


def write_visits(_tasks: Path, folder: Path) -> None:
    table = randhie.load_pandas().data.sample(frac=1, random_state=1)
    table["health"] = table["hlthg"] + 2 * table["hlthf"] + 3 * table["hlthp"]
    table.rename(columns={"mdvis": "outcome"}).to_csv(folder / "people.csv", index=False)


def write_tumours(_tasks: Path, folder: Path) -> None:
    table = datasets.load_breast_cancer(as_frame=True).frame.sample(frac=1, random_state=1)
    table.columns = [name.replace("mean ", "").replace(" ", "_") for name in table.columns]
    table[[*table.columns[:10], "target"]].to_csv(folder / "loans.csv", index=False)


def write_temperatures(_tasks: Path, folder: Path) -> None:
    months = elnino.load_pandas().data.drop(columns="YEAR").to_numpy().ravel()
    write_rows(folder / "series.csv", [{"temperature": float(value)} for value in months])


def write_clicks(_tasks: Path, folder: Path) -> None:
    """The usual conversion of labelled rows to a bandit's log (Dudík et al. 2011)."""
    pixels, digits = datasets.load_digits(return_X_y=True)
    users = cluster.KMeans(USERS, random_state=1).fit_predict(pixels)
    draw = random.Random(1)
    shown = [(draw.randrange(len(digits)), draw.randrange(10)) for _ in range(CLICKS)]
    write_rows(folder / "clicks.csv", [{"user": int(users[row]), "item": item, "click": int(item == digits[row])} for row, item in shown])


def write_flowers(_tasks: Path, folder: Path) -> None:
    petals = [(float(length), float(width)) for *_, length, width in datasets.load_iris().data]
    points = [{"length": length, "width": width} for length, width in petals]
    write_rows(folder / "points.csv", points)
    write_rows(folder / "scored.csv", [point | {"score": round(point["length"] * point["width"], 2)} for point in points])
    executable(folder / "score.py", "petals")


DIGITS = CardJob("digits", "The rows are the UCI handwritten digits, one class after another.", write_digits)
DRIFTING_DIGITS = CardJob(
    "drifting-digits", "The rows are the UCI handwritten digits, whose labels move on by one every 450 rows.", write_drifting_digits
)
PENDULUM = CardJob(
    "pendulum",
    "The log has 100 episodes of Gymnasium's Pendulum, of which 90 are random.",
    write_pendulum,
    replacements={"fit a2pr": "fit a2pr --env ./env.py"},
)
SWING_UP = CardJob(
    "swing-up",
    "The goal is a return of −400 in 100 steps of Gymnasium's Pendulum. The general table has 100 episodes, of which 90 are random, and "
    "the small one has a good episode.",
    write_pendulum_actions,
    replacements={".csv": ".jsonl", "./env.py": "./env.py --max-turns 100"},
)
CART = CardJob("cart", "The environment is Gymnasium's CartPole.", write_cart)
DIABETES = CardJob("diabetes", "The table is the diabetes data of Efron et al. 2004.", write_diabetes)
VISITS = CardJob(
    "visits",
    "The table has the visits to doctors in the RAND Health Insurance Experiment, grouped by health and by deductible plan.",
    write_visits,
    replacements={"groups=sex,region": "groups=health,idp"},
)
TUMOURS = CardJob(
    "tumours",
    "The table is the Wisconsin diagnostic breast cancer data, in which accepting a benign tumour counts as right.",
    write_tumours,
    replacements={"--target repaid": "--target target", "similarity=income,debt": "similarity=radius,texture"},
)
TEMPERATURES = CardJob(
    "temperatures", "The series has NOAA's monthly sea surface temperatures of El Niño, 1950 to 2010.", write_temperatures
)
CLICK_LOG = CardJob(
    "clicks",
    f"The log is made from the UCI handwritten digits: a user is one of {USERS} clusters of images, and clicks if the item is the "
    "image's digit. Tastes do not drift.",
    write_clicks,
)
FLOWERS = CardJob(
    "flowers",
    "The table has the petals of Fisher's irises, and large ones score well.",
    write_flowers,
    ("pretrain denoiser --rows points.csv --output DIR",),
)
