"""A database agent on OpenAI's Agents SDK. Usage: sdk_agent.py DATABASE each|forked|served

each     a process for each episode
forked   one start, and a fork for each episode, by `start_once` of Examples/Agents
served   one process for all episodes, by `serve_episodes`
"""

import asyncio
import json
import sqlite3
import sys
from typing import Any

from agents import Agent, AgentsException, OpenAIChatCompletionsModel, Runner, function_tool  # type: ignore[attr-defined]
from openai import AsyncOpenAI  # type: ignore[import-not-found]
from start_once import serve_episodes, start_once  # type: ignore[import-not-found]

DATABASE, MODE = sys.argv[1:]


def sql(query: str) -> str:
    """Runs an SQLite query."""
    try:
        return str(sqlite3.connect(f"file:{DATABASE}?mode=ro", uri=True).execute(query).fetchmany(20))
    except (sqlite3.Error, sqlite3.Warning) as error:
        return f"error: {error}"


TOOLS = [function_tool(sql)]


async def play(goal: dict[str, Any], key: str) -> dict[str, Any]:
    """Returns the verdict on one episode."""
    model = OpenAIChatCompletionsModel("analyst", CLIENT.with_options(api_key=key))
    agent = Agent("analyst", instructions="Query the database, then answer with the values alone.", tools=TOOLS, model=model)
    try:
        answer = (await Runner.run(agent, goal["question"], max_turns=3)).final_output
    except AgentsException as error:
        return {"correct": False, "feedback": str(error)}
    return {"correct": set(answer.split(", ")) == set(goal["values"]), "feedback": answer}


if MODE == "forked":
    start_once()
CLIENT = AsyncOpenAI()
if MODE == "served":
    serve_episodes(play)
else:
    print(json.dumps(asyncio.run(play(json.loads(sys.stdin.readline()), CLIENT.api_key))))
