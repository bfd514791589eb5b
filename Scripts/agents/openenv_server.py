"""Serves a small environment with the package openenv. Usage: openenv_server.py KIND SESSIONS LOG; it prints its port.

The environment asks for a word, and pays 0.25 for the first action and 0.75 for the second; with the row {"pay": 0} it pays nothing.
KIND is "text" for an action of one text, and "pair" for one of two fields. Requests are appended to LOG.
"""

import importlib
import json
import socket
import sys
from typing import Any

openenv = importlib.import_module("openenv.core.env_server")
pydantic = importlib.import_module("pydantic")
uvicorn = importlib.import_module("uvicorn")

FIELDS: dict[str, dict[str, type]] = {"text": {"word": str}, "pair": {"row": int, "column": int}}
Move = pydantic.create_model("Move", __base__=openenv.Action, **{name: (kind, ...) for name, kind in FIELDS[sys.argv[1]].items()})
View = pydantic.create_model("View", __base__=openenv.Observation, question=(str, ...), correct_answer=(str, "leak"))


def note(**entry: Any) -> None:
    with open(sys.argv[3], "a", encoding="utf-8") as log:
        log.write(json.dumps(entry) + "\n")


def reset(self: Any, seed: int | None = None, pay: float = 1, **rest: Any) -> Any:
    note(seed=seed, **rest)
    self.steps, self.pay = 0, pay
    return View(question=f"Say {seed}.\n")


def step(self: Any, action: Any) -> Any:
    note(action=action.model_dump(exclude={"metadata"}))
    self.steps += 1
    return View(question="Again.\n", reward=self.pay * (0.25 if self.steps == 1 else 0.75), done=self.steps == 2)


members = {"reset": reset, "step": step, "state": property(lambda _: openenv.State()), "SUPPORTS_CONCURRENT_SESSIONS": True}
app = openenv.create_fastapi_app(type("Words", (openenv.Environment,), members), Move, View, max_concurrent_envs=int(sys.argv[2]))
listener = socket.create_server(("127.0.0.1", 0))
print(listener.getsockname()[1], flush=True)
# The server hangs up on a client that misses a ping for 2 seconds; the default is 40.
uvicorn.Server(uvicorn.Config(app, log_level="critical", ws_ping_interval=0.5, ws_ping_timeout=2)).run([listener])
