"""chrF as sacrebleu computes it, and ROUGE-L as rouge-score does.

usage: measures.py fixture

`fixture` writes the values that `JobMeasureTests` compares. rouge-score drops letters beyond ASCII, so rows with any have only chrF.
"""

import argparse
import json
from importlib.metadata import version
from itertools import zip_longest
from pathlib import Path

from rouge_score.rouge_scorer import RougeScorer
from sacrebleu.metrics import CHRF

FIXTURE = Path(__file__).parent.parent / "ParityTests/Fixtures/measures/texts.json"

ROWS = [
    ("The ferry leaves at noon.", ["The ferry leaves at noon."]),
    ("At noon the ferry leaves the harbour.", ["The ferry leaves at noon.", "A boat departs from the harbour at twelve."]),
    ("it's a well-kept, 3.5-star inn_keeper", ["It is a well kept inn (3.5 stars).", "No.", "The innkeeper's house"]),
    ("no no no no no no", ["no, no and no"]),
    ("", ["Nothing was said."]),
    ("Okay, that will do", ["Ok"]),
    ("Hi", ["Hi there, neighbour"]),
    ("xyz", ["abc", "a longer one"]),
    ("two\tlines\nof  text", ["two lines of\ntext!"]),
    ("?!", ["?!?"]),
    ("Die Fähre fährt um zwölf.", ["Um zwölf Uhr fährt die Fa\u0308hre\u00a0ab."]),
    ("渡轮中午出发。", ["渡轮在中午离开港口。", "船十二点出发。"]),
    ("नाव दोपहर को चलती है", ["नाव दोपहर में निकलती है"]),
    ("Паром уходит в полдень 🚢🌊", ["В полдень паром уйдёт 🚢"]),
]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("action", choices=["fixture"])
    parser.parse_args()
    chrf = CHRF()
    rouge = RougeScorer(["rougeL"])
    rows = []
    for response, references in ROWS:
        row = {"response": response, "references": references, "chrF": chrf.sentence_score(response, references).score / 100}
        if all(text.isascii() for text in [response, *references]):
            row["rougeL"] = rouge.score_multi(references, response)["rougeL"].fmeasure
        rows.append(row)
    streams = list(zip_longest(*(references for _, references in ROWS)))
    corpus = chrf.corpus_score([response for response, _ in ROWS], streams).score / 100
    versions = {name: version(name) for name in ["sacrebleu", "rouge-score"]}
    FIXTURE.write_text(json.dumps({"versions": versions, "chrF": corpus, "rows": rows}, indent=1) + "\n")


if __name__ == "__main__":
    main()
