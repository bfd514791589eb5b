"""The queue of experiments. Counts limit them and no clock does, so other work may run beside them."""

import json
import os
import shutil
import sqlite3
import subprocess
import sys
import time
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Protocol

from improving.jobs import Row, read_rows, write_rows

from .settings import SETTINGS, VALIDATED, result_of

SCREENED_ROWS = 48
# The cores of the finals, and of the comparisons with other programs.
CORES = 2
# The training of a stage of `improve`, without a clock or a gate.
STAGE = """adapter.rank=16 adapter.alpha=32 precision=fastest training.sharesPrefixes=true generations=1 gate.enabled=false
retention.tasks= evaluation.problems=1 evaluation.sealedProblems=0 evaluation.samplesPerProblem=1 evaluation.temperature=0""".split()


@dataclass(frozen=True)
class Bench:
    """The program, the folder of data sets, and the folder for rows and runs."""

    program: Path
    data: Path
    work: Path

    def run(self, *arguments: str | Path, cores: int) -> Row:
        """Runs a command of the program, and returns its result."""
        # A reward function or an environment runs with the first python3 on the path, which must be the one that has their packages.
        variables = os.environ | {"PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"}
        command = [self.program, *arguments, "--cores", str(cores), "--json"]
        result: Row = json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, env=variables).stdout)
        return result

    def call(self, setting: str, *arguments: str | Path, cores: int = 1) -> Row:
        """Runs a command with the setting's check and its limit of tokens."""
        return self.run(*arguments, *SETTINGS[setting].check, "--maximum-tokens", str(SETTINGS[setting].maximum_tokens), cores=cores)

    def files(self, name: str, setting: str) -> tuple[Path, Path, Path]:
        """An emptied folder for an experiment, and the training and validation files in it."""
        folder = self.work / name
        if folder.exists():
            shutil.rmtree(folder)
        return folder, *SETTINGS[setting].write(self.data, folder)


class Experiment(Protocol):
    """A measurement that has one entry in the record."""

    @property
    def name(self) -> str: ...

    @property
    def setting(self) -> str: ...

    def measure(self, bench: Bench) -> Row: ...


def processor_seconds() -> float:
    """The processor time of all child processes that have ended."""
    times = os.times()
    return times.children_user + times.children_system


def screened(bench: Bench, setting: str, validation: Path, *options: str) -> Row:
    """The result of `eval` for the untrained model on some validation rows."""
    model = ["--model", SETTINGS[setting].model, "--precision", "fastest"]
    return bench.call(setting, "eval", "--test", validation, "--problems", str(SCREENED_ROWS), *model, *options)


@dataclass(frozen=True)
class Screen:
    """The untrained model's greedy accuracy, pass@1 and pass@8 on some validation rows."""

    setting: str

    @property
    def name(self) -> str:
        return f"{self.setting}-screen"

    def measure(self, bench: Bench) -> Row:
        _, _, validation = bench.files(self.name, self.setting)
        result = screened(bench, self.setting, validation, "--k", "8")
        return {key: result[key] for key in ("n", "greedy", "meanAtK", "passAtK")}


@dataclass(frozen=True)
class VoteScreen:
    """A vote of eight responses of the untrained model, beside one sample and the greedy response."""

    setting: str

    @property
    def name(self) -> str:
        return f"{self.setting}-votes"

    def measure(self, bench: Bench) -> Row:
        _, _, validation = bench.files(self.name, self.setting)
        # Under a reward function only equal texts would vote together, so puzzles are checked like word problems.
        write_rows(validation, [{"prompt": row["prompt"], "answer": result_of(row)} for row in read_rows(validation)])
        result = screened(bench, "word-problems", validation, "--solver", "vote")
        lead = result["greedy"]["difference"]
        figures = {"n": result["n"], "voted": result["accuracy"]} | {key: result[key]["accuracy"] for key in ("sample", "greedy")}
        return figures | {"lead": {"value": lead["estimate"], "low": lead["low"], "high": lead["high"]}}


@dataclass(frozen=True)
class RepairScreen:
    """A second attempt of the untrained model after feedback, beside new samples with as many tokens."""

    setting: str
    feedback: str

    @property
    def name(self) -> str:
        return f"{self.setting}-repairs"

    def measure(self, bench: Bench) -> Row:
        _, _, validation = bench.files(self.name, self.setting)
        result = screened(bench, self.setting, validation, "--attempts", "2", "--feedback", self.feedback, "--k", "2")
        course = result["attempts"]["sampled"]
        first, second = course["turns"]
        figures = {"n": result["n"], "feedback": self.feedback, "first": first["accuracy"], "second": second["accuracy"]}
        figures |= {"newSamples": course["newSamples"]["accuracy"], "lead": course["newSamples"]["difference"]}
        return figures | {key: second[key] for key in ("made", "fixed", "broken")}


def trained(bench: Bench, setting: str, train: Path, recipe: str, changes: str, seed: int, cores: int = 1) -> Row:
    """The result of one generation, in the store beside the file. A change without a group is a setting of the recipe."""
    settings = [*STAGE, *(change if change.startswith("training.") else f"recipe.{change}" for change in changes.split())]
    options = ["--task", str(train), "--model", SETTINGS[setting].model, "--seed", str(seed), "--store", str(train.parent / "store")]
    return bench.call(setting, "run", recipe, *options, "--set", *settings, cores=cores)


def yield_of_practice(store: Path) -> Row:
    """The responses that the only generation in a store has sampled, and the mean number of pairs that a batch gave."""
    with closing(sqlite3.connect(store / "runs.sqlite")) as database:
        ((responses, record),) = database.execute("SELECT episodes, record FROM generation")
    return {"responses": responses, "pairsPerBatch": round(json.loads(record)["metrics"]["selection/kept"], 2)}


def timed_grpo(bench: Bench, setting: str, train: Path, changes: str, seed: int, cores: int) -> Row:
    """The result of GRPO, with its elapsed time and its processor time."""
    began, processor_began = time.monotonic(), processor_seconds()
    run = trained(bench, setting, train, "grpo", f"{changes} learningRate=3e-5", seed, cores)
    return run | {"elapsedSeconds": round(time.monotonic() - began, 1), "processorSeconds": round(processor_seconds() - processor_began, 1)}


def timed_runs(bench: Bench, name: str, setting: str, changes: str, cores: int = 1) -> list[Row]:
    """The timed results of GRPO with three seeds."""
    _, train, _ = bench.files(name, setting)
    return [timed_grpo(bench, setting, train, changes, seed, cores) for seed in (1, 2, 3)]


@dataclass(frozen=True)
class Timing:
    """The seconds of GRPO for 128 responses to puzzles, with several seeds. Only another timing may run beside it."""

    label: str
    changes: str
    setting: str = "puzzles"

    @property
    def name(self) -> str:
        return f"{self.setting}-timing-{self.label}"

    def measure(self, bench: Bench) -> Row:
        runs = timed_runs(bench, self.name, self.setting, self.changes)
        figures: Row = {key: [run[key] for run in runs] for key in ("tokensSampled", "tokensTrained")}
        figures |= {f"{phase}Seconds": [round(run["seconds"][phase], 1) for run in runs] for phase in ("sample", "train")}
        return figures | {"changes": self.changes}


@dataclass(frozen=True)
class Race:
    """The time of the first four steps of a trial of GRPO on puzzles, with several seeds.

    Start all races for one core at once on the same core, so that a machine whose speed varies slows them alike. A race for more cores
    needs them idle.
    """

    label: str
    changes: str = ""
    cores: int = 1
    setting: str = "puzzles"

    @property
    def name(self) -> str:
        return f"{self.setting}-race-{self.label}" + (f"-{self.cores}cores" if self.cores > 1 else "")

    def measure(self, bench: Bench) -> Row:
        runs = timed_runs(bench, self.name, self.setting, f"steps=4 problemsPerStep=4 {self.changes}", self.cores)
        figures: Row = {key: [run[key] for run in runs] for key in ("tokensSampled", "tokensTrained", "processorSeconds")}
        if self.cores > 1:
            figures |= {"cores": self.cores, "elapsedSeconds": [run["elapsedSeconds"] for run in runs]}
        return figures | {"changes": self.changes}


@dataclass(frozen=True)
class Trial:
    """One generation of a recipe, then the greedy answers to all validation rows. Without a recipe, those of the untrained model."""

    setting: str
    label: str
    recipe: str | None = None
    changes: str = ""
    seed: int = 1
    # The number of rows to keep in the training file; None for all.
    problems: int | None = None

    @property
    def name(self) -> str:
        return f"{self.setting}-{self.label}"

    def measure(self, bench: Bench) -> Row:
        folder, train, validation = bench.files(self.name, self.setting)
        store = ["--store", str(folder / "store")]
        base = SETTINGS[self.setting].model
        figures: Row = {}
        if self.problems:
            write_rows(train, read_rows(train)[: self.problems])
        if self.recipe:
            run = trained(bench, self.setting, train, self.recipe, self.changes, self.seed)
            figures = {"recipe": self.recipe, "changes": self.changes, "seed": self.seed}
            figures |= {key: run[key] for key in ("tokensSampled", "tokensTrained")}
        if self.recipe == "practice":
            figures |= yield_of_practice(folder / "store")
        responses = folder / "responses.jsonl"
        model = ["--model", "last", *store] if self.recipe else ["--model", base, "--precision", "fastest"]
        result = bench.call(self.setting, "eval", "--test", validation, "--responses", responses, *model)
        answered = sorted(read_rows(responses), key=lambda row: row["prompt"])
        if has_content := SETTINGS[self.setting].has_content:
            rows = {row["prompt"]: row for row in read_rows(validation)}
            figures["content"] = "".join(str(int(has_content(row["completion"], rows[row["prompt"]]))) for row in answered)
        return figures | {
            "cutOff": result.get("cutOff", 0),
            "characters": round(sum(len(row["completion"]) for row in answered) / len(answered)),
            "right": "".join(str(int(row["label"])) for row in answered),
        }


# The recipe of each method, and the settings with which one of its steps samples 32 responses.
METHODS = {
    "pairs": ("practice", "problemsPerStep=8"),
    "best": ("practice", "problemsPerStep=8 negativeWeight=0"),
    "rft": ("online-rft", "problemsPerStep=4"),
    "grpo": ("grpo", "problemsPerStep=4"),
}
RESPONSES_PER_STEP = 32
# The shortcuts of GRPO, which the timings add one by one. With the first, a step samples 128 responses.
SHORTCUTS = {
    "batches": "problemsPerStep=16 miniBatches=4",
    "vocabulary": "training.vocabularyTolerance=0.01",
    "8bit": "training.quantized=true",
}


def timings() -> list[Timing]:
    added = (Timing(label, " ".join(["steps=1", *list(SHORTCUTS.values())[: place + 1]])) for place, label in enumerate(SHORTCUTS))
    plain, (batches, vocabulary, quantized) = Timing("plain", "steps=4 problemsPerStep=4"), added
    screen = Timing("screen", f"{vocabulary.changes} training.screensVocabulary=true")
    cache = Timing("cache", f"{quantized.changes} training.quantizedCache=true")
    # The machine's speed varies by more than these two settings save, so each has a reference of its own, which runs at the same time.
    pairs = [screen, replace(vocabulary, label="screen-reference"), cache, replace(quantized, label="cache-reference")]
    return [plain, batches, vocabulary, quantized, *pairs]


def fast_trial(setting: str, label: str, changes: str, responses: int = 3200) -> Trial:
    """A trial of GRPO with all shortcuts."""
    return Trial(setting, f"fast-{label}-{responses}", "grpo", " ".join([f"steps={responses // 128}", *SHORTCUTS.values(), changes]))


def reseeded(first: Trial, seed: int = 2) -> Trial:
    return replace(first, label=f"{first.label}-seed{seed}", seed=seed)


def with_seeds(first: Trial, seeds: int = 2) -> list[Trial]:
    return [first, *(reseeded(first, seed) for seed in range(2, seeds + 1))]


ENGINE = f"{SHORTCUTS['vocabulary']} {SHORTCUTS['8bit']}"
ENGINE_PUZZLES = Trial("puzzles", "engine", "grpo", f"steps=20 problemsPerStep=4 {ENGINE} learningRate=3e-5")
# The settings that `ENGINE` lacks. They share their trials, since seeds differ by more than one trial of each could show.
OTHERS = f"{SHORTCUTS['vocabulary']} training.screensVocabulary=true training.quantizedCache=true training.endsLoops=true"
BOTH_IN_8_BITS = replace(ENGINE_PUZZLES, label="both", changes=f"{ENGINE_PUZZLES.changes} training.quantizedCache=true")
FAST_PUZZLES = fast_trial("puzzles", "3e-5", "learningRate=3e-5", responses=640)
MUON = "training.optimizer=muon training.frozenShare=0.4 learningRate=1e-4"


def others_trial(label: str, steps: int) -> Trial:
    return Trial("puzzles", label, "grpo", f"steps={steps} problemsPerStep=4 {OTHERS} learningRate=3e-5")


def trial(setting: str, method: str, rate: float, responses: int = 640) -> Trial:
    recipe, changes = METHODS[method]
    written = f"{rate:.0e}".replace("e-0", "e-")
    label = f"{method}-{written}" + ("" if responses == 640 else f"-{responses}")
    return Trial(setting, label, recipe, f"steps={responses // RESPONSES_PER_STEP} {changes} learningRate={written}")


# `practice` skips a problem only when it meets it again, so these trials have few problems.
SKIPPING = replace(trial("puzzles", "pairs", 3e-5), label="few-problems", problems=40)
NO_SKIPPING = replace(SKIPPING, label="few-problems-no-skips", changes=f"{SKIPPING.changes} skips=false")

# These run only by name, since those with `earlier` in theirs need the program of commit b54e6733, which has no shortcuts.
COMPARISONS: list[Race | Trial] = [
    *(Race("earlier", cores=cores) for cores in (1, CORES)),
    *(Race("screen-cache-loops", OTHERS, cores) for cores in (1, CORES)),
    reseeded(replace(trial("puzzles", "grpo", 3e-5), label="earlier")),
]

QUEUE: list[Screen | VoteScreen | RepairScreen | Timing | Trial] = [
    *(Screen(setting) for setting in VALIDATED),
    *(Trial(setting, "base") for setting in VALIDATED),
    *(VoteScreen(setting) for setting in ("word-problems", "puzzles")),
    RepairScreen("programs", "tests"),
    *(RepairScreen(setting, "verdict") for setting in ("instructions", "word-problems", "puzzles")),
    *timings(),
    *(trial("instructions", method, 3e-5, responses=3200) for method in METHODS),
    *(fast_trial(setting, "3e-5", "learningRate=3e-5") for setting in ("instructions", "puzzles", "programs", "word-problems")),
    *with_seeds(FAST_PUZZLES),
    *with_seeds(ENGINE_PUZZLES, seeds=4),
    *with_seeds(BOTH_IN_8_BITS, seeds=3),
    *with_seeds(others_trial("screen-cache-loops", steps=20), seeds=3),
    *with_seeds(others_trial("screen-cache-loops-320", steps=10), seeds=3),
    *with_seeds(trial("puzzles", "grpo", 3e-5), seeds=4)[1:],
    *with_seeds(SKIPPING),
    *with_seeds(NO_SKIPPING),
    fast_trial("puzzles", "3e-5", "learningRate=3e-5", responses=1280),
    *(fast_trial(setting, "muon", MUON) for setting in ("instructions", "puzzles")),
    *(trial(setting, method, 3e-5) for setting in ("programs", "puzzles", "word-problems") for method in METHODS),
    reseeded(trial("word-problems", "pairs", 3e-5)),
    *(trial("agent", method, 1e-4) for method in METHODS),
    *(trial("instructions", method, rate, responses=3200) for method in METHODS for rate in (1e-5, 1e-4)),
]
