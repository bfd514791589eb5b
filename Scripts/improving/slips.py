"""The trial of detectors of slips in an agent's episodes."""

import json
import math
import random
import re
import time
from collections import Counter
from contextlib import closing
from dataclasses import dataclass

from .arms import ALL, GIVEN
from .draws import Draw
from .jobs import Row, read_rows, write_rows
from .queries import guarded_connection
from .scoring import Statistics
from .trial_rows import call
from .trials import split_variant

# As in ti-prego, a threshold marks at most this share of the right episodes.
FALSE_ALARMS = 0.1
WORD = re.compile(r"\w+|\S")
COPIED = "<copied>"

# The words of each step of an episode.
Steps = list[list[str]]


@dataclass(frozen=True)
class Episode:
    """A query and an answer, with the number of the step that is a slip, or 0 if both are right."""

    question: str
    values: list[str]
    query: str
    answer: str
    slip: int = 0

    @classmethod
    def recorded(cls, goal: Row) -> "Episode":
        arguments = goal["episode"][0]["tool_calls"][0]["function"]["arguments"]
        return cls(goal["question"], goal["values"], json.loads(arguments)["query"], goal["episode"][1]["content"])

    def row(self) -> Row:
        turns = [call("sql", query=self.query), self.answer]
        return {"question": self.question, "values": self.values, "episode": turns}


class SlipDraw(Draw):
    """Detectors of the first slip in an episode; one is right if it marks that step first, or no step of a right episode.

    A third of the episodes has another question's query with its result, and a third has another question's answer.
    """

    def measure_all(self, variants: list[str]) -> None:
        given = [Episode.recorded(goal) for goal in read_rows(self.arm_folder(GIVEN) / self.job.train)]
        others = [episode for goal in read_rows(self.arm_folder(ALL) / self.job.train) if (episode := Episode.recorded(goal)) not in given]
        tested = self.planted([Episode.recorded(goal) for goal in read_rows(self.arm_folder(ALL) / self.job.test)])
        right = random.Random(self.seed).sample(others, len(tested))
        for variant in variants:
            method, settings = split_variant(variant)
            began = time.monotonic()
            if method == "ti-prego":
                marks = self.model_marks(right, tested)
            elif method == "n-gram":
                n = int(settings[0].removeprefix("n="))
                marks = ngram_marks(self.words(given), self.words(right), self.words(tested), n)
            else:
                marks = [self.rule_mark(episode) for episode in tested]
            scores: Statistics = [[int(mark == episode.slip)] for mark, episode in zip(marks, tested, strict=True)]
            self.keep(variant, scores, time.monotonic() - began)

    def planted(self, right: list[Episode]) -> list[Episode]:
        """The episodes with their slips, which are the same for all seeds."""
        draw = random.Random(1)
        episodes = []
        for place, own in enumerate(right):
            other = draw.choice([episode for episode in right if set(episode.values) != set(own.values)])
            slip = place % 3
            query = other.query if slip == 1 else own.query
            episodes.append(Episode(own.question, own.values, query, other.answer if slip else own.answer, slip))
        return episodes

    def model_marks(self, right: list[Episode], tested: list[Episode]) -> list[int]:
        files = []
        for option, name, episodes in (("--task", "right.jsonl", right), ("--test", "slips.jsonl", tested)):
            write_rows(self.tasks / name, [episode.row() for episode in episodes])
            files += [option, str(self.tasks / name)]
        options = [*files, *self.setting.options(self.tasks), "--problems", str(len(tested)), "--k", "1"]
        report = self.autodidact(["study", "ti-prego", "--model", self.start(), *options])
        recorded = [episode for episode in report["episodes"] if episode["subject"] == "recorded episodes"]
        marks = {episode["goal"]: episode.get("markedStep", 0) for episode in recorded}
        return [marks[episode.question] for episode in tested]

    def rule_mark(self, episode: Episode) -> int:
        """Marks a query with a text that the question lacks, and an answer that is not the query's result."""
        if any(text not in episode.question for text in re.findall(r"""['"]([^'"]+)['"]""", episode.query)):
            return 1
        return 0 if self.result(episode) == episode.answer else 2

    def result(self, episode: Episode) -> str:
        with closing(guarded_connection(self.job.database(self.tasks))) as database:
            return ", ".join(str(cell) for row in database.execute(episode.query) for cell in row)

    def words(self, episodes: list[Episode]) -> list[Steps]:
        """The words of each step; those that it repeats from the question or from the query's result are replaced by one mark."""

        def marked(step: str, read: str) -> list[str]:
            known = set(WORD.findall(read))
            return [COPIED if word in known else word for word in WORD.findall(step)]

        return [[marked(each.query, each.question), marked(each.answer, self.result(each))] for each in episodes]


def ngram_marks(given: list[Steps], right: list[Steps], tested: list[Steps], n: int) -> list[int]:
    """The first step whose least probable word, by add-one n-grams of the given episodes, is less so than in most right episodes."""

    def ngrams(words: list[str]) -> list[tuple[str, ...]]:
        padded = [""] * (n - 1) + words
        return [tuple(padded[place : place + n]) for place in range(len(words))]

    seen = Counter(ngram for episode in given for words in episode for ngram in ngrams(words))
    contexts = Counter(ngram[:-1] for ngram in seen.elements())
    vocabulary = len({ngram[-1] for ngram in seen}) + 1

    def surprises(episode: Steps) -> list[float]:
        return [max(math.log((contexts[each[:-1]] + vocabulary) / (seen[each] + 1)) for each in ngrams(step)) for step in episode]

    peaks = sorted(max(surprises(episode)) for episode in right)
    threshold = peaks[min(len(peaks), len(peaks) + 1 - int(FALSE_ALARMS * (len(peaks) + 1))) - 1]
    return [next((step for step, nats in enumerate(surprises(episode), 1) if nats > threshold), 0) for episode in tested]
