"""A verifier program that checks an equation or a query by the result in its row. Usage: sums, or queries DATABASE."""

import json
import math
import re
import sys
from pathlib import Path

from .scoring import computed, query_result

# A bare number is no equation; a model could otherwise learn to imitate the results.
OPERATION = re.compile(r"[\d.)]\s*[-+*/]")


def is_right(response: str, result: str, database: Path | None) -> bool:
    if database:
        return query_result(database, response) == sorted(repr(tuple(row)) for row in json.loads(result))
    return bool(OPERATION.search(response)) and math.isclose(computed(response), float(result), abs_tol=1e-3)


def main() -> None:
    database = Path(sys.argv[2]) if sys.argv[1] == "queries" else None
    for request in map(json.loads, sys.stdin):
        verdict = is_right(request["response"].strip(), request["row"]["answer"], database)
        print(json.dumps({"id": request["id"], "correct": verdict}), flush=True)


if __name__ == "__main__":
    main()
