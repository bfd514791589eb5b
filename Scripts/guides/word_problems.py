"""A stand-in for the README's download: generated problems in the layout of MAWPS."""

import csv
import itertools
from pathlib import Path

MAWPS_ADDRESS = "https://raw.githubusercontent.com/arkilpatel/SVAMP/main/data/cv_mawps/fold0"


def write_word_problems(folder: Path) -> None:
    with (folder / "train.csv").open("w", encoding="utf-8", newline="") as file:
        rows = csv.writer(file)
        rows.writerow(["Question", "Numbers", "Equation", "Answer"])
        for first, second in itertools.product(range(20, 120, 10), range(1, 10)):
            rows.writerow(["Add number0 and number1 .", f"{first}.0 {second}.0", "+ number0 number1", f"{first + second}.0"])
