"""Checks responses to the requests of make.py, as a reward function in TRL's form.

The kinds of constraint are among those of IFEval (arXiv:2311.07911). Their wording and their checks are our own.
"""

import json
import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

KEYWORDS = (
    "bright quiet morning journey secret golden simple together careful ancient surprise balance gentle future patient wonder".split()
)
COMMON_WORDS = "and with you your very about that this can are from have".split()
ENDINGS = ["That is all for today.", "What do you think?", "Thanks for reading.", "More on this soon.", "Shall I go on?"]
# A response with fewer different words outside its title earns nothing: it would be the easiest way to meet most constraints.
FEWEST_WORDS = 6
# A response loops if more than this share of its 4-grams repeat an earlier one.
MOST_REPEATED = 0.3


def words(text: str) -> list[str]:
    return re.findall(r"\w+(?:'\w+)?", text)


def occurrences(word: str, text: str) -> int:
    return len(re.findall(rf"\b{re.escape(word)}\b", text, re.IGNORECASE))


def sentences(text: str) -> int:
    return sum(1 for part in re.split(r"[.!?]+(?:\s|$)", text) if re.search(r"[A-Za-z]{2}", part))


def loops(text: str) -> bool:
    found = words(text.lower())
    grams = [tuple(found[start : start + 4]) for start in range(len(found) - 3)]
    return len(grams) - len(set(grams)) > MOST_REPEATED * len(grams)


def has_parts(text: str, separator: str, count: int) -> bool:
    parts = [part.strip() for part in text.split(separator)]
    return len(parts) == count and all(parts) and len(set(parts)) == count


def is_json(text: str) -> bool:
    try:
        return isinstance(json.loads(re.sub(r"^```(?:json)?|```$", "", text)), (dict, list))
    except ValueError:
        return False


@dataclass(frozen=True)
class Kind:
    """A kind of constraint. Two of one group could contradict each other, and never meet in a request."""

    group: str
    wordings: list[str]
    holds: Callable[[str, Any], bool]
    values: list[Any] | None = None


KINDS = {
    "no-comma": Kind("comma", ["Use no commas at all.", "Commas are not allowed in your reply."], lambda text, _: "," not in text),
    "lowercase": Kind(
        "case", ["Write everything in lowercase.", "Your reply must not have a single capital letter."], lambda text, _: text.islower()
    ),
    "uppercase": Kind(
        "case", ["Write everything in capital letters.", "Your reply must not have any lowercase letter."], lambda text, _: text.isupper()
    ),
    "capital-words": Kind(
        "case",
        ["Write at least {} words entirely in capitals.", "Stress {} or more words by writing them in all caps."],
        lambda text, count: sum(word.isupper() and len(word) > 1 for word in words(text)) >= count,
        [2, 3, 4, 5],
    ),
    "keywords": Kind(
        "keyword",
        ["Use the words {0[0]} and {0[1]}.", 'Both "{0[0]}" and "{0[1]}" have to occur.'],
        lambda text, pair: all(occurrences(word, text) for word in pair),
        [[first, second] for first in KEYWORDS for second in KEYWORDS if first != second],
    ),
    "frequency": Kind(
        "keyword",
        ['Use the word "{0[0]}" {0[1]} times or more.', "The word {0[0]} must occur at least {0[1]} times."],
        lambda text, value: occurrences(value[0], text) >= value[1],
        [[word, count] for word in KEYWORDS for count in (2, 3, 4)],
    ),
    "forbidden": Kind(
        "forbidden",
        ['Avoid the words "{0[0]}" and "{0[1]}".', "Neither the word '{0[0]}' nor the word '{0[1]}' may occur."],
        lambda text, pair: not any(occurrences(word, text) for word in pair),
        [[first, second] for first in COMMON_WORDS for second in COMMON_WORDS if first != second],
    ),
    "most-words": Kind(
        "length",
        ["Stay below {} words.", "Use fewer than {} words."],
        lambda text, count: len(words(text)) < count,
        [25, 30, 40, 50, 60],
    ),
    "least-words": Kind(
        "length",
        ["Write {} words or more.", "Your reply needs at least {} words."],
        lambda text, count: len(words(text)) >= count,
        [50, 70, 100],
    ),
    "most-sentences": Kind(
        "length",
        ["Use fewer than {} sentences.", "Keep your reply under {} sentences."],
        lambda text, count: sentences(text) < count,
        [3, 4, 5],
    ),
    "bullets": Kind(
        "layout",
        ["Give exactly {} bullet points, each on a line that begins with '* '.", "Format it as a Markdown list of exactly {} bullets."],
        lambda text, count: len(re.findall(r"^\s*[*-] ", text, re.MULTILINE)) == count,
        [2, 3, 4, 5],
    ),
    "paragraphs": Kind(
        "layout",
        ["Write exactly {} paragraphs, with *** between them.", "Divide it into {} parts, and separate them by the divider ***."],
        lambda text, count: has_parts(text, "***", count),
        [2, 3, 4],
    ),
    "two-versions": Kind(
        "layout",
        ["Write two different versions, with six asterisks (******) between them.", "Offer 2 alternatives, separated only by ******."],
        lambda text, _: has_parts(text, "******", 2),
    ),
    "sections": Kind(
        "layout",
        ["Make {} sections, headed Section 1, Section 2 and so on.", "It needs {} parts. Begin each with 'Section' and its number."],
        lambda text, count: len(re.findall(r"section \d", text, re.IGNORECASE)) == count,
        [2, 3],
    ),
    "json": Kind("layout", ["Reply with valid JSON and nothing else.", "The whole output must be JSON."], lambda text, _: is_json(text)),
    "title": Kind(
        "title",
        ["Add a title between double angle brackets, like <<My Title>>.", "It needs a title in the form <<title>>."],
        lambda text, _: re.search(r"<<[^\n<>]+>>", text) is not None,
    ),
    "highlights": Kind(
        "markup",
        ["Emphasize at least {} phrases with asterisks, like *this one*.", "Highlight {} or more parts in Markdown, as in *some words*."],
        lambda text, count: len(re.findall(r"\*[^\s*][^\n*]*\*", text)) >= count,
        [1, 2, 3],
    ),
    "placeholders": Kind(
        "markup",
        ["Leave at least {} blanks in square brackets, like [date].", "Put in {} or more placeholders, such as [city]."],
        lambda text, count: len(re.findall(r"\[[^\[\]\n]+\]", text)) >= count,
        [1, 2, 3, 4],
    ),
    "postscript": Kind(
        "end",
        ["Finish with a postscript that begins with P.S.", "Add a note at the end, marked with P.S."],
        lambda text, _: re.search(r"\bp\.\s?s\.\s*\S", text, re.IGNORECASE) is not None,
    ),
    "ending": Kind(
        "end",
        ['Your very last words must be "{}"', "End with this sentence, and write nothing after it: {}"],
        lambda text, ending: text.strip('"').lower().endswith(ending.lower()),
        ENDINGS,
    ),
    "quotation": Kind(
        "end",
        ["Put your whole reply inside double quotation marks.", "Begin and end your reply with a double quote."],
        lambda text, _: len(text) > 1 and text[0] == text[-1] == '"',
    ),
}


def share_met(response: str, topic: str, constraints: dict[str, Any]) -> float:
    text = response.strip()
    body = re.sub(r"<<[^\n<>]+>>", "", text.lower())
    if len(set(words(body))) < FEWEST_WORDS or topic not in text.lower() or loops(text):
        return 0
    return sum(bool(KINDS[name].holds(text, value)) for name, value in constraints.items()) / len(constraints)


def meets_constraints(response: str, row: dict[str, Any]) -> bool:
    """Whether all stated constraints hold without a loop, regardless of the topic and the number of words."""
    constraints = json.loads(row["constraints"])
    return not loops(response) and all(KINDS[name].holds(response.strip(), value) for name, value in constraints.items())


def reward(completions: list[str], topic: list[str], constraints: list[str], **_: object) -> list[float]:
    """The share of its constraints that each response meets; it is right if it meets all."""
    return [share_met(text, word, json.loads(stated)) for text, word, stated in zip(completions, topic, constraints, strict=True)]
