"""A reward function in TRL's form that checks the rows of make.py with Reasoning Gym."""
# mypy: disable-error-code="import-not-found"

import functools
import json
import re

import reasoning_gym

MARKED_ANSWER = re.compile(r"\\boxed\{((?:[^{}]|\{[^{}]*\})*)\}|\banswer(?: is\b[\s*]*:?|[\s*]*:)[\s*]*([^\n]+)", re.IGNORECASE)
NUMBER = re.compile(r"-?\d+(?:,\d{3})*(?:\.\d+)?")

scorer = functools.cache(reasoning_gym.get_score_answer_fn)


def final_answer(response: str) -> str:
    """The last marked answer, or else the last line, without the signs of Markdown and LaTeX around it."""
    marked = [box or line for box, line in MARKED_ANSWER.findall(response)]
    answer: str = marked[-1] if marked else response.strip().rpartition("\n")[2]
    if "\\boxed{" in answer and answer != response:
        return final_answer(answer)
    answer = re.sub(r"\\text\{([^{}]*)\}", r"\1", answer)
    return re.sub(r"^(?:[\s*$`]|\\[(\[])+|(?:[\s*$`.]|\\[)\]])+$", "", answer)


def is_right(answer: str, task: str, entry: str) -> bool:
    """Reasoning Gym's partial credit is dropped, since it pays for a list of guesses."""
    score, stated = scorer(task), json.loads(entry)
    # 't = 1,250' states the number 1250, so that a model gains nothing by merely changing its form.
    if NUMBER.fullmatch(str(stated["answer"])) and (numbers := NUMBER.findall(answer)):
        answer = numbers[-1].replace(",", "")
    try:
        return bool(score(answer, stated) >= 1)
    except ValueError:
        # Some scorers raise this for an answer that is no number.
        return False


def reward(completions: list[str], task: list[str], entry: list[str], **_: object) -> list[bool]:
    return [is_right(final_answer(text), name, stated) for text, name, stated in zip(completions, task, entry, strict=True)]
