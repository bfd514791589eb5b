"""The jobs with several steps: a help desk's menu, and questions about a graph and documents."""

import random
import re
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from pathlib import Path

from .card_jobs import CARD_ROWS, TESTED_ROWS, CardJob, taught_job, tool_call, write_splits
from .help_desk import COMPLAINTS, LABELS
from .jobs import JOBS, Row, executable, grouped, read_rows, write_rows

MENU_TESTS = 150
FACT_TESTS = 60
# The relations of a state, each with its query in GeoQuery.
RELATIONS = {
    "capital": "select capital from state where state_name = :state",
    "population": "select population from state where state_name = :state",
    "highest point": "select highest_point from highlow where state_name = :state",
    "lowest point": "select lowest_point from highlow where state_name = :state",
    "largest city": "select city_name from city where population = (select max(population) from city where state_name = :state) "
    "and state_name = :state",
}


def filed_messages(tasks: Path, draw: random.Random) -> tuple[list[Row], list[Row]]:
    """Three messages for each place of the menu, and all others."""
    places = {
        label: {"service": service, "complaint": complaint}
        for service, labels in LABELS.items()
        for label, complaint in zip(labels, COMPLAINTS, strict=True)
    }
    messages = [group[0] for group in grouped(read_rows(tasks / JOBS["banking"].train), "text") if group[0]["category"] in places]
    draw.shuffle(messages)
    given = [row for group in grouped(messages, "category") for row in group[:3]]

    def goal(row: Row) -> Row:
        return {"prompt": row["text"].strip()} | places[row["category"]]

    return [goal(row) for row in given], [goal(row) for row in messages if row not in given]


def write_steps(tasks: Path, folder: Path) -> None:
    def answered(row: Row) -> Row:
        return {"prompt": row["prompt"], "answer": f"{row['service']}\n{row['complaint']}"}

    given, others = filed_messages(tasks, random.Random(1))
    write_splits(folder, [answered(row) for row in given], [answered(row) for row in others])
    levelled = [answered(row) | {"level": list(LABELS).index(row["service"]) + 1} for row in others[TESTED_ROWS:]]
    write_rows(folder / "levels.jsonl", levelled)


def write_menu(tasks: Path, folder: Path) -> None:
    draw = random.Random(1)
    given, others = filed_messages(tasks, draw)

    def recorded(row: Row, has_detour: bool) -> Row:
        detour = [draw.choice([service for service in LABELS if service != row["service"]]), "back"] if has_detour else []
        return row | {"episode": [*detour, row["service"], row["complaint"]]}

    episodes = [recorded(row, has_detour=index % 6 == 0) for index, row in enumerate(given)]
    write_splits(folder, episodes, others, MENU_TESTS)
    executable(folder / "env.py", "help_desk", "environment")
    executable(folder / "agent.py", "help_desk", "agent")


def state_facts(tasks: Path) -> Iterator[Row]:
    with closing(sqlite3.connect(f"{JOBS['geography'].database(tasks).as_uri()}?mode=ro", uri=True)) as database:
        for (state,) in database.execute("select state_name from state order by 1").fetchall():
            for relation, query in RELATIONS.items():
                if found := database.execute(query, {"state": state}).fetchone():
                    yield {"subject": state, "relation": relation, "object": str(found[0])}


def wordings(rows: list[Row], relation: str) -> list[str]:
    """GeoQuery's questions for a relation, with `{}` in the place of the state."""
    asking = [row for row in rows if re.sub(r"'.*?'", ":state", row["query"]) == RELATIONS[relation]]
    return [row["question"].replace(state, "{}") for row in asking if (state := row["query"].split("'")[1]) in row["question"]]


def write_facts(tasks: Path, folder: Path, *, has_graph: bool) -> None:
    """One question and one document for each fact, so that no tested fact is trained on. The graph lacks every fifth fact."""
    draw = random.Random(1)
    facts = list(state_facts(tasks))
    draw.shuffle(facts)
    questions = read_rows(tasks / JOBS["geography"].train)
    templates = {relation: wordings(questions, relation) for relation in RELATIONS}
    graph = [fact for index, fact in enumerate(facts) if has_graph and index % 5]
    (folder / "docs").mkdir()
    for index, fact in enumerate(facts):
        (folder / f"docs/{index}").write_text("{subject} {relation}: {object}\n".format_map(fact), encoding="utf-8")
    if has_graph:
        write_rows(folder / "facts.csv", graph)

    def question(fact: Row) -> Row:
        return {"prompt": draw.choice(templates[fact["relation"]]).format(fact["subject"]), "answer": fact["object"]}

    def recorded(fact: Row) -> Row:
        calls = [tool_call("neighbors", entity=fact["subject"], relation=fact["relation"])] if has_graph else []
        if fact not in graph:
            calls.append(tool_call("search", query=f"{fact['subject']} {fact['relation']}"))
        return question(fact) | {"episode": [*calls, fact["object"]]}

    write_splits(folder, [recorded(fact) for fact in facts[:24]], [question(fact) for fact in facts[24:]], FACT_TESTS)


def fact_job(name: str, sources: str, tools: str) -> CardJob:
    options = "--verifier answer --maximum-tokens 48 --max-turns 3"
    return taught_job(
        name,
        f"The rows ask for five facts of each US state in the words of GeoQuery, and the facts are in {sources}.",
        partial(write_facts, has_graph="graph:" in tools),
        f"{options} {tools}",
        steps=12,
        tested_rows=20,
        replacements={CARD_ROWS[0]: f"--task my.jsonl {options}"},
    )


MENU = taught_job(
    "menu",
    "The model files messages of BANKING77 in a menu of four services with three complaints each, in at most four steps; it can go back.",
    write_menu,
    "--env ./env.py --maximum-tokens 8",
    steps=12,
    tested_rows=MENU_TESTS,
    replacements={"--task my.jsonl": "--task my.jsonl --maximum-tokens 32"},
)
STEPS = taught_job(
    "steps",
    "The rows are messages of BANKING77, and an answer has two steps: one of four services, and on the next line one of three complaints.",
    write_steps,
    "--verifier verbatim --maximum-tokens 8",
    steps=12,
    tested_rows=TESTED_ROWS,
    replacements={CARD_ROWS[0]: "--task my.jsonl --verifier verbatim --maximum-tokens 48"},
)
DOCUMENTS = fact_job("documents", "one-line documents", "--tools search:docs")
GRAPH = fact_job("graph", "one-line documents and a graph that lacks a fifth of them", "--tools graph:facts.csv --tools search:docs")
