"""Draws the README's curve: the accuracy on the validation rows over the time of a final and of its replication."""

from dataclasses import dataclass

from improving.jobs import Row
from improving.picture import framed, legend

from .finals import Final, Replication
from .record import required

SETTING = "instructions"
HEIGHT = 300
LEFT, RIGHT, TOP, BOTTOM = 66, 730, 50, 250
MINUTES = range(0, 121, 20)
PERCENT = range(0, 101, 25)
COLOURS = ("#1f6feb", "#bc4c00")


@dataclass(frozen=True)
class Point:
    """The accuracy of the best model so far, and the number of rows on which it was measured."""

    minutes: float
    accuracy: float
    rows: int


def points(stages: list[Row]) -> list[Point]:
    """The start, and the end of each stage. A model meets several gates, and the one that read the most rows counts."""
    readings: list[list[Row]] = [[]]
    models, minutes = [0], [0.0]
    for stage in stages:
        readings[-1].append({"n": stage["n"], "accuracy": stage["before"]})
        if stage["isPromoted"]:
            readings.append([{"n": stage["n"], "accuracy": stage["after"]}])
        models.append(len(readings) - 1)
        minutes.append(minutes[-1] + stage["seconds"] / 60)
    fullest = [max(each, key=lambda reading: reading["n"]) for each in readings]
    return [Point(time, 100 * fullest[model]["accuracy"], fullest[model]["n"]) for time, model in zip(minutes, models, strict=True)]


def x(minutes: float) -> int:
    return round(LEFT + (RIGHT - LEFT) * minutes / MINUTES[-1])


def y(percent: float) -> int:
    return round(BOTTOM - (BOTTOM - TOP) * (percent - PERCENT[0]) / (PERCENT[-1] - PERCENT[0]))


def axes() -> list[str]:
    parts = [f'<text x="{(LEFT + RIGHT) // 2}" y="{BOTTOM + 42}" text-anchor="middle">minutes of practice on two cores</text>']
    parts += [f'<text x="{x(minutes)}" y="{BOTTOM + 20}" text-anchor="middle">{minutes}</text>' for minutes in MINUTES]
    for percent in PERCENT:
        parts.append(f'<line x1="{LEFT}" y1="{y(percent)}" x2="{RIGHT}" y2="{y(percent)}" stroke="#d5dae0"/>')
        parts.append(f'<text x="{LEFT - 10}" y="{y(percent) + 5}" text-anchor="end">{percent} %</text>')
    return parts


def curve() -> str:
    """A line chart in SVG."""
    runs = [required(run.name, by="the picture") for run in (Final(SETTING), Replication(SETTING))]
    lines = [points(run["stages"]) for run in runs]
    summary = "; ".join(f"run {number}: {line[0].accuracy:.1f} % to {line[-1].accuracy:.1f} %" for number, line in enumerate(lines, 1))
    parts = axes()
    for index, (line, colour) in enumerate(zip(lines, COLOURS, strict=True)):
        parts.append(legend(RIGHT - 190 + 110 * index, f"run {index + 1}", colour))
        path = " ".join(f"{x(point.minutes)},{y(point.accuracy)}" for point in line)
        parts.append(f'<polyline points="{path}" fill="none" stroke="{colour}" stroke-width="2"/>')
        for point in line:
            title = f"<title>{point.accuracy:.1f} % of {point.rows} rows</title>"
            parts.append(f'<circle cx="{x(point.minutes)}" cy="{y(point.accuracy)}" r="4" fill="{colour}">{title}</circle>')
    return framed("Accuracy on generated requests", summary, HEIGHT, parts)
