"""The greedy answers of a model to all rows of a test, and the verdicts that the record keeps of them."""

import hashlib
import json
from collections.abc import Callable
from pathlib import Path

from improving.jobs import Row, read_rows, write_rows

from .experiments import Bench
from .tests import Test


def once(saved: Path, work: Callable[[], Row]) -> Row:
    """The result of some work, which is done only if the file `saved` does not have it yet."""
    if not saved.exists():
        saved.parent.mkdir(parents=True, exist_ok=True)
        saved.write_text(json.dumps(work()), encoding="utf-8")
    result: Row = json.loads(saved.read_text(encoding="utf-8"))
    return result


def answers(bench: Bench, test: Test, rows: list[Row], model: list[str], folder: Path, cores: int, precision: str) -> Row:
    """A model's greedy responses to a test with their verdicts, by prompt, and the number of those that were cut off."""

    def evaluate() -> Row:
        asked, responses = folder / f"{test.name}.jsonl", folder / f"{test.name}.responses.jsonl"
        write_rows(asked, rows)
        responses.unlink(missing_ok=True)
        limits = ["--problems", str(len(rows)), "--maximum-tokens", str(test.maximum_tokens), "--precision", precision]
        result = bench.run("eval", "--test", asked, "--responses", responses, *model, *test.check, *limits, cores=cores)
        return {"cutOff": result.get("cutOff", 0), "responses": {row["prompt"].strip(): row for row in read_rows(responses)}}

    return once(folder / f"{test.name}.json", evaluate)


def reading(bench: Bench, test: Test, model: list[str], folder: Path, cores: int, precision: str = "fastest") -> Row:
    """The verdicts on a model's answers in the order of the prompts, with a digest of the prompts. The responses stay in the folder."""
    rows = test.make(bench.data)
    answered = answers(bench, test, rows, model, folder, cores, precision)
    prompts = sorted(answered["responses"])
    responses = [answered["responses"][prompt] for prompt in prompts]
    figures = {
        "prompts": hashlib.sha256(json.dumps(prompts).encode()).hexdigest()[:16],
        "right": "".join(str(int(response["label"] is True)) for response in responses),
        "cutOff": answered["cutOff"],
        "unscorable": sum(response["label"] is None for response in responses),
        "characters": round(sum(len(response["completion"]) for response in responses) / len(responses)),
    }
    if has_content := test.has_content:
        asked = {row["prompt"].strip(): row for row in rows}
        # A response on which the check has failed would make the check of content fail too.
        content = (
            each["label"] is not None and (each["label"] or has_content(each["completion"], asked[each["prompt"].strip()]))
            for each in responses
        )
        figures["content"] = "".join(str(int(verdict)) for verdict in content)
    return figures


def base_reading(bench: Bench, test: Test, model: str, cores: int) -> Row:
    """The verdicts on an untrained model's answers, which the experiments on one machine share."""
    return reading(bench, test, ["--model", model], bench.work / "bases" / Path(model).name, cores)
