"""The process of the program that holds one model. Sources/Improvement/Python has the other side of the protocol."""

import contextlib
import json
import os
import queue
import shlex
import shutil
import subprocess
import sys
import tempfile
import threading
import weakref
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

from ._errors import BY_CODE, AutodidactError, ModelError
from ._program import environment, program
from ._progress import Progress

Json = dict[str, Any]

# The seconds that the program gets to end its own children.
PATIENCE = 5


class Session:
    """The program's process with its temporary folder; both end with this object."""

    def __init__(self) -> None:
        command = [str(program()), "python-session"]
        self.folder = Path(tempfile.mkdtemp(prefix="autodidact-"))
        self._owner = os.getpid()
        self._lock = threading.Lock()
        self._lines: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self._log = self.folder / "log"
        variables = environment()
        variables["PATH"] = os.pathsep.join([str(self._own_python()), variables.get("PATH", os.defpath)])
        with self._log.open("wb") as log:
            # In a session of its own, the process does not get the terminal's Ctrl-C, which would end it with its model.
            self._process = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, env=variables, start_new_session=True
            )
        self._finalizer = weakref.finalize(self, end, self._process, self.folder, self._owner)
        threading.Thread(target=read_lines, args=(self._process.stdout, self._lines), daemon=True).start()

    def close(self) -> None:
        self._finalizer()

    @contextlib.contextmanager
    def closing_on_error(self) -> Iterator[None]:
        """A notebook keeps the last error with all its variables, which would keep the process alive."""
        try:
            yield
        except BaseException:
            self.close()
            raise

    def call(self, request: str, arguments: Json, progress: Progress, *, keeps_result: bool = False) -> Json:
        """Sends a request, and returns its reply.

        An interrupt stops the work, and is raised again unless `keeps_result` is set and there is a result. A second one ends the process.
        """
        if os.getpid() != self._owner:
            raise ModelError("a model cannot be used after a fork; pickle it, or load its export in each process")
        with self._lock:
            if not self._finalizer.alive:
                raise ModelError("the model has been closed; train or load it again")
            line = json.dumps({request: arguments}, allow_nan=False)
            try:
                kind, reply, was_interrupted = self._exchange(line, progress)
            except BaseException:
                # An unread reply would be taken for that of the next request.
                self._process.kill()
                self.close()
                raise
        if was_interrupted and (not keeps_result or reply.get("code") == "stopped"):
            raise KeyboardInterrupt
        if kind == "error":
            raise BY_CODE.get(reply["code"], AutodidactError)(reply["text"], reply.get("argument"), reply.get("row"))
        return reply

    def _exchange(self, line: str, progress: Progress) -> tuple[str, Json, bool]:
        self._write(line)
        try:
            return *self._last_reply(progress), False
        except KeyboardInterrupt:
            self._write('{"stop": {}}')
            progress.stopping()
            return *self._last_reply(progress), True

    def _write(self, line: str) -> None:
        assert self._process.stdin
        try:
            self._process.stdin.write(line.encode() + b"\n")
            self._process.stdin.flush()
        except BrokenPipeError:
            raise self._crash() from None

    def _last_reply(self, progress: Progress) -> tuple[str, Json]:
        while True:
            try:
                line = self._lines.get(timeout=0.5)
            except queue.Empty:
                progress.tick()
                continue
            if not line.endswith(b"\n"):
                raise self._crash()
            ((kind, reply),) = json.loads(line).items()
            if kind == "began":
                progress.begin(reply["seconds"])
            elif kind == "message":
                progress.say(reply["text"])
            elif kind == "trial":
                progress.score(f"{reply['name']} {reply['score']}")
            else:
                return kind, reply

    def _crash(self) -> AutodidactError:
        code = self._process.wait()
        cause = "it was killed, perhaps for lack of memory" if code == -9 else self._log.read_text(errors="replace")[-2000:].strip()
        return AutodidactError(f"the program has ended with code {code}" + (f": {cause}" if cause else ""))

    def _own_python(self) -> Path:
        """A folder whose `python3` is this interpreter, so that reward functions find its packages."""
        script = self.folder / "bin" / "python3"
        script.parent.mkdir()
        script.write_text(f'#!/bin/sh\nexec {shlex.quote(sys.executable)} "$@"\n')
        script.chmod(0o700)
        return script.parent


def read_lines(stream: IO[bytes], lines: "queue.SimpleQueue[bytes]") -> None:
    """Runs in a thread of its own, so that an interrupt never loses a part of a line."""
    with stream:
        for line in stream:
            lines.put(line)
    lines.put(b"")


def end(process: "subprocess.Popen[bytes]", folder: Path, owner: int) -> None:
    if os.getpid() != owner:
        return
    assert process.stdin
    # A forked child may hold the pipe open, so its end alone would not stop the process.
    process.terminate()
    # Bytes that a dead process has not read are of no use.
    with contextlib.suppress(BrokenPipeError):
        process.stdin.close()
    try:
        process.wait(PATIENCE)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
    shutil.rmtree(folder)
