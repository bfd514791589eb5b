"""The checks of Scripts/packaging/try-wheel in its bare root. The argument is the installer, pip or uv."""

import contextlib
import hashlib
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import threading
import time
import urllib.request
from email.utils import format_datetime, parsedate_to_datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from subprocess import PIPE, STDOUT

MODEL = Path("/trial/model")
TABLES = Path("/trial/tables")
COMMIT = "1" * 40
PACKAGE = Path("/home/venv/lib/python{}.{}/site-packages/autodidact_ml".format(*sys.version_info))
CERTIFICATE = Path("/tmp/hub.crt")
KEY = Path("/tmp/hub.key")
# One generation that learns from little, and few problems to measure it.
SMALL_RUN = (
    "run expert-iteration --generations 1 --set evaluation.problems=40 evaluation.samplesPerProblem=1 evaluation.sealedProblems=40 "
    "recipe.problems=20 recipe.samplesPerProblem=4"
)


class Hub(BaseHTTPRequestHandler):
    """A Hugging Face hub that has the files of MODEL under every name."""

    def handle(self) -> None:
        # A client that refuses the certificate hangs up.
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            super().handle()

    def do_GET(self) -> None:
        self.wfile.write(self.send_head())

    def do_HEAD(self) -> None:
        self.send_head()

    def send_head(self) -> bytes:
        """Sends the status and the headers, and returns the body."""
        if self.path.startswith("/api/models/"):
            body = json.dumps({"sha": COMMIT, "siblings": [{"rfilename": path.name} for path in MODEL.iterdir()]}).encode()
        else:
            body = (MODEL / Path(self.path).name).read_bytes()
        self.send_response(200)
        self.send_header("ETag", f'"{hashlib.sha256(body).hexdigest()}"')
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        return body

    def log_message(self, format: str, *arguments: object) -> None:
        pass


def run(command: str, says: str = "", code: int = 0, **variables: str) -> None:
    """Runs a command, whose words are separated by spaces, and ends the trial unless its exit code and its output are as expected."""
    done = subprocess.run(command.split(), env=os.environ | variables, capture_output=True, text=True, timeout=600)
    output = done.stdout + done.stderr
    if done.returncode != code or not re.search(says, output):
        sys.exit(f"error: '{command}' must exit with {code} and print '{says}', but exited with {done.returncode} after:\n{output[-4000:]}")


def check(claim: str, holds: bool = True) -> None:
    """Reports a check; one that consists of commands has already ended the trial if it failed."""
    if not holds:
        sys.exit(f"error: does not hold: {claim}")
    print(f"ok  {claim}")


def try_installation(installer: str) -> None:
    check("the C library is glibc 2.28", os.confstr("CS_GNU_LIBC_VERSION") == "glibc 2.28")
    run(f"{sys.executable} -m venv --without-pip venv")
    install = {"pip": f"{sys.executable} -m pip --python venv/bin/python install", "uv": "/trial/uv pip install --no-cache --python venv"}
    start = time.monotonic()
    run(f"{install[installer]} --no-index --find-links /trial/wheels autodidact-ml")
    check(f"{installer} installs it, in {time.monotonic() - start:.0f} s")
    version = next(Path("/trial/wheels").glob("autodidact_ml-*")).name.split("-")[1]
    run("autodidact --version", f"^{version}\n")
    run("python -m autodidact_ml --version", f"^{version}\n")
    check("the command and the module print the wheel's version")
    run("autodidact no-such-command", "there is no command", code=2)
    check("the exit code is the program's")
    run("autodidact --version", "^error: there is no program at /missing; .*AUTODIDACT_PROGRAM", code=1, AUTODIDACT_PROGRAM="/missing")
    check("a wrong AUTODIDACT_PROGRAM is an error")
    notices = (PACKAGE / "NOTICES.txt").read_text()
    names = ["Runtime Library Exception", "swift-nio", *(path.name for path in (PACKAGE / "lib").iterdir())]
    check("the notices name Swift, the packages and every library", all(name in notices for name in names))
    check("the package is marked as typed", (PACKAGE / "py.typed").is_file())
    check("the package has the worker of --device", (PACKAGE / "worker" / "__main__.py").is_file())


def try_dates() -> None:
    """Shows that the program's dates need none of the ICU data that Scripts/packaging/trim-icu removes."""
    command = ["autodidact", "serve", "seedling", "--port", "0"]
    with subprocess.Popen(command, env=os.environ | {"LC_ALL": "de_DE.UTF-8"}, stdout=PIPE, stderr=STDOUT, text=True) as server:
        assert server.stdout
        try:
            address = next(found[0] for line in server.stdout if (found := re.search(r"http://127\.0\.0\.1:\d+", line)))
            with urllib.request.urlopen(f"{address}/v1/models", timeout=60) as response:
                date = response.headers["Date"]
        finally:
            server.kill()
    check("a server states its date in English under a German locale", date == format_datetime(parsedate_to_datetime(date), usegmt=True))


def try_work() -> None:
    run("autodidact doctor", r"ok +images")
    check("it loads the image libraries")
    run(f"autodidact {SMALL_RUN}", "generation")
    check("a run does its work")
    run("autodidact runs verify")
    check("its store is intact")
    with subprocess.Popen(["autodidact", "run"], stdout=PIPE, stderr=STDOUT, text=True) as process:
        assert process.stdout
        process.stdout.readline()
        process.send_signal(signal.SIGINT)
        process.communicate(timeout=120)
    check("an interrupt reaches the program", process.returncode == 130)
    for name in ("lines.jsonl.gz", "texts.gzip.parquet", "texts.zstd.parquet"):
        run(f"autodidact check {TABLES / name}", "answers to learn from")
        check(f"it reads {name}")


def start_hub() -> str:
    """Serves the hub over HTTPS with a new self-signed certificate, and returns its address."""
    subject = "-subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1"
    run(f"/python/bin/openssl req -x509 -newkey rsa:2048 -nodes -days 1 {subject} -keyout {KEY} -out {CERTIFICATE}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(CERTIFICATE, KEY)
    server = ThreadingHTTPServer(("127.0.0.1", 0), Hub)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"https://127.0.0.1:{server.server_port}"


def try_downloads() -> None:
    os.environ["HF_ENDPOINT"] = start_hub()
    run("autodidact models fetch trial/untrusted", "certificate is not trusted", code=1)
    check("it refuses an unknown certificate")
    run("autodidact eval --model trial/named --task countdown --problems 4 --k 1", SSL_CERT_FILE=str(CERTIFICATE))
    weights = Path(f".cache/huggingface/hub/models--trial--named/snapshots/{COMMIT}/model.safetensors").read_bytes()
    check("it downloads and runs a model, trusting SSL_CERT_FILE", weights == (MODEL / "model.safetensors").read_bytes())
    for owner, path in [
        ("Debian", Path("/etc/ssl/certs/ca-certificates.crt")),
        ("Enterprise-Linux", Path("/etc/pki/tls/certs/ca-bundle.crt")),
        ("certifi", PACKAGE.parent / "certifi" / "cacert.pem"),
    ]:
        path.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(CERTIFICATE, path)
        run(f"autodidact models fetch trial/{owner}")
        path.unlink()
        check(f"it downloads with the certificates of {owner}")


def try_without_libraries() -> None:
    """Shows that the root itself has none of the libraries, so that the checks before this one used the wheel's."""
    shutil.rmtree(PACKAGE / "lib")
    run("autodidact models fetch trial/none", "libcurl.* is not installed", code=1)
    run(f"autodidact check {TABLES / 'lines.jsonl.gz'}", "zlib", code=2)
    run(f"autodidact check {TABLES / 'texts.zstd.parquet'}", "libzstd.* is not installed", code=2)
    run("autodidact doctor --json", "libjpeg-turbo is not installed.*libpng is not installed.*libwebp is not installed")
    check("without the wheel's libraries, downloads, gzip and zstd fail, and doctor names the image libraries")


if __name__ == "__main__":
    try_installation(sys.argv[1])
    try_work()
    try_dates()
    try_downloads()
    try_without_libraries()
