"""Writes named-labels.parquet and named-tags.parquet beside this script, with ClassLabel features. Needs datasets."""

import pathlib

from datasets import ClassLabel, Dataset, Features, List, Value

FOLDER = pathlib.Path(__file__).parent

words = ["invoice", "parcel", "password"]
rows = [{"text": f"{words[row % 3]} number {row}", "label": row % 3, "origin": {"channel": row % 2}, "digit": row % 2} for row in range(90)]
features = Features(
    text=Value("string"),
    label=ClassLabel(names=["billing", "delivery", "=account"]),
    origin={"channel": ClassLabel(names=["mail", "chat"])},
    digit=ClassLabel(num_classes=2),
)
Dataset.from_list(rows, features).to_parquet(FOLDER / "named-labels.parquet")

# The names are sorted, so 0 does not mark the outside of entities.
tags = ["B-LOC", "B-PER", "I-PER", "O"]
people, places = ["Mira Falk", "Ida Lund", "Bo Berg"], ["Oslo", "Ulm", "Bern", "Graz"]
rows = [{"tokens": f"{people[row % 3]} went to {places[row % 4]} {row}".split(), "ner_tags": [1, 2, 3, 3, 0, 3]} for row in range(90)]
features = Features(tokens=List(Value("string")), ner_tags=List(ClassLabel(names=tags)))
Dataset.from_list(rows, features).to_parquet(FOLDER / "named-tags.parquet")
