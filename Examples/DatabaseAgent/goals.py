#!/usr/bin/env python3
"""Turns questions with their SQL into goals for agent.py: each gets the values of its answer, and a few a recorded episode."""

import argparse
import json
import random
import sqlite3
from pathlib import Path
from typing import Any

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("questions", type=Path, help="JSON lines with the fields question and query")
parser.add_argument("database")
parser.add_argument("--episodes", type=int, default=0, help="goals that get a recorded episode, drawn at random")
options = parser.parse_args()

database = sqlite3.connect(f"file:{options.database}?mode=ro", uri=True)
rows = [json.loads(line) for line in options.questions.read_text(encoding="utf-8").splitlines() if line.strip()]
answered = [(row, [str(value) for found in database.execute(row["query"]) for value in found]) for row in rows]
# The agent answers in words, which does not suit an empty result or a long list.
answered = [(row, values) for row, values in answered if 1 <= len(values) <= 10]
recorded = set(random.Random(1).sample(range(len(answered)), options.episodes))
for place, (row, values) in enumerate(answered):
    goal: dict[str, Any] = {"question": row["question"], "values": values}
    if place in recorded:
        call = {"type": "function", "function": {"name": "sql", "arguments": json.dumps({"query": row["query"]})}}
        goal["episode"] = [{"role": "assistant", "tool_calls": [call]}, {"role": "assistant", "content": ", ".join(values)}]
    print(json.dumps(goal))
