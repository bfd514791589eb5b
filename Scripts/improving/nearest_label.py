"""A verifier for any prompt: the right response is the answer of the row whose prompt has the most similar words."""

import json
import re
import sys
from pathlib import Path

from .jobs import read_rows


def words_of(text: str) -> frozenset[str]:
    return frozenset(re.findall(r"\w+", text.lower()))


def nearest(words: frozenset[str], labels: dict[frozenset[str], str]) -> str:
    return labels[max(labels, key=lambda known: len(known & words) / len(known | words))]


def main() -> None:
    labels = {words_of(row["prompt"]): row["answer"] for path in sys.argv[1:] for row in read_rows(Path(path))}
    for line in sys.stdin:
        request = json.loads(line)
        is_correct = request["response"].strip() == nearest(words_of(request["prompt"]), labels)
        print(json.dumps({"id": request["id"], "correct": is_correct}), flush=True)


if __name__ == "__main__":
    main()
