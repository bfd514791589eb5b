"""A bank's help desk, in whose menu the model files a customer's message: first under a service, and then under a complaint.

The argument `environment` speaks the protocol of `--env`, and `agent` that of `--agent`.
"""

import json
import os
import re
import sys
from dataclasses import dataclass
from typing import Any

from .serving import post

COMPLAINTS = ("pending", "declined", "fee")
# The labels of BANKING77 for each service, in the order of the complaints.
LABELS = {
    "transfer": ("pending_transfer", "declined_transfer", "transfer_fee_charged"),
    "payment": ("pending_card_payment", "declined_card_payment", "card_payment_fee_charged"),
    "cash": ("pending_cash_withdrawal", "declined_cash_withdrawal", "cash_withdrawal_charge"),
    "deposit": ("pending_top_up", "top_up_failed", "top_up_by_card_charge"),
}
MOST_STEPS = 4
Reply = dict[str, Any]


@dataclass
class Visit:
    """One episode; the row has the `prompt`, and the right `service` and `complaint`."""

    row: dict[str, str]
    service: str | None = None
    steps: int = 0

    @property
    def options(self) -> list[str]:
        return [*COMPLAINTS, "back"] if self.service else list(LABELS)

    @property
    def page(self) -> str:
        return f"{self.service or 'menu'}: {' '.join(self.options)}"

    def start(self) -> Reply:
        return {"observation": f"{self.row['prompt']}\n{self.page}"}

    def step(self, action: str) -> Reply:
        """Takes the last option that the action names; without one the page stays."""
        self.steps += 1
        choice = next((word for word in reversed(re.findall(r"\w+", action.lower())) if word in self.options), None)
        if choice in COMPLAINTS:
            is_right = (self.service, choice) == (self.row["service"], self.row["complaint"])
            return {"correct": is_right, "feedback": "The customer got help." if is_right else "The customer reached the wrong team."}
        if choice:
            self.service = None if choice == "back" else choice
        return {"observation": self.page} if self.steps < MOST_STEPS else {"correct": False, "feedback": "The customer gave up."}


def serve_environment() -> None:
    visit = Visit({})
    for line in sys.stdin:
        request = json.loads(line)
        reply: Reply = {"repeatable": True}
        if request["type"] == "reset":
            visit = Visit(request["row"])
            reply = visit.start()
        elif request["type"] == "step":
            reply = visit.step(request["action"])
        print(json.dumps(reply), flush=True)


def chat(messages: list[Reply]) -> str:
    address = os.environ["OPENAI_BASE_URL"].split("/")[2]
    reply = post(address, "chat/completions", {"model": "clerk", "messages": messages}, os.environ["OPENAI_API_KEY"])
    return reply["choices"][0]["message"]["content"] or ""


def play_agent() -> None:
    """Plays one episode, and blames a failure on the call that chose the wrong service, or else on the last one."""
    visit = Visit(json.loads(sys.stdin.readline()))
    reply = visit.start()
    messages: list[Reply] = []
    service_call = 1
    while "observation" in reply:
        if visit.service is None:
            service_call = visit.steps + 1
        messages.append({"role": "user", "content": reply["observation"]})
        messages.append({"role": "assistant", "content": chat(messages)})
        reply = visit.step(messages[-1]["content"])
    if not reply["correct"]:
        reply["feedback"] = f"call {visit.steps if visit.service == visit.row['service'] else service_call}: {reply['feedback']}"
    print(json.dumps(reply))


if __name__ == "__main__":
    {"environment": serve_environment, "agent": play_agent}[sys.argv[1]]()
