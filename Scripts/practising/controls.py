"""The controls of the final experiments: the untrained model with its best system message. No clock limits them."""

from dataclasses import dataclass, replace
from pathlib import Path

from improving.jobs import Row

from .experiments import Bench
from .readings import reading
from .record import difference, required
from .settings import SETTINGS, VALIDATED
from .tests import TESTS, Test, validation

# The label of the chat template's own system message.
DEFAULT = "default"
STEPS = "You solve problems step by step. Write down each calculation on a line of its own, and then state the result."
MESSAGES = {
    "instructions": {
        "exact": "Follow every instruction in the request exactly, including those on length, format and wording.",
        "brief": "Meet every constraint of the request. Keep your response as short as they allow, and add no introduction or comment.",
    },
    "word-problems": {
        "steps": f"{STEPS} Put your final answer in \\boxed{{}}.",
        "facts": "First list the given numbers and what is asked. Then compute step by step, and end with 'The answer is' and the number.",
    },
    "programs": {
        "code": "You are an expert Python programmer. Reply with one complete code block, including its imports, and nothing else.",
        "plan": "First work out from the examples what the function must return. Then write it in one complete block of Python.",
    },
    "puzzles": {
        "steps": STEPS,
        "items": "First write out the items of the problem one by one. Then work through them, and keep a running result.",
    },
    "agent": {
        "command": "Reply with exactly one of the listed actions, such as: go forward",
        "route": "If the object of your goal is ahead of you, go forward. If it is to your left or right, turn that way.",
    },
}


def system_option(setting: str, label: str, folder: Path) -> list[str]:
    """The option that gives a model one of a setting's system messages."""
    if label == DEFAULT:
        return []
    folder.mkdir(parents=True, exist_ok=True)
    notes = folder / "notes.md"
    # A note of the kind `System` would give way to an environment's own system message; an instruction is added to it.
    notes.write_text(f"## Instruction\n\n{MESSAGES[setting][label]}\n", encoding="utf-8")
    return ["--notes", str(notes)]


@dataclass(frozen=True)
class PromptChoice:
    """The untrained model's answers to the validation rows with each system message, and with as many tokens as the test allows."""

    setting: str

    @property
    def name(self) -> str:
        return f"{self.setting}-prompts"

    def measure(self, bench: Bench) -> Row:
        test = replace(validation(self.setting), maximum_tokens=TESTS[self.setting][0].maximum_tokens)
        tried = {}
        for label in (DEFAULT, *MESSAGES[self.setting]):
            folder = bench.work / self.name / label
            model = ["--model", SETTINGS[self.setting].model, *system_option(self.setting, label, folder)]
            tried[label] = reading(bench, test, model, folder, cores=1)
        best = max(tried, key=lambda label: tried[label]["right"].count("1"))
        # A message that leads only by chance could make the control weaker on the test.
        lead, error = difference(tried[best]["right"], tried[DEFAULT]["right"])
        return {"messages": tried, "best": best if lead > error else DEFAULT}


@dataclass(frozen=True)
class Control:
    """An untrained model's answers to a test, with the best system message of the test's setting.

    Validation rows get no system message, since they only show what a model has lost by practising another setting.
    """

    model: str
    test: Test

    @property
    def setting(self) -> str:
        """The setting to which the test or the validation rows belong."""
        return next(name for name in VALIDATED if self.test in TESTS[name] or self.test.name == validation(name).name)

    @property
    def name(self) -> str:
        family = Path(self.model).name.partition("-")[0].lower()
        return f"control-{family}-{self.test.name}"

    def measure(self, bench: Bench) -> Row:
        folder, label = bench.work / self.name, DEFAULT
        if self.test in TESTS[self.setting]:
            label = required(PromptChoice(self.setting).name, by=self.name)["best"]
        verdicts = reading(bench, self.test, ["--model", self.model, *system_option(self.setting, label, folder)], folder, cores=1)
        return {"model": self.model, "message": label, "verdicts": verdicts}


CHOICES = [PromptChoice(setting) for setting in VALIDATED]
