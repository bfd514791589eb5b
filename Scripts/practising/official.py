"""Checks responses to IFEval and IFBench with the checkers of IFBench's repository, as a reward function in TRL's form.

Each row has the benchmark's own row as JSON in `example`, and the folder of data sets in `data`.
"""

import functools
import importlib
import json
import random
import sys
from pathlib import Path
from typing import Any

NLTK_FOLDERS = ["tokenizers/punkt", "tokenizers/punkt_tab", "corpora/stopwords", "taggers/averaged_perceptron_tagger_eng"]


@functools.cache
def checkers(data: Path) -> Any:
    # IFBench would try to download what NLTK lacks, and would not say if that failed.
    for path in [data / "IFBench/evaluation_lib.py", *(data / "nltk_data" / folder for folder in NLTK_FOLDERS)]:
        if not path.exists():
            raise FileNotFoundError(f"{path} is missing; docs/background/measuring-practice.md says where it comes from")
    importlib.import_module("nltk").data.path.insert(0, str(data / "nltk_data"))
    importlib.import_module("langdetect").DetectorFactory.seed = 0
    sys.path.insert(0, str(data / "IFBench"))
    return importlib.import_module("evaluation_lib")


def follows(response: str, example: str, data: str, is_strict: bool) -> bool:
    library, stated = checkers(Path(data)), json.loads(example)
    arguments = [{key: value for key, value in given.items() if value is not None} for given in stated["kwargs"]]
    asked = library.InputExample(stated["key"], stated["instruction_id_list"], stated["prompt"], arguments)
    # Some checkers replace an argument that they refuse by a random one, which must be the same for all models.
    random.seed(0)
    check = library.test_instruction_following_strict if is_strict else library.test_instruction_following_loose
    return bool(check(asked, {asked.prompt: response}).follow_all_instructions)


def follows_loosely(response: str, row: dict[str, Any]) -> bool:
    """The loose verdict, which forgives asterisks and a first or last line."""
    return follows(response, row["example"], row["data"], is_strict=False)


def reward(completions: list[str], example: list[str], data: list[str], **_: object) -> list[bool]:
    return [follows(*case, is_strict=True) for case in zip(completions, example, data, strict=True)]
