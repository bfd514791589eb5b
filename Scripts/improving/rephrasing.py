"""Simulated users of a served model, who call a wrong label wrong and then ask again in the words of the right one."""

from .jobs import Row
from .serving import post

MESSAGES = 30
# A rewrite needs the evidence of three users.
USERS = 3


def is_answered(address: str, user: str, message: str, label: str) -> bool:
    request = {"model": "DIR", "messages": [{"role": "user", "content": message}], "temperature": 0, "max_tokens": 16, "user": user}
    answer = post(address, "chat/completions", request)
    is_right: bool = answer["choices"][0]["message"]["content"].strip() == label
    post(address, "feedback", {"id": answer["id"], "verdict": "right" if is_right else "wrong", "user": user})
    return is_right


def first_answers(address: str, rows: list[Row], visit: int) -> list[int]:
    """Whether a new user got the right label for each row at once."""
    scores = []
    for index, row in enumerate(rows):
        user = f"user-{visit}-{index}"
        scores.append(int(is_answered(address, user, row["prompt"], row["answer"])))
        if not scores[-1]:
            is_answered(address, user, row["answer"].replace("_", " "), row["answer"])
    return scores


def scores_of_users(address: str, rows: list[Row]) -> Row:
    """The scores of the first user of each message, and of one who comes after enough others for a rewrite."""
    visits = [first_answers(address, rows[:MESSAGES], visit) for visit in range(USERS + 1)]
    return {"first": visits[0], "last": visits[-1]}
