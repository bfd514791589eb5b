"""Serves a trained model for the time of a measurement, and sends requests to it."""

import contextlib
import http.client
import json
import subprocess
import urllib.parse
from collections.abc import Iterator
from pathlib import Path
from typing import Any


def served(program: str, store: Path, name: str) -> contextlib.AbstractContextManager[str]:
    """The host and port at which the store's last result answers under this name."""
    return listening([program, "serve", "last", "--store", str(store), "--name", name])


@contextlib.contextmanager
def listening(words: list[str], folder: Path | None = None) -> Iterator[str]:
    """The host and port of the server that this command starts."""
    with subprocess.Popen([*words, "--listen", "0", "--json"], cwd=folder, stdout=subprocess.PIPE, text=True) as server:
        try:
            line = next((line for line in server.stdout or [] if "http://" in line), None)
            if line is None:
                raise SystemExit("error: the server did not start")
            yield urllib.parse.urlsplit(line[line.index("http://") :]).netloc
        finally:
            server.terminate()


def post(address: str, route: str, body: dict[str, Any], key: str | None = None) -> dict[str, Any]:
    """The reply of the server at a host and port; an error ends the program."""
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {key}"} if key else {})
    with contextlib.closing(http.client.HTTPConnection(address)) as connection:
        connection.request("POST", f"/v1/{route}", json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read().decode()
    if response.status != http.HTTPStatus.OK:
        raise SystemExit(f"error: the server refused a request to {route}: {text}")
    reply: dict[str, Any] = json.loads(text)
    return reply
