"""Lets a Python agent import its framework once for all episodes. Copy this file beside the agent, and call one of its functions.

serve_episodes(play)  plays all episodes in one process, which is fastest.
start_once()          forks a process for each episode, and needs no other change of the agent. It has been tested only on Linux.

Outside Autodidact, the agent plays one goal from standard input, as before.
"""

import asyncio
import contextlib
import gc
import inspect
import json
import os
import select
import signal
import sys
import tempfile
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import IO, Any

POLL_SECONDS = 0.01
KEPT_BYTES = 1 << 20
MOST_THREADS = 1024

Play = Callable[[Any, str], Any]


def plays_many() -> bool:
    """Whether Autodidact sends many episodes. If it offers only one, this asks for many and exits."""
    mode = os.environ.pop("AUTODIDACT_EPISODES", None)
    if mode is None:
        return False
    print(flush=True)  # ends a line that an import left open
    if mode == "one":
        # With many episodes, the same read would take the first request, and the agent would wait for it forever.
        if not sys.stdin.readline():
            sys.exit("error: the agent has read its goal too early; read it after start_once(), or take it from play's argument")
        print('{"episodes": "many"}')
        sys.exit()
    return True


def serve_episodes(play: Play) -> None:
    """Calls `play(goal, api_key)` for each episode, concurrently: as a task if it is async, and else in a thread.

    It returns a verdict such as `{"correct": True}`, or the text that the rows' verifier judges.
    """
    if plays_many():
        asyncio.run(serve(play))
    else:
        print(asyncio.run(output_of(play, json.loads(sys.stdin.readline()), os.environ["OPENAI_API_KEY"])))


async def output_of(play: Play, goal: Any, key: str) -> str:
    result = await (play(goal, key) if inspect.iscoroutinefunction(play) else asyncio.to_thread(play, goal, key))
    if not isinstance(result, str | dict):
        raise TypeError(f"{play!r} must return a verdict or a text, not {result!r}")
    return result if isinstance(result, str) else json.dumps(result)


async def serve(play: Play) -> None:
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(MOST_THREADS))
    # The protocol gets descriptors of its own, so that no episode reads a request or prints into a reply.
    requests = os.fdopen(os.dup(0), "rb")
    replies = os.fdopen(os.dup(1), "w")
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    os.dup2(2, 1)
    running: dict[str, asyncio.Task[None]] = {}

    async def reply(key: str, goal: Any) -> None:
        try:
            ending = {"output": await output_of(play, goal, key)}
        except (Exception, SystemExit, asyncio.CancelledError):
            ending = {"error": traceback.format_exc()}
        if running.pop(key, None):
            print(json.dumps({"key": key, **ending}), file=replies, flush=True)

    while line := await asyncio.to_thread(requests.readline):
        request = json.loads(line)
        if request["type"] == "start":
            running[request["key"]] = asyncio.create_task(reply(request["key"], request["goal"]))
        elif task := running.pop(request["key"], None):
            task.cancel()


class Episode:
    """A forked process, with files for its standard input, output and error."""

    def __init__(self, goal: object) -> None:
        self.files = [tempfile.TemporaryFile() for _ in range(3)]  # noqa: SIM115
        self.files[0].write(json.dumps(goal).encode() + b"\n")
        self.files[0].seek(0)
        self.process = os.fork()
        # Both sides make the process group, so that it exists before either goes on.
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.setpgid(self.process, 0)

    def enter(self, key: str) -> None:
        """Gives the forked process the streams and the key of an agent that was started for this episode alone."""
        for number, file in enumerate(self.files):
            os.dup2(file.fileno(), number)
        os.environ["OPENAI_API_KEY"] = key

    def kill(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process, signal.SIGKILL)

    def close(self) -> None:
        for file in self.files:
            file.close()

    def reply(self) -> dict[str, str] | None:
        """The output or the error, once the process has ended."""
        process, status = os.waitpid(self.process, os.WNOHANG)
        if process == 0:
            return None
        self.kill()
        code = os.waitstatus_to_exitcode(status)
        reply = {"output": tail(self.files[1])} if code == 0 else {"error": f"{tail(self.files[2])} (exit code {code})"}
        self.close()
        return reply


def tail(file: IO[bytes]) -> str:
    file.seek(max(0, file.seek(0, os.SEEK_END) - KEPT_BYTES))
    return file.read().decode(errors="replace")


def start_once() -> None:
    """Returns once for each episode, in a new process with the goal on standard input and the episode's OPENAI_API_KEY.

    Call it after the imports, and before the agent reads its goal, creates a client or starts a thread.
    """
    if not plays_many():
        return
    gc.freeze()  # a collection would otherwise copy the framework's memory in each episode
    running: dict[str, Episode] = {}
    unread = b""
    while True:
        if select.select([0], [], [], POLL_SECONDS if running else None)[0]:
            received = os.read(0, 1 << 16)
            if not received:
                for episode in running.values():
                    episode.kill()
                sys.exit()
            *lines, unread = (unread + received).split(b"\n")
            for request in map(json.loads, lines):
                key = request["key"]
                if request["type"] == "start":
                    running[key] = Episode(request["goal"])
                    if running[key].process == 0:
                        running[key].enter(key)
                        for episode in running.values():
                            episode.close()
                        return
                elif key in running:
                    running[key].kill()
        for key in list(running):
            if reply := running[key].reply():
                del running[key]
                print(json.dumps({"key": key, **reply}), flush=True)
