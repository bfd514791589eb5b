"""The servers, tabs and assertions that the checks of the page share."""

import contextlib
import json
import os
import re
import signal
import subprocess
import threading
import time
import urllib.request
from collections.abc import Iterator
from typing import Any

from playwright.sync_api import Browser, Locator, Page, Request, expect

SIZES = {"phone": (390, 844), "desk": (1440, 900)}
PLANTED = "<img src=x onerror=planted()>"
TOKEN = "planted-token"
OWNER_TOKEN = "planted-owner-token"
# Chromium resolves this name to loopback.
SITE = "bot.example"
# Only what hangs takes as long.
PATIENCE = 120


@contextlib.contextmanager
def serving(command: str, **variables: str) -> Iterator[str]:
    """The address of a server in a process of its own, which must end in order when it is asked to."""
    process = subprocess.Popen(
        ["bash", "-c", f"exec {command}"], env={**os.environ, **variables}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    )
    said: list[str] = []
    try:
        for line in process.stdout:
            said.append(line)
            if found := re.search(r"http://(127\.0\.0\.1|localhost):\d+", line):
                break
        else:
            raise SystemExit(f"error: the server does not start: {''.join(said)}")
        # Whoever is not read any more would be held up.
        reader = threading.Thread(target=lambda: said.extend(process.stdout), daemon=True)
        reader.start()
        yield found[0]
        started = time.monotonic()
        process.send_signal(signal.SIGTERM)
        code = process.wait(PATIENCE)
        took = time.monotonic() - started
        check(code == 0 and took < 10, f"the server ended with {code} after {took:.0f} s: {''.join(said)}")
    finally:
        if process.poll() is None:
            process.kill()
            process.wait()


def check(holds: object, said: str) -> None:
    if not holds:
        raise SystemExit(f"error: {said}")


REPLYING = """{
    const real = window.fetch, replies = REPLIES;
    window.fetch = async (path, options) => {
        const reply = replies[path.replace(/[?&]limit=.*/, "")];
        if (reply) return Response.json(reply);
        if (path !== "v1/learning/events") return real(path, options);
        const event = new TextEncoder().encode(`data: ${JSON.stringify(replies["v1/learning"])}\\n\\n`);
        // It never ends, as the server's.
        return new Response(new ReadableStream({ start: stream => stream.enqueue(event) }));
    };
}"""


def opened(chromium: Browser, url: str, size: str, scheme: str = "light", replies: dict[str, Any] | None = None) -> Page:
    """The page in a tab of its own, where every fault of it counts; `replies` replace the server's, by their paths."""
    width, height = SIZES[size]
    context = chromium.new_context(viewport={"width": width, "height": height}, color_scheme=scheme, reduced_motion="reduce")
    context.set_default_timeout(1000 * PATIENCE)
    page = context.new_page()
    page.faults = []
    page.on("pageerror", lambda error: page.faults.append(f"{error}"))
    page.on("console", lambda message: page.faults.append(message.text) if "Content Security Policy" in message.text else None)

    def check_marked(request: Request) -> None:
        if request.resource_type == "fetch" and request.headers.get("x-requested-with") != "autodidact":
            page.faults.append(f"{request.url} lacks X-Requested-With")

    page.on("request", check_marked)
    page.add_init_script("""
        window.violations = [];
        document.addEventListener("securitypolicyviolation", event => violations.push(event.violatedDirective + " " + event.blockedURI));
        window.planted = () => violations.push("a planted text has run");
    """)
    if replies:
        page.add_init_script(REPLYING.replace("REPLIES", json.dumps(replies)))
    page.goto(url)
    return page


def sound(page: Page, what: str) -> None:
    """Nothing has run that must not, and all can be read without scrolling sideways."""
    faults = page.faults + page.evaluate("violations")
    check(not faults, f"{what}: {faults}")
    check(page.locator("body img").count() == 0, f"{what}: a text has become a picture")
    wide = page.evaluate("[document.documentElement.scrollWidth, document.documentElement.scrollHeight, innerWidth, innerHeight]")
    check(wide[0] <= wide[2] and wide[1] <= wide[3], f"{what}: the page has {wide[:2]} pixels, the screen {wide[2:]}")
    sideways = page.locator("main, ol, ul, .scrolls, .side").evaluate_all(
        "all => all.filter(part => part.scrollWidth > part.clientWidth && getComputedStyle(part).overflowX !== 'visible')"
        ".map(part => part.id || part.className)"
    )
    check(not sideways, f"{what}: {sideways} scroll sideways")
    pale = page.evaluate(CONTRAST)
    check(not pale, f"{what}: too little contrast: {pale}")


# Every text that is shown, against the colour behind it (WCAG 2.2, 1.4.3).
CONTRAST = """() => {
    const numbers = color => color.match(/[\\d.]+/g).map(Number);
    const light = color => numbers(color).slice(0, 3).map(part => part / 255)
        .map(part => part <= .04045 ? part / 12.92 : ((part + .055) / 1.055) ** 2.4)
        .reduce((sum, part, place) => sum + part * [.2126, .7152, .0722][place], 0);
    const behind = element => {
        for (let at = element; at; at = at.parentElement) {
            const color = getComputedStyle(at).backgroundColor;
            if (numbers(color)[3] !== 0) return color;
        }
        return "rgb(255, 255, 255)";
    };
    return Array.from(document.querySelectorAll("body *")).flatMap(element => {
        const isText = Array.from(element.childNodes).some(node => node.nodeType === 3 && node.data.trim());
        if (!isText || !element.checkVisibility()) return [];
        const style = getComputedStyle(element);
        const pair = [light(element instanceof SVGElement ? style.fill : style.color), light(behind(element))];
        const ratio = (Math.max(...pair) + .05) / (Math.min(...pair) + .05);
        return ratio < 4.5 ? [`${ratio.toFixed(1)} ${element.textContent.slice(0, 40)}`] : [];
    });
}"""


def picture(page: Page, folder: str, name: str) -> None:
    if folder:
        os.makedirs(folder, exist_ok=True)
        page.screenshot(path=f"{folder}/{name}.png")


def sent(url: str, body: Any = None, token: str = "") -> Any:
    """The server's answer to a client's POST, or to its GET if there is no body."""
    headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {token}"} if token else {})
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request) as answer:
        return json.load(answer)


def reach(page: Page, selector: str) -> None:
    """Goes on by the tabulator until something has the focus, which must be seen."""
    target = page.locator(selector)
    for _ in range(200):
        page.keyboard.press("Tab")
        if target.evaluate("element => element === document.activeElement"):
            check(target.evaluate("element => getComputedStyle(element).outlineStyle") != "none", f"the focus on {selector} is not seen")
            return
    raise SystemExit(f"error: the tabulator does not reach {selector}")


def chat(url: str, question: str | list[str], system: str = "", user: str = "", token: str = "", **feedback: str) -> Any:
    """Asks a question, or the last of alternating turns, as a client does; sends the feedback if there is any, and returns the answer."""
    turns = [question] if isinstance(question, str) else question
    messages = [{"role": "system", "content": system}] if system else []
    messages += [{"role": ("user", "assistant")[place % 2], "content": text} for place, text in enumerate(turns)]
    named = {"user": user} if user else {}
    model = sent(f"{url}/v1/models", token=token)["data"][0]["id"]
    answer = sent(f"{url}/v1/chat/completions", {"model": model, "messages": messages, "max_tokens": 8} | named, token)
    if feedback:
        sent(f"{url}/v1/feedback", {"id": answer["id"]} | feedback | named, token)
    return answer


def view(page: Page, name: str) -> None:
    page.get_by_role("link", name=name).click()
    expect(page.locator(f"#{name.lower()}-view")).to_be_visible()


def press(within: Locator, label: str) -> None:
    within.get_by_role("button", name=label, exact=True).click()


def confirm(within: Locator, label: str) -> None:
    """Presses a button that must ask first, and presses it again."""
    press(within, label)
    asking = within.get_by_role("button", name="Press again")
    expect(asking).to_be_visible()
    # Two presses at once are one.
    within.page.wait_for_timeout(450)
    asking.click()


def enter(page: Page, token: str) -> None:
    expect(page.locator("#token")).to_be_focused()
    page.locator("#token").fill(token)
    page.keyboard.press("Enter")


def close(page: Page, what: str) -> None:
    sound(page, what)
    page.context.close()
