#!/usr/bin/env python3
"""A guessing game as an environment: each line of input is a request, and each line of output its reply."""

import json
import random
import re
import sys

secret = left = 0
for line in sys.stdin:
    request = json.loads(line)
    reply: dict[str, object] = {"repeatable": True}  # for "describe"
    if request["type"] == "reset":
        low, high = request["row"]["low"], request["row"]["high"]
        secret, left = random.Random(request["seed"]).randint(low, high), 4
        reply = {"observation": f"Guess my number from {low} to {high}.\n"}
    elif request["type"] == "step":
        guess, left = re.search(r"\d{1,9}", request["action"]), left - 1
        if guess and int(guess[0]) == secret or left == 0:
            reply = {"correct": guess is not None and int(guess[0]) == secret}
        else:
            reply = {"observation": "Say a number.\n" if not guess else "Higher.\n" if int(guess[0]) < secret else "Lower.\n"}
    print(json.dumps(reply), flush=True)
