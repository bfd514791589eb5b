"""A check that a response is one of the labels, and a program that repairs it with the most similar one. Neither knows the answer."""

import difflib
import json
import sys


def main() -> None:
    role, *labels = sys.argv[1:]
    for line in sys.stdin:
        request = json.loads(line)
        response = request["response"].strip()
        reply: dict[str, object]
        if role == "repairs":
            reply = {"repairs": difflib.get_close_matches(response, labels, n=1, cutoff=0)}
        elif response in labels:
            reply = {"correct": True}
        else:
            reply = {"correct": False, "feedback": "That is not one of the labels."}
        print(json.dumps({"id": request["id"]} | reply), flush=True)


if __name__ == "__main__":
    main()
