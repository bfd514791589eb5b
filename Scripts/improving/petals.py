"""A verifier for a generator of irises, which prefers petals that are large but no larger than real ones."""

import json
import sys

# In centimetres.
LONGEST = 7.0
WIDEST = 2.5
LARGE_AREA = 10.0


def main() -> None:
    for line in sys.stdin:
        request = json.loads(line)
        length, width = json.loads(request["response"] or "[0, 0]")
        area = length * width if 0 < length <= LONGEST and 0 < width <= WIDEST else 0
        print(json.dumps({"id": request["id"], "correct": area >= LARGE_AREA, "score": area / (LONGEST * WIDEST)}), flush=True)


if __name__ == "__main__":
    main()
