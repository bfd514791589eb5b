"""The texts of the cards, from the outcomes of their commands."""
# mypy: disable-error-code="import-not-found"

import math
import sys
from dataclasses import dataclass, field
from typing import Literal

import numpy as np

from .card_parts import CAUSES, MAIN_FIGURES, PARTS
from .card_runs import CardRunner, Outcome
from .card_trials import CardTrial
from .draws import ACCURACY
from .jobs import Row
from .scoring import lead

Kind = Literal["trained", "trained without its own part", "solvers", "servers", "analyses", "fits"]
Standing = Literal["leads", "is within the noise of", "loses to"]
SIGNIFICANCE = 0.05


@dataclass(frozen=True)
class Lead:
    """A difference with its 95 % interval."""

    value: float
    low: float
    high: float

    @property
    def standing(self) -> Standing:
        return "leads" if self.low > 0 else "loses to" if self.high < 0 else "is within the noise of"

    def __str__(self) -> str:
        return f"{self.value:+.1f} points [{self.low:.1f}, {self.high:.1f}]".replace("-", "−")


@dataclass(frozen=True)
class CardFigure:
    """The findings of one card."""

    kind: Kind
    findings: list[str]
    # The system's standing against the best plain method; None if it has none.
    standing: Standing | None = None
    has_plain_gained: bool = False
    # The paired lead of a training in numbers, which `autodidact recipes` prints.
    comparison: Row = field(default_factory=dict)


def stressed(standing: Standing) -> str:
    return standing if standing == "is within the noise of" else f"**{standing}**"


def percent(scores: list[float]) -> str:
    return f"{100 * np.mean(scores):.1f} %"


def paired(first: list[float], second: list[float]) -> Lead:
    return Lead(*lead(ACCURACY, [[score] for score in first], [[score] for score in second]))


def in_points(estimate: Row) -> Lead:
    return Lead(100 * estimate["value"], 100 * estimate["low"], 100 * estimate["high"])


def unpaired_lead(run: Row, other: Row) -> Lead:
    """The lead in final tests that had different problems."""
    difference = 100 * float(np.mean(run["after"]) - np.mean(other["after"]))
    error = 196 * math.sqrt(sum(np.var(each["after"], ddof=1) / len(each["after"]) for each in (run, other)))
    return Lead(difference, difference - error, difference + error)


def training(outcome: Outcome) -> str:
    run = outcome.result
    work = [f"sampled {run['tokensSampled']:,} tokens"] if run["tokensSampled"] else []
    if run["tokensTrained"]:
        steps = round(run["metrics"]["train/steps"] * len(run["kept"]))
        work.append(f"trained on {run['tokensTrained']:,} tokens in {steps} steps")
    return (
        f"In {outcome.seconds} s it {' and '.join(work) or 'neither sampled nor trained'}. "
        f"The gate kept {sum(run['kept'])} of {len(run['kept'])} candidate{'' if len(run['kept']) == 1 else 's'}."
    )


def gain(run: Row) -> str:
    if not any(run["kept"]):
        start, *candidates = (f"{100 * share:.0f} %" for share in run["heldOut"])
        return f"The result is therefore the start. On held-out rows that had {start}, and the candidates {', '.join(candidates)}."
    gained = paired(run["after"], run["before"])
    return (
        f"On {len(run['after'])} problems of the final test, the result has {percent(run['after'])}, and {stressed(gained.standing)} "
        f"its start: {gained} against {percent(run['before'])}."
    )


def run_figure(trial: CardTrial, outcome: Outcome, plain: dict[str, Outcome]) -> CardFigure:
    run = outcome.result
    if trial.system not in PARTS:
        sys.exit(f"error: {trial.system} has been measured; name a metric of its own part in Scripts/improving/card_parts.py")
    part = PARTS[trial.system]
    kind: Kind = "trained" if run["metrics"].get(part.metric, 0) != 0 else "trained without its own part"
    findings = [training(outcome), part.sentence.format_map(run["metrics"]).replace("%", " %"), gain(run)]
    if not plain:
        return CardFigure(kind, findings)
    name = max(plain, key=lambda name: float(np.mean(plain[name].result["after"])))
    best = plain[name].result
    if not any(run["kept"] + best["kept"]):
        return CardFigure(kind, [*findings, f"The plain method, `{name}`, kept no candidate either."])
    # A shorter test has the first problems of the whole one.
    is_paired = run["problems"] == best["problems"] or trial.tested_rows is not None
    rival_scores = best["after"][: trial.tested_rows]
    ahead = paired(run["after"], rival_scores) if is_paired else unpaired_lead(run, best)
    gained = paired(best["after"], best["before"])
    rival = f"the {'better ' if len(plain) > 1 else ''}plain method, `{name}`"
    whole = f" on all {len(best['after'])} problems" if trial.tested_rows else ""
    pairing = "" if is_paired else f" on {len(best['after'])} problems, unpaired"
    findings.append(
        f"It {stressed(ahead.standing)} {rival}: {ahead} against {percent(rival_scores)}{pairing}. "
        f"That method changed the start by {gained}{whole}, in {plain[name].seconds} s."
    )
    figures = {"name": name, "lead": round(ahead.value, 1), "low": round(ahead.low, 1), "high": round(ahead.high, 1)}
    comparison = {"n": len(run["after"]), "seeds": 1, "plain": figures} if is_paired else {}
    return CardFigure(kind, findings, ahead.standing, gained.low > 0, comparison)


def solver_figure(result: Row) -> CardFigure:
    def points(rival: Row) -> Lead:
        return Lead(*(100 * rival["difference"][key] for key in ("estimate", "low", "high")))

    def standing(rival: Row) -> Standing:
        return points(rival).standing if rival["pValue"] < SIGNIFICANCE else "is within the noise of"

    def comparison(rival: Row, name: str) -> str:
        accuracy = 100 * rival["accuracy"]["value"]
        test = "" if standing(rival) == points(rival).standing else f" (p = {rival['pValue']:.2f})"
        return f"It {stressed(standing(rival))} {name}{test}: {points(rival)} against {accuracy:.1f} %, for {rival['tokens']:.0f} tokens."

    greedy = result["greedy"]
    vote = result["vote"]
    findings = [
        f"On {result['n']} held-out rows it had {100 * result['accuracy']['value']:.1f} %, for {result['tokens']:.0f} tokens a row.",
        comparison(greedy, "the greedy response"),
        comparison(vote, "one sample" if vote["name"] == "majority of 1" else f"the {vote['name']} samples"),
    ]
    if run := result.get("criticRun"):
        findings.insert(0, f"The run that made the critic sampled {run['tokensSampled']:,} tokens and trained on {run['tokensTrained']:,}.")
    return CardFigure("solvers", findings, standing(max(greedy, vote, key=lambda rival: rival["accuracy"]["value"])))


def fit_figure(result: Row) -> CardFigure:
    measure = result["measure"]
    sign = 1 if measure["isHigherBetter"] else -1

    def number(value: float, plus: str = "") -> str:
        return (f"{100 * value:{plus}.1f}" if measure["isShare"] else f"{value:{plus}.4g}").replace("-", "−")

    def standing(rival: Row) -> Standing:
        low, high = sorted(sign * rival["difference"][end] for end in ("low", "high"))
        return Lead(sign * rival["difference"]["value"], low, high).standing

    own, *rivals = result["contestants"]
    unit = " %" if measure["isShare"] else ""
    direction = "" if measure["isHigherBetter"] else "; lower is better"
    findings = [f"On {result['count']} {result['cases']}, its {measure['name']} is {number(own['mean']['value'])}{unit}{direction}."]
    for rival in rivals:
        difference = rival["difference"]
        findings.append(
            f"It {stressed(standing(rival))} '{rival['name']}': {number(difference['value'], '+')}{' points' if unit else ''} "
            f"[{number(difference['low'])}, {number(difference['high'])}] against {number(rival['mean']['value'])}{unit}."
        )
    return CardFigure("fits", findings, standing(max(rivals, key=lambda rival: sign * rival["mean"]["value"])))


def analysis_figure(result: Row) -> CardFigure:
    def shown(figure: Row) -> str:
        estimate = figure["estimate"]
        if figure["unit"] == "difference":
            return f"{figure['subject']}, {in_points(estimate)}"
        return f"{figure['subject']}, {estimate['value']:.2f} [{estimate['low']:.2f}, {estimate['high']:.2f}]"

    findings = [f"On {result['n']} held-out rows it concluded: {result['conclusion']}"]
    if "analysis" in result:
        section, quantity, title = MAIN_FIGURES[result["analysis"]]
        figures = [figure for figure in result["figures"] if (figure["section"], figure["quantity"]) == (section, quantity)]
        findings.append(f"{title} (n = {figures[0]['n']}): {'; '.join(shown(figure) for figure in figures)}.")
    return CardFigure("analyses", findings)


def factor_figure(result: Row) -> CardFigure:
    findings = [
        f"On {effect['n']} held-out rows, the factor `{effect['factor']}` changed the accuracy by "
        f"{in_points(effect['accuracy']['difference'])}."
        for effect in result["effects"]
    ]
    return CardFigure("analyses", findings)


def served_figure(result: Row) -> CardFigure:
    ahead = paired(result["last"], result["first"])
    finding = (
        f"Simulated users sent {len(result['last'])} messages, and after a wrong label asked again in the words of the right one. The "
        f"fourth user of a message got {percent(result['last'])} right at once, which {stressed(ahead.standing)} the model without "
        f"rewrites: {ahead} against {percent(result['first'])}."
    )
    return CardFigure("servers", [finding])


def figure_of(trial: CardTrial, runner: CardRunner) -> tuple[Outcome, CardFigure] | None:
    """The outcome of a system's present commands, and its findings; None until it and its plain methods are in the record."""
    outcome = runner.recorded(trial.job, trial.commands)
    if outcome is None:
        return None
    result = outcome.result
    plain = {name: found for name, commands in trial.plain.items() if (found := runner.recorded(trial.job, commands, outcome.processor))}
    if len(plain) < len(trial.plain):
        return None
    match trial.commands[-1].split()[0]:
        case "run":
            return outcome, run_figure(trial, outcome, plain)
        case "serve":
            return outcome, served_figure(result)
        case "check":
            if "tried" not in result:
                sys.exit(f"error: the judge of {trial.system} has passed; describe that result in Scripts/improving/card_figures.py")
            finding = f"It refused the judge, which accepted {result['accepted']} of {result['tried']} right answers."
            return outcome, CardFigure("analyses", [finding])
        case "fit":
            return outcome, fit_figure(result)
        case "eval" if "solver" in result:
            return outcome, solver_figure(result)
        case "eval" if "effects" in result:
            return outcome, factor_figure(result)
        case _:
            return outcome, analysis_figure(result)


def card_entry(trial: CardTrial, outcome: Outcome, figure: CardFigure) -> Row:
    """The entry of Atlas/use/commands.json."""
    is_timed = "--time" in trial.commands[-1]
    machine = f" Each method ran once, untuned, on one core of an {outcome.processor}." if is_timed else " It ran once, untuned."
    if trial.has_single_rival:
        machine += " The plain methods answered only once, because `grpo` with attempts refuses the time limit."
    return {
        "system": trial.system,
        "commands": [f"autodidact {command}" for command in trial.commands],
        "setup": trial.job.description + machine,
        "findings": figure.findings + ([CAUSES[trial.system]] if trial.system in CAUSES else []),
        "standing": figure.standing,
        **(figure.comparison if is_timed else {}),
    }


def summary(figures: dict[str, CardFigure]) -> str:
    """A table of the systems by their kind of result and their standing against the best plain method."""
    lines = ["| result | systems | plain method gained | lead | lose |", "|---|--:|--:|---|--:|"]
    for kind in dict.fromkeys(figure.kind for figure in figures.values()):
        own = {system: figure for system, figure in figures.items() if figure.kind == kind}
        leading = ", ".join(f"`{system}`" for system, figure in own.items() if figure.standing == "leads")
        gains = sum(figure.has_plain_gained for figure in own.values())
        losses = sum(figure.standing == "loses to" for figure in own.values())
        lines.append(f"| {kind} | {len(own)} | {gains if kind.startswith('trained') else ''} | {leading} | {losses} |")
    return "\n".join(lines)
