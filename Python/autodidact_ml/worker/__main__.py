"""Reads a plan from the first line of standard input, and serves it until that input ends.

Standard output gets lines of JSON: one with `ready` or `refusal`, and then any number with `note`.
"""

import json
import os
import shutil
import sys
import threading
from pathlib import Path
from typing import NoReturn

from ._server import Json, Queue, RefusalError, Server

PROTOCOL = 1
INSTALLATION = "install PyTorch, transformers and PEFT with: pip install 'autodidact-ml[torch]'"


def main() -> None:
    # Libraries print to standard output, so the messages get a descriptor of their own.
    messages = os.fdopen(os.dup(1), "w", buffering=1)
    os.dup2(2, 1)

    def send(kind: str, content: object) -> None:
        messages.write(json.dumps({kind: content}) + "\n")

    plan = json.loads(sys.stdin.buffer.readline())
    threading.Thread(target=leave_with_program, args=(plan["folder"],), daemon=True).start()
    try:
        if plan["protocol"] != PROTOCOL:
            raise RefusalError("the package autodidact-ml belongs to another release than the program; install the same release of both")
        try:
            from ._service import Service
        except ModuleNotFoundError as error:
            raise RefusalError(f"{sys.executable} has no module {error.name}; {INSTALLATION}") from error
        service = Service(plan, lambda text: send("note", text))
        queue = Queue(service.perform)
        server = listening(Path(plan["folder"]) / "socket", service.capabilities, queue, set(service.routes))
    except RefusalError as error:
        send("refusal", str(error))
        leave_with_program(plan["folder"])
    threading.Thread(target=server.serve_forever, daemon=True).start()
    send("ready", service.description)
    queue.work()


def listening(socket: Path, capabilities: Json, queue: Queue, routes: set[str]) -> Server:
    try:
        return Server(socket, capabilities, queue, routes)
    except OSError as error:
        raise RefusalError(f"the socket {socket} cannot be made ({error}); set TMPDIR to a folder with a short path") from error


def leave_with_program(folder: str) -> NoReturn:
    """The input ends when the program does, even if that was killed."""
    while os.read(0, 4096):
        pass
    # No process is left to which a failure could be reported.
    shutil.rmtree(folder, ignore_errors=True)
    os._exit(0)


if __name__ == "__main__":
    main()
