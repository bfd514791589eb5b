"""A verifier of JSON objects that gives credit by field, or with the argument `exact` only for all fields."""

import json
import sys
from typing import Any


def credit(response: str, wanted: dict[str, Any]) -> float:
    """The F1 of the response's pairs of key and value; 0 if it is no object."""
    try:
        said = json.loads(response)
    except json.JSONDecodeError:
        return 0
    if not isinstance(said, dict):
        return 0
    shared = sum(key in wanted and wanted[key] == value for key, value in said.items())
    return 1 if said == wanted else 2 * shared / (len(said) + len(wanted))


def main() -> None:
    for request in map(json.loads, sys.stdin):
        score = credit(request["response"], json.loads(request["answer"]))
        print(json.dumps({"id": request["id"], "score": int(score) if sys.argv[1:] == ["exact"] else score}), flush=True)


if __name__ == "__main__":
    main()
