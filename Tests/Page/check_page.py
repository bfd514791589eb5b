"""The page of a server that learns, in a real browser. Called by Scripts/page."""

import json
import os
import re
import sys
import tempfile
import time
import urllib.request

import check_owner
import check_sites
from browsing import PATIENCE, PLANTED, SITE, SIZES, TOKEN, check, opened, picture, reach, sent, serving, sound, view
from playwright.sync_api import expect, sync_playwright


def main(browser, command, folder, nginx):
    expect.set_options(timeout=1000 * PATIENCE)
    with sync_playwright() as playwright, tempfile.TemporaryDirectory() as scratch:
        # Chromium's sandbox does not run as root, and nothing is opened here but the server under test.
        options = ["--no-sandbox"] if os.geteuid() == 0 else []
        chromium = playwright.chromium.launch(executable_path=browser, args=[*options, f"--host-resolver-rules=MAP {SITE} 127.0.0.1"])
        with serving(f"{command} --store '{scratch}/page'") as url:
            for size in SIZES:
                for scheme in ("light", "dark"):
                    served_as_it_is(chromium, url, size, scheme, folder)
                    full(chromium, url, size, scheme, folder)
            fallback_alone(chromium, url, folder)
            print("policy kept, texts stay texts, no horizontal scrolling, contrast of 4.5:1: phone and desk, light and dark")
            keyboard(chromium, url)
            print("rolled back, edited and forgotten by keyboard alone")
            taught(chromium, url)
            print("what the server was taught is on its page, and can be changed and forgotten there")
            # It is still open when the server is asked to end, and must not hold it up.
            watching = opened(chromium, url, "desk")
            expect(watching.locator("#link")).to_have_text("Live")
        expect(watching.locator("#link")).to_contain_text("next try")
        print("an open page does not hold up the end of the server, and says that it has gone")
        with serving(f"{command} --store '{scratch}/page'", AUTODIDACT_API_TOKEN=TOKEN) as url:
            token(chromium, url)
        print("the page asks for the token, and keeps it while the tab is open")
        check_owner.run(chromium, command, scratch, folder)
        check_sites.run(chromium, command, scratch, nginx)
        chromium.close()


def served_as_it_is(chromium, url, size, scheme, folder):
    page = opened(chromium, url, size, scheme)
    expect(page.locator("#link")).to_have_text("Live")
    with urllib.request.urlopen(f"{url}/v1/learning") as answer:
        report = json.load(answer)
    expect(page.locator("#model")).to_have_text(report["model"])
    expect(page.locator("#weights")).to_have_text(report["weights"])
    sound(page, f"{size}, {scheme}, as served")
    picture(page, folder, f"served-{size}-{scheme}")
    page.context.close()


def full(chromium, url, size, scheme, folder):
    page = opened(chromium, url, size, scheme, everything())

    def look(*names):
        for name in names:
            expect(page.locator(f"#{name}")).to_be_visible()
            expect(page.locator(f"#{name}")).to_contain_text(PLANTED)
        sound(page, f"{size}, {scheme}, {names[0]}")
        picture(page, folder, f"full-{size}-{scheme}-{names[0]}")

    look("unanswered", "proposals", "warning")
    for name in ("disputes", "disliked"):
        page.locator(f"#show-{name} + span").click()
        look(name)
    page.locator("#disliked").get_by_role("button", name="Answer").first.click()
    page.get_by_role("button", name="Try").click()
    look("found", "nearest", "reach")
    expect(page.locator("#verdict")).to_contain_text("by meaning. An answer by meaning needs a similarity of 0.85")
    expect(page.locator("#found")).to_contain_text("similarity 0.91")
    view(page, "Memory")
    look("memory", "changes", "access")
    view(page, "Learning")
    expect(page.locator("#plot svg")).to_be_visible()
    look("lessons")
    if size == "phone":
        page.locator("#show-decisions + span").click()
    look("decisions")
    view(page, "Fallback")
    expect(page.locator("#promise")).to_contain_text("At least 96")
    for name, reading in (("share", "200 requests"), ("agreement", "25 audits"), ("saved", "1.2M")):
        expect(page.locator(f"#{name}-plot polyline")).to_be_attached()
        expect(page.locator(f"#{name}-reading")).to_contain_text(reading)
    sound(page, f"{size}, {scheme}, fallback")
    picture(page, folder, f"full-{size}-{scheme}-fallback")
    page.context.close()


def fallback_alone(chromium, url, folder):
    """The page of a server that has a fallback, and does not learn."""
    report = {"model": PLANTED, "fallback": everything()["v1/learning"]["fallback"]}
    page = opened(chromium, url, "desk", replies={"v1/learning": report})
    expect(page.locator("#share-plot polyline")).to_be_attached()
    expect(page.locator("#promise")).to_be_visible()
    for name in ("views", "rollback", "questions-view"):
        expect(page.locator(f"#{name}")).to_be_hidden()
    sound(page, "fallback alone")
    picture(page, folder, "fallback-alone")
    page.context.close()


def keyboard(chromium, url):
    page = opened(chromium, url, "desk", replies=everything())
    asked = []
    page.on("request", lambda request: asked.append(request.url) if request.method != "GET" else None)
    expect(page.locator("#rollback")).to_be_enabled()
    reach(page, "#rollback")
    page.keyboard.press("Enter")
    expect(page.locator("#rollback")).to_have_text("Press again to roll back")
    page.keyboard.press("Escape")
    expect(page.locator("#rollback")).to_have_text("Roll back")
    check(not asked, f"one press was enough: {asked}")
    page.keyboard.press("Enter")
    # Two presses at once are one.
    page.wait_for_timeout(500)
    # A server that has learned nothing yet has nothing to go back to, and must say so to its own page.
    changed(page, "Enter", "POST", f"{url}/v1/learning/rollback", (200, 409))

    reach(page, "a:text('Memory')")
    page.keyboard.press("Enter")
    reach(page, "#memory li:first-child button:text('Edit')")
    page.keyboard.press("Enter")
    page.keyboard.type(" and more")
    changed(page, "Control+Enter", "PATCH", f"{url}/v1/memory/900000001", (404,))
    # What was not taken stays there to be sent again.
    expect(page.locator("#memory textarea")).to_have_value(f"{PLANTED} and more")
    page.keyboard.press("Escape")
    expect(page.locator("#memory form")).to_have_count(0)
    reach(page, "#memory li:first-child button:text('Forget')")
    page.keyboard.press("Space")
    page.wait_for_timeout(500)
    changed(page, "Space", "DELETE", f"{url}/v1/memory/900000001", (404,))

    reach(page, "a:text('Learning')")
    page.keyboard.press("Enter")
    reach(page, "#plot")
    page.keyboard.press("Home")
    expect(page.locator("#reading")).to_contain_text("50")
    check(not page.faults, f"by keyboard: {page.faults}")
    page.context.close()


def taught(chromium, url):
    """The server's own memory: an answer is corrected by a client, changed on the page, and forgotten there."""
    with urllib.request.urlopen(f"{url}/v1/models") as answer:
        model = json.load(answer)["data"][0]["id"]
    question = [{"role": "user", "content": f"When do you close? {PLANTED}"}]
    answer = sent(f"{url}/v1/chat/completions", {"model": model, "messages": question, "max_tokens": 8})
    page = opened(chromium, url, "desk")
    expect(page.locator("#link")).to_have_text("Live")
    sent(f"{url}/v1/feedback", {"id": answer["id"], "correction": "At 6."})
    view(page, "Memory")
    entry = page.locator("#memory li")
    expect(entry).to_contain_text("At 6.")
    expect(page.locator("#lessons li")).to_contain_text(PLANTED)
    sound(page, "what was taught")
    entry.get_by_text("Edit").click()
    page.keyboard.press("Control+A")
    page.keyboard.type("At 7.")
    memory = re.compile(f"{re.escape(url)}/v1/memory/[0-9]+")
    changed(page, "Control+Enter", "PATCH", memory, (200,), "answer is kept")
    expect(entry).to_contain_text("At 7.")
    reach(page, "#memory li button:text('Forget')")
    page.keyboard.press("Enter")
    page.wait_for_timeout(500)
    changed(page, "Enter", "DELETE", memory, (200,), "is forgotten")
    expect(entry).to_have_count(0)
    expect(page.locator("#lessons li")).to_have_count(0)
    check(not page.faults, f"what was taught: {page.faults}")
    page.context.close()


def changed(page, key, method, url, statuses, done="answer again"):
    """Presses a key that asks for a change: the server must take the page for its own, and the page must say what came of it."""
    with page.expect_response(lambda answer: answer.request.method == method) as asked:
        page.keyboard.press(key)
    answer = asked.value
    is_expected = re.fullmatch(url, answer.url) and answer.status in statuses
    check(is_expected, f"{method} {answer.url} is answered {answer.status}: {answer.text()}")
    said = done if answer.ok else json.loads(answer.text())["error"]["message"]
    expect(page.locator("#said")).to_contain_text(said)


def token(chromium, url):
    page = opened(chromium, url, "phone")
    expect(page.locator("#token")).to_be_focused()
    sound(page, "the question for the token")
    page.keyboard.type("wrong")
    page.keyboard.press("Enter")
    expect(page.locator("#refusal")).to_contain_text("not the server's")
    page.keyboard.type(TOKEN)
    page.keyboard.press("Enter")
    expect(page.locator("#link")).to_have_text("Live")
    page.reload()
    expect(page.locator("#link")).to_have_text("Live")
    check(not page.faults, f"with a token: {page.faults}")
    page.context.close()


def everything():
    """Replies with a lot of everything, and markup wherever models and people write."""
    now = time.time()
    long = "You answer for a bicycle shop.\n\n" + "My chain skips on the smallest sprocket. " * 30
    questions = [PLANTED, long, "word" * 100] + [f"What is 17 × {number}?" for number in range(20)]
    report = {
        "model": "seedling", "weights": "fp_" + "9c41e07ab2d35f18" * 4, "answers": 18204, "feedback": 613, "waiting": 38,
        "activity": f"learns from 40 lessons {PLANTED}", "canRollBack": True, "disputed": 2,
        "disputes": [f"Who is right? {PLANTED}", long],
        "accuracy": [
            {"time": now - 5000 * (40 - place), "judged": 30, "estimate": 0.5 + place / 100, "low": 0.4 + place / 120,
             "high": 0.6 + place / 110, "weights": "fp_1"} for place in range(40)],
        "lessons": [
            {"question": question, "right": None if place == 3 else question, "wrong": PLANTED, "certainty": 0.9, "people": place,
             "time": now} for place, question in enumerate(questions)],
        "decisions": [
            {"time": now - 30000 * place, "run": None if place % 3 else PLANTED, "outcome": outcome, "reason": f"{PLANTED} {long}",
             "weights": "fp_1"} for place, outcome in enumerate(["promoted", "refused", "rolled back", "promoted", "failed"])],
        "entries": 23, "proposals": 1, "access": [f"every client can teach {PLANTED}"], "warning": f"the encoder failed: {PLANTED}",
    }
    report["fallback"] = {
        "sure": 0.96, "isAudited": True, "holds": True, "requests": 8000, "local": 5000,
        "share": [{**point, "n": 200} for point in report["accuracy"]],
        "agreement": [{**point, "n": 25} for point in report["accuracy"][::5]],
        "saved": [{"time": point["time"], "tokens": 30_000 * (place + 1)} for place, point in enumerate(report["accuracy"])],
    }
    dialogue = [{"speaker": "user", "text": long}, {"speaker": "assistant", "text": PLANTED}, {"speaker": "user", "text": "Yes"}]
    audiences = [{"application": "9c41e07ab2d35f189c41e07a", "user": PLANTED, "dialogue": dialogue}, {"application": "none"}, {}]
    entries = [
        {"id": 900_000_001 + place, "question": question, "answer": PLANTED, "origin": f"correction by {PLANTED}", "time": now,
         "standing": "on trial", "uses": place, **audiences[place % 3]} for place, question in enumerate(questions)]
    asked = [
        {"id": f"{place}", "question": question, "count": 30 - place, "time": now, "answer": question, "correction": PLANTED,
         **audiences[place % 2]} for place, question in enumerate(questions)]
    sides = [{"answer": answer, "right": 2, "wrong": 1} for answer in questions[:3]]
    return {
        "v1/learning": report, "v1/memory": entries, "v1/questions?kind=unanswered": asked, "v1/questions?kind=disliked": asked,
        "v1/disputes": [{"id": f"{place}", "question": questions[place], "answers": sides, **audiences[place]} for place in range(3)],
        "v1/changes": [
            {"id": place, "kind": "distrust", "state": state, "time": now, "entries": 85, "summary": f"set aside 85 entries of {PLANTED}"}
            for place, state in enumerate(["proposed", "applied", "declined", "undone"])],
        "v1/memory/try": {
            "entry": entries[0], "match": "meaning", "similarity": 0.912, "threshold": 0.85,
            "nearest": [{"entry": entry, "similarity": 0.7} for entry in entries[:5]]},
    }


if __name__ == "__main__":
    main(*sys.argv[1:])
