"""Checks and repairs SQL queries without their answers, for the options --check and --repairs. Usage: check|repairs DATABASE."""

import difflib
import json
import re
import sqlite3
import sys
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

TOKEN = re.compile(r"""('[^']*'|"[^"]*"|\w+)""")
MISSING_NAME = re.compile(r"no such (?:column|table): (?:\w+\.)?(\w+)")


def guarded_connection(database: Path) -> sqlite3.Connection:
    """A connection for a model's query, which can only read, and only for two seconds."""
    reading = (sqlite3.SQLITE_SELECT, sqlite3.SQLITE_READ, sqlite3.SQLITE_FUNCTION, sqlite3.SQLITE_RECURSIVE)
    connection = sqlite3.connect(f"{database.as_uri()}?mode=ro", uri=True)
    end = time.monotonic() + 2
    connection.set_progress_handler(lambda: int(time.monotonic() > end), 10_000)
    connection.set_authorizer(lambda action, *_: sqlite3.SQLITE_OK if action in reading else sqlite3.SQLITE_DENY)
    return connection


class Database:
    """A database with the names of its tables and columns, and its texts."""

    def __init__(self, path: Path) -> None:
        self.path = path
        with closing(sqlite3.connect(f"{path.as_uri()}?mode=ro", uri=True)) as connection:
            columns = connection.execute("select m.name, c.name from sqlite_master m, pragma_table_info(m.name) c").fetchall()
            self.tables: list[str] = sorted({table for table, _ in columns})
            self.columns: list[str] = sorted({column for _, column in columns})
            values = (value for table in self.tables for row in connection.execute(f'select * from "{table}"') for value in row)
            self.texts: list[str] = sorted({value for value in values if isinstance(value, str)})

    def fault(self, query: str) -> str | None:
        """The reason why a query returns no value; None if it returns one."""
        try:
            with closing(guarded_connection(self.path)) as connection:
                row = connection.execute(query).fetchone()
        except (sqlite3.Error, sqlite3.Warning, ValueError) as error:
            return str(error)
        return None if row and any(value is not None for value in row) else "the query returns nothing"

    def repairs(self, query: str, question: str, fault: str) -> Iterator[str]:
        """The query with texts that the question names, with other names for one that SQLite lacks, and with balanced parentheses."""
        tokens = TOKEN.split(query)

        def replaced(old: str, new: str) -> str:
            return "".join(new if token.lower() == old.lower() else token for token in tokens)

        named = [text for text in self.texts if re.search(rf"\b{re.escape(text)}\b", question, re.IGNORECASE)]
        for literal in dict.fromkeys(token for token in tokens if token.startswith(("'", '"'))):
            yield from (replaced(literal, "'" + text.replace("'", "''") + "'") for text in nearest(literal, named))
        if missing := MISSING_NAME.match(fault):
            known = self.tables if "such table" in fault else self.columns
            yield from (replaced(missing[1], name) for name in nearest(missing[1], known))
        if unclosed := query.count("(") - query.count(")"):
            body = query.rstrip("; \n")
            yield body + ")" * unclosed if unclosed > 0 else body.removesuffix(")")


def nearest(text: str, choices: list[str]) -> list[str]:
    return difflib.get_close_matches(text.lower(), choices, n=6, cutoff=0)


def main() -> None:
    role, path = sys.argv[1:]
    database = Database(Path(path))
    for request in map(json.loads, sys.stdin):
        if role == "check":
            fault = database.fault(request["response"])
            reply = {"correct": fault is None, "feedback": fault or ""}
        else:
            reply = {"repairs": list(database.repairs(request["response"], request["prompt"], request["feedback"]))}
        print(json.dumps({"id": request["id"], **reply}), flush=True)


if __name__ == "__main__":
    main()
