"""The server as other sites use it: from the pages of another origin, and behind nginx."""

import contextlib
import http.server
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from browsing import PATIENCE, SITE, TOKEN, chat, check, close, enter, opened, sent, serving, view
from check_owner import upload
from playwright.sync_api import Browser, expect

# The status of each call of a chat widget, or "blocked" if the browser keeps the response from the page.
WIDGET = """async ([url, model, id]) => {
    const call = (path, body, headers = { "Content-Type": "application/json" }) =>
        fetch(`${url}/v1/${path}`, body && { method: "POST", headers, body: JSON.stringify(body) })
            .then(async response => (await response.text(), response.status), () => "blocked");
    const chat = { model, messages: [{ role: "user", content: "Hello?" }], max_tokens: 4 }, entry = { question: "Mine?", answer: "Yes." };
    return {
        chat: await call("chat/completions", chat), stream: await call("chat/completions", { ...chat, stream: true }),
        feedback: await call("feedback", { id, correction: "Noon." }),
        read: await call("memory"), export: await call("memory/export"), report: await call("learning"), write: await call("memory", entry),
        marked: await call("memory", entry, { "Content-Type": "application/json", "X-Requested-With": "autodidact" }),
        simple: await call("memory/import", entry, { "Content-Type": "text/plain" }),
    };
}"""

# Each location has only the directives that a manual would give, so Debian's defaults hold.
NGINX = """
daemon off; master_process off; pid {folder}/pid; error_log {folder}/log;
events {{}}
http {{
    access_log off; gzip on;
    client_body_temp_path {folder}/body; proxy_temp_path {folder}/proxy; fastcgi_temp_path {folder}/fastcgi;
    uwsgi_temp_path {folder}/uwsgi; scgi_temp_path {folder}/scgi;
    server {{
        listen 127.0.0.1:{port};
        location / {{ proxy_pass {url}; }}
        location /params/ {{ proxy_pass {url}/; include {root}/etc/nginx/proxy_params; }}
    }}
}}
"""


def run(chromium: Browser, command: str, scratch: str, nginx: str) -> None:
    with other_site() as origin:
        with serving(f"{command} --store '{scratch}/closed'") as url:
            widget(chromium, origin, url, is_allowed=False)
            if nginx:
                with proxy(nginx, scratch, url) as site:
                    proxied(chromium, f"{site}/", url, "")
                    # Without a token, the server cannot distinguish a forwarded host name from DNS rebinding.
                    page = opened(chromium, f"{site}/params/", "desk")
                    expect(page.locator("body")).to_contain_text("give the server a token or this site as --allow-origin")
                    page.context.close()
        with serving(f"{command} --store '{scratch}/open' --allow-origin {origin}") as url:
            widget(chromium, origin, url, is_allowed=True)
    print("a page of another origin chats and sends feedback only if it is allowed, and never reads or writes the memory")
    if nginx:
        with serving(f"{command} --store '{scratch}/proxied'", AUTODIDACT_API_TOKEN=TOKEN) as url, proxy(nginx, scratch, url) as site:
            proxied(chromium, f"{site}/params/", url, TOKEN)
        print("behind nginx the page is live, changes the memory, and explains a file that is too large")


class BlankPage(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!doctype html><title>Shop</title>")

    def log_message(self, *_: object) -> None:
        """Keeps requests out of the output."""


@contextlib.contextmanager
def other_site() -> Iterator[str]:
    """The origin of a site with a blank page."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), BlankPage) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://localhost:{server.server_port}"
        finally:
            server.shutdown()


def widget(chromium: Browser, origin: str, url: str, is_allowed: bool) -> None:
    answer = chat(url, "When is lunch?")
    page = chromium.new_page()
    page.goto(origin)
    found = page.evaluate(WIDGET, [url, answer["model"], answer["id"]])
    page.close()
    wanted = {name: 200 if is_allowed and name in ("chat", "stream", "feedback") else "blocked" for name in found}
    check(found == wanted, f"a page of another origin gets {found}")
    answers = [entry["answer"] for entry in sent(f"{url}/v1/memory")]
    check(answers == (["Noon."] if is_allowed else []), f"a page of another origin has left {answers} in the memory")


@contextlib.contextmanager
def proxy(root: str, scratch: str, url: str) -> Iterator[str]:
    """The address of an nginx in front of a server, under a host name other than localhost."""
    # nginx cannot choose a free port, so this socket reserves one; it does not listen, which lets nginx bind the same port.
    with socket.socket() as reserved:
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        port = reserved.getsockname()[1]
        folder = Path(scratch, f"nginx-{port}")
        folder.mkdir(exist_ok=True)
        (folder / "conf").write_text(NGINX.format(folder=folder, port=port, url=url, root=root))
        process = subprocess.Popen([f"{root}/usr/sbin/nginx", "-e", folder / "log", "-c", folder / "conf"])
        try:
            deadline = time.monotonic() + PATIENCE
            # nginx writes this file after it has begun to listen.
            while not (folder / "pid").exists():
                check(process.poll() is None and time.monotonic() < deadline, "nginx does not start")
                time.sleep(0.02)
            yield f"http://{SITE}:{port}"
        finally:
            process.terminate()
            process.wait()


def proxied(chromium: Browser, site: str, url: str, token: str) -> None:
    page = opened(chromium, site, "desk")
    if token:
        enter(page, token)
    # The event stream never ends, so its first event arrives only if nginx does not buffer it.
    expect(page.locator("#link")).to_have_text("Live")
    page.locator("#question").fill(f"Is this {site}?")
    page.keyboard.press("Enter")
    expect(page.locator("#generated")).to_have_attribute("aria-busy", "false")
    page.locator("#answer").fill("It is.")
    page.locator("#save").click()
    expect(page.locator("#found")).to_contain_text("It is.")
    check("memory" in chat(url, f"Is this {site}?", token=token), f"an answer that was saved at {site} is not given")
    view(page, "Memory")
    upload(page, "large.csv", "question,answer\n" + "Why?,Because.\n" * 80_000)
    expect(page.locator("#imported")).to_contain_text("413 Request Entity Too Large; raise its limit (client_max_body_size")
    close(page, f"at {site}")
