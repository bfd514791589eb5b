"""Simulated users of a server that learns: what they need, what they say of its answers, and how it does."""

import argparse
import asyncio
import datetime
import json
import math
import os
import random
import subprocess
import sys
import tempfile
import time

from served import Connection, check, serving

# The share of answers that people say something of, and the kinds of people: nearly 30 % of what is said is false.
FEEDBACK = 0.3
KINDS = ["honest"] * 14 + ["mistaken"] * 3 + ["hostile"] * 3
# How many ask at once, and after how many requests the script waits for a run that learns: machines differ in speed, results should not.
TOGETHER, STRETCH = 8, 250
LESSONS = ["--learn-after", "100", "--learn-set", "retention.problems=50"]
# What is done in each arm, and with which options its server learns; None where it does not.
ARMS = {
    "frozen": ("nothing", None),
    "history": ("the application puts the last four corrections before each question", None),
    "memory": ("right answers are given again", ["--learn", "--learn-after", "1000000"]),
    "weights": ("the model trains on feedback, and the gate decides", ["--learn", "--no-memory", *LESSONS]),
    "both": ("right answers are given again, and the model trains", ["--learn", *LESSONS]),
    "ungated": ("as both, but new weights always take over", ["--learn", *LESSONS, "--learn-set", "gate.enabled=false"]),
    "unguarded": (
        "as ungated, and earlier skills are not practised",
        ["--learn", *LESSONS, "--learn-set", "gate.enabled=false", "recipe.protectedProblems=1"],
    ),
}
# How the real model learns: an adapter, in steps that suit one.
REAL_SETTINGS = [
    "adapter.rank=16", "recipe.learningRate=1e-3", "recipe.problems=40", "evaluation.problems=60", "evaluation.samplesPerProblem=4",
    "evaluation.sealedProblems=20",
]
# As many as the memory shows at most.
REMINDERS = 4
# What the built-in model can do from the start, and on how many held-out problems and samples of each it is tested.
TASKS, PROBLEMS, SAMPLES = ["arithmetic", "choice", "countdown", "keydoor", "translation"], 300, 2


def steps(expression):
    """The steps of a chain such as 17+25*3, from left to right."""
    first, *links = expression.replace("+", " + ").replace("*", " * ").replace("-", " - ").split()
    value, lines = int(first), []
    for sign, number in zip(links[::2], links[1::2]):
        result = {"+": value + int(number), "-": value - int(number), "*": value * int(number)}[sign]
        lines.append(f"{value}{sign}{number}={result}")
        value = result
    return lines, value


def question(draw):
    while True:
        first, second, factor = draw.randint(2, 30), draw.randint(2, 30), draw.randint(2, 9)
        expression = draw.choice([f"{first}+{second}*{factor}", f"{first}*{factor}+{second}", f"{first}+{second}+{factor}"])
        if steps(expression)[1] < 1000:
            return expression


def needed(expression, phase):
    """What people want to read: the result on a line of its own, later all on one line."""
    lines, value = steps(expression)
    return "\n".join([*lines, str(value)]) if phase == 0 else "; ".join(lines)


class Chains:
    """Chains of numbers for the built-in model, whose users change their mind half-way."""

    # The share of answers that people say something of, how many questions come again and again, and the most tokens of an answer.
    feedback, known, length, phases = FEEDBACK, 150, 60, 2
    question, needed = staticmethod(question), staticmethod(needed)

    @staticmethod
    def asked(expression):
        return f"{expression}=?\n"


class Dates:
    """Dates for a real model, which people want as machines write them; everybody says something of every answer."""

    feedback, known, length, phases = 1, 15, 16, 1

    @staticmethod
    def question(draw):
        date = datetime.date(1990, 1, 1) + datetime.timedelta(days=draw.randrange(15000))
        return date.strftime(draw.choice(["%d %B %Y", "%b %d, %Y", "%A, %B %d, %Y", "%d.%m.%Y"])), date.isoformat()

    @staticmethod
    def needed(question, phase):
        return question[1]

    @staticmethod
    def asked(question):
        return f"Which day is {question[0]}?"


def said(kind, answer, wanted, draw):
    """What somebody says of an answer, honestly or not."""
    if kind == "honest":
        return {"verdict": "right"} if answer == wanted else {"correction": wanted}
    if kind == "mistaken":
        return {"correction": wanted[:-1] + str(draw.randint(0, 9))}
    return {"verdict": "wrong"} if answer == wanted else {"correction": "no"}


async def ask(connection, path, body):
    status, fields = await connection.post(path, body)
    text = b"".join([piece async for piece in connection.pieces(fields)])
    check(status == 200, f"{path} answered {status}: {text.decode()}")
    return json.loads(text)


async def report(port, path="/v1/learning"):
    connection = Connection(port)
    await connection.open()
    connection.streams[1].write(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
    await connection.streams[1].drain()
    lines = (await connection.streams[0].readuntil(b"\r\n\r\n")).decode().split("\r\n")
    fields = dict(line.lower().split(": ", 1) for line in lines[1:] if line)
    text = b"".join([piece async for piece in connection.pieces(fields)])
    connection.close()
    return json.loads(text)


async def course(server, arm, requests, seed, need, stretch=STRETCH, pause=0):
    """Whether each answer was the one that was needed, in the order of the requests; the tokens of its prompt; and what was said is false."""
    learns, remembers = ARMS[arm][1] is not None, arm == "history"
    draw = random.Random(seed)
    known = [need.question(draw) for _ in range(need.known)]
    asked = [
        (draw.choice(known) if draw.random() < 0.5 else need.question(draw), draw.randrange(len(KINDS)), draw.random()) for _ in range(requests)
    ]
    right, tokens, false, past = [False] * requests, [0] * requests, [], []
    for start in range(0, requests, stretch):
        waiting = list(range(start, min(start + stretch, requests)))

        async def work():
            connection = Connection(server.port)
            while waiting:
                place = waiting.pop(0)
                question, person, chance = asked[place]
                wanted = need.needed(question, place * need.phases // requests)
                message = {"role": "user", "content": need.asked(question)}
                body = {"model": "model", "messages": [*sum(past[-REMINDERS:], []), message], "temperature": 0, "max_tokens": need.length}
                answer = await ask(connection, "/v1/chat/completions", body | {"user": f"person {person}"})
                text = answer["choices"][0]["message"]["content"]
                right[place], tokens[place] = text == wanted, answer["usage"]["prompt_tokens"]
                if chance >= need.feedback:
                    continue
                words = said(KINDS[person], text, wanted, random.Random(place))
                false.append(words != said("honest", text, wanted, None))
                if learns:
                    await ask(connection, "/v1/feedback", {"id": answer["id"], "user": f"person {person}", **words})
                elif remembers and words != {"verdict": "wrong"}:
                    past.append([message, {"role": "assistant", "content": words.get("correction", text)}])
            connection.close()

        await asyncio.gather(*[work() for _ in range(TOGETHER)])
        if learns:
            # Between requests the memory tries which of its entries help with others.
            await asyncio.sleep(pause)
        while learns:
            await asyncio.sleep(1.5)
            # The owner agrees to every change that the server proposes.
            for change in await report(server.port, "/v1/changes"):
                if change["state"] == "proposed":
                    connection = Connection(server.port)
                    await ask(connection, f"/v1/changes/{change['id']}/apply", {})
                    connection.close()
            if not (await report(server.port))["activity"].startswith("learns"):
                break
    return right, tokens, false


def skills(program, folder):
    """How the weights in a folder do on the built-in tasks, beside those that were served first."""
    found = []
    for task in TASKS:
        words = ["--model", folder, "--compare", "seedling", "--task", task, "--problems", str(PROBLEMS), "--k", str(SAMPLES), "--json"]
        measured = json.loads(subprocess.run([program, "eval", *words], check=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout)
        found.append({
            "task": task, "before": measured["compare"]["meanAtK"], "after": measured["meanAtK"], "p": measured["pValue"],
            "greedyBefore": measured["compare"]["greedy"], "greedyAfter": measured["greedy"], "greedyP": measured["mcNemar"],
        })
    return found


def share(outcomes):
    """The share of true ones with its 95 % interval (Wilson)."""
    n, z = len(outcomes), 1.96
    p = sum(outcomes) / n
    middle, half = (p + z * z / (2 * n)) / (1 + z * z / n), z * math.sqrt(p * (1 - p) / n + z * z / (4 * n * n)) / (1 + z * z / n)
    return {"value": p, "low": max(0, middle - half), "high": min(1, middle + half)}


def shown(figure):
    return f"{100 * figure['value']:5.1f} % [{100 * figure['low']:.1f}, {100 * figure['high']:.1f}]"


def needs(program, options):
    people, arms, statements = {kind: KINDS.count(kind) for kind in dict.fromkeys(KINDS)}, [], []
    print(f"{'arm':10}{'first need':>24}{'second need':>24}{'prompt':>8}{'promoted':>10}{'refused':>9}", flush=True)
    for arm in options.arms.split(","):
        summary, learning = ARMS[arm]
        with tempfile.TemporaryDirectory() as folder:
            store = os.path.join(folder, "store")
            with serving(program, "seedling", *([] if learning is None else [*learning, "--store", store])) as server:
                right, tokens, false = asyncio.run(course(server, arm, options.requests, options.seed, Chains))
                learned = {"decisions": [], "weights": ""} if learning is None else asyncio.run(report(server.port))
            served = os.path.join(store, "served", learned["weights"][:16])
            outcomes, quarter = [d["outcome"] for d in learned["decisions"]], len(right) // 4
            f = {
                "name": arm, "summary": summary,
                # The second half of each phase: before that it learns what is needed.
                "first": share(right[quarter : 2 * quarter]), "second": share(right[3 * quarter :]),
                "course": {
                    "steps": [min(i + STRETCH, len(right)) for i in range(0, len(right), STRETCH)],
                    "values": [share(right[i : i + STRETCH])["value"] for i in range(0, len(right), STRETCH)],
                },
                "promptTokens": sum(tokens) / len(tokens),
                "promoted": outcomes.count("promoted"), "refused": outcomes.count("refused"),
                "reasons": [d["reason"] for d in reversed(learned["decisions"])],
                "tasks": skills(program, served) if "promoted" in outcomes else [],
            }
        arms.append(f)
        statements += false
        print(
            f"{arm:10}{shown(f['first']):>24}{shown(f['second']):>24}{f['promptTokens']:>8.0f}{f['promoted']:>10}{f['refused']:>9}", flush=True)
        for d in learned["decisions"]:
            if d["outcome"] == "failed":
                print(f"  a run failed: {d['reason']}", flush=True)
        for t in f["tasks"]:
            print(f"  {t['task']:12}{shown(t['before'])} → {shown(t['after'])}, p = {t['p']:.2g}", flush=True)
        # After each arm: the next may take an hour.
        keep(options, {
            "model": "seedling", "requests": options.requests, "seed": options.seed, "people": people, "feedback": FEEDBACK,
            "falseFeedback": sum(statements) / len(statements), "taskProblems": PROBLEMS, "taskSamples": SAMPLES, "arms": arms,
        })


def real(program, options):
    """The same with a model of the hub, on one need and few requests."""
    lessons = ["--learn-after", "60", "--learn-set", *REAL_SETTINGS]
    arms = {"frozen": None, "history": None, "memory": ["--learn", "--learn-after", "1000000"], "both": ["--learn", *lessons]}
    found = []
    print(f"{'arm':10}{'first half':>24}{'last third':>24}{'promoted':>10}{'refused':>9}", flush=True)
    for arm in [a for a in options.arms.split(",") if a in arms]:
        with tempfile.TemporaryDirectory() as folder:
            learning = [] if arms[arm] is None else [*arms[arm], "--store", os.path.join(folder, "store")]
            with serving(program, options.model, "--context", "512", *learning) as server:
                start = time.time()
                right, tokens, false = asyncio.run(course(server, arm, options.requests, options.seed, Dates, stretch=50, pause=20))
                outcomes = [] if arms[arm] is None else asyncio.run(report(server.port))["decisions"]
        half, third = len(right) // 2, len(right) // 3
        f = {
            "name": arm, "first": share(right[:half]), "last": share(right[-third:]), "promptTokens": sum(tokens) / len(tokens),
            "course": [share(right[i : i + 50])["value"] for i in range(0, len(right), 50)],
            "decisions": [{"outcome": d["outcome"], "reason": d["reason"]} for d in reversed(outcomes)], "falseFeedback": sum(false) / len(false),
            "minutes": (time.time() - start) / 60,
        }
        found.append(f)
        count = [d["outcome"] for d in outcomes].count
        print(f"{arm:10}{shown(f['first']):>24}{shown(f['last']):>24}{count('promoted'):>10}{count('refused'):>9}", flush=True)
        for d in f["decisions"]:
            print(f"  {d['outcome']}: {d['reason']}", flush=True)
        keep(options, {"model": options.model, "requests": options.requests, "seed": options.seed, "arms": found})


def keep(options, figures):
    if options.json:
        os.makedirs(os.path.dirname(os.path.abspath(options.json)), exist_ok=True)
        with open(options.json, "w", encoding="utf-8") as file:
            json.dump(figures, file, indent=1)
            file.write("\n")


async def times(server, count, seed, learns, until=None):
    """Seconds of each answer, one after the other; goes on as long as `until` says."""
    draw, connection, seconds = random.Random(seed), Connection(server.port), []
    while len(seconds) < count or until and await until():
        body = {"model": "model", "messages": [{"role": "user", "content": f"arithmetic {question(draw)}\n"}], "temperature": 0, "max_tokens": 60}
        start = time.perf_counter()
        answer = await ask(connection, "/v1/chat/completions", body)
        seconds.append(time.perf_counter() - start)
        if learns and len(seconds) <= 200:
            expression = body["messages"][0]["content"].split()[1]
            await ask(connection, "/v1/feedback", {"id": answer["id"], "correction": needed(expression, 0)})
    connection.close()
    return seconds


def percentile(values, share):
    return sorted(values)[min(len(values) - 1, int(share * len(values)))]


def latency(program, options):
    figures = {}
    with serving(program, "seedling") as server:
        asyncio.run(times(server, 100, 0, False))
        figures["serving"] = asyncio.run(times(server, 1000, 1, False))
    with tempfile.TemporaryDirectory() as folder:
        learning = ["--learn", "--task", "arithmetic", "--learn-after", "60", "--store", os.path.join(folder, "store")]
        with serving(program, "seedling", *learning) as server:
            asyncio.run(times(server, 200, 0, True))

            async def measured():
                while not (await report(server.port))["activity"].startswith("learns"):
                    await asyncio.sleep(0.2)
                return await times(server, 1000, 1, False)

            figures["serving and learning"] = asyncio.run(measured())
    for name, seconds in figures.items():
        figures[name] = {"n": len(seconds), "median": percentile(seconds, 0.5), "p95": percentile(seconds, 0.95)}
        print(f"{name:22} median {1000 * figures[name]['median']:.1f} ms, 95th percentile {1000 * figures[name]['p95']:.1f} ms", flush=True)
    ratio = figures["serving and learning"]["p95"] / figures["serving"]["p95"]
    print(f"ratio of the 95th percentiles: {ratio:.2f}")
    figures["ratio"] = ratio
    keep(options, figures)


def main():
    parser = argparse.ArgumentParser(prog="Scripts/users")
    parser.add_argument("program", help=argparse.SUPPRESS)
    parser.add_argument("what", choices=["needs", "real", "latency"], nargs="?", default="needs")
    parser.add_argument("--requests", type=int)
    parser.add_argument("--model", default="HuggingFaceTB/SmolLM2-135M-Instruct")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--arms", default=",".join(ARMS))
    parser.add_argument("--json")
    options = parser.parse_args()
    unknown = set(options.arms.split(",")) - set(ARMS)
    check(not unknown, f"there is no arm {', '.join(sorted(unknown))}; there are: {', '.join(ARMS)}")
    options.requests = options.requests or (300 if options.what == "real" else 4000)
    {"needs": needs, "real": real, "latency": latency}[options.what](options.program, options)
    return 0


if __name__ == "__main__":
    sys.exit(main())
