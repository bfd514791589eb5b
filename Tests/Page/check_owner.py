"""The owner's actions on the page, against the memory of a real server."""

import csv
import json
import time
from pathlib import Path

from browsing import OWNER_TOKEN, PLANTED, TOKEN, chat, check, close, confirm, enter, opened, picture, press, reach, sent, serving, view
from playwright.sync_api import Browser, Page, expect

SHOP = "You answer for a bicycle shop."


def run(chromium: Browser, command: str, scratch: str, folder: str) -> None:
    # Training would only take processor time.
    command += " --learn-after 10000"
    with serving(f"{command} --store '{scratch}/owner'") as url:
        page = opened(chromium, url, "desk")
        expect(page.locator("#access")).to_contain_text("Every client can read and edit the whole memory")
        for step in (questions, trial, disputes, files, search, proposals):
            step(page, url)
            picture(page, folder, f"owner-{step.__name__}")
        close(page, "the owner's actions")
        print("the owner answers questions, tries them, settles disputes, imports, searches, decides proposals and undoes changes")
        held_back(chromium, url)
        print("the page fills itself without its event stream, and scans at most every three seconds")
    tokens = {"AUTODIDACT_API_TOKEN": TOKEN, "AUTODIDACT_OWNER_TOKEN": OWNER_TOKEN}
    with serving(f"{command} --store '{scratch}/private' --private-memory", **tokens) as url:
        page = opened(chromium, url, "phone")
        for step in (owners_token, private, export, forget_user):
            step(page, url)
            picture(page, folder, f"owner-{step.__name__}")
        close(page, "with an owner's token")
    print("the page asks for the owner's token, keeps a private question to its user, exports, and forgets a user")


def remembered(url: str, question: str, **asker: str) -> str | None:
    """The answer that a client gets from the memory; None if the model answers."""
    answer = chat(url, question, **asker)
    return answer["choices"][0]["message"]["content"] if "memory" in answer else None


def questions(page: Page, url: str) -> None:
    for question in ["Do you ship?", "do you ship", "Do you ship?", "Is it raining?"]:
        chat(url, question, SHOP)
    rows = page.locator("#unanswered > li")
    expect(rows).to_contain_text(["3 times", "1 time"])
    press(rows.first, "Answer")
    expect(page.locator("#question")).to_have_value("Do you ship?")
    expect(page.locator("#reach")).to_contain_text("all users of application ")
    page.keyboard.type("Ye")
    chat(url, "Any discount?", SHOP, "ann", correction="5 %")
    expect(page.locator("#disliked")).to_contain_text("Any discount?")
    page.keyboard.type("s.")
    # A draft is not dropped at the first press.
    press(rows.filter(has_text="raining"), "Answer")
    expect(page.locator("#answer")).to_have_value("Yes.")
    press(page.locator("#trial"), "Try")
    expect(page.locator("#unknown")).to_contain_text("does not know this application's system message")
    expect(page.locator("#generated")).to_have_attribute("aria-busy", "false")
    page.locator("#save").click()
    expect(page.locator("#found")).to_contain_text("Yes.")
    check(remembered(url, "Do you ship?", system=SHOP) == "Yes.", "the application does not get the owner's answer")
    check(remembered(url, "Do you ship?", system="Other.") is None, "another application gets the owner's answer")
    confirm(rows.filter(has_text="raining"), "Forget")
    expect(rows.filter(has_text="raining")).to_have_count(0)
    page.locator("#show-disliked + span").click()
    press(page.locator("#disliked"), "Answer")
    expect(page.locator("#answer")).to_have_value("5 %")


def trial(page: Page, url: str) -> None:
    press(page.locator("#trial"), "Clear")
    expect(page.locator("#reach")).to_contain_text("will reach everybody")
    page.keyboard.type("Where are you?")
    page.keyboard.press("Enter")
    expect(page.locator("#verdict")).to_contain_text("The memory has no answer")
    expect(page.locator("#generated")).to_have_attribute("aria-busy", "false")
    reach(page, "#answer")
    page.keyboard.type("Here.")
    page.keyboard.press("Control+Enter")
    expect(page.locator("#verdict")).to_contain_text("the same question")
    expect(page.locator("#found .audience")).to_have_text("for everybody")
    check(remembered(url, "where are you", system="Other.") == "Here.", "an answer for everybody does not reach an application")

    page.locator("#application").select_option("typed")
    page.locator("#system").fill("Be brief.")
    page.locator("#question").fill("Where are you now?")
    with page.expect_response("**/v1/chat/completions") as asked:
        page.keyboard.press("Enter")
    check(asked.value.request.post_data_json["messages"][0] == {"role": "system", "content": "Be brief."}, "the system message is not sent")
    expect(page.locator("#generated")).to_have_attribute("aria-busy", "false")
    check(asked.value.ok and bool(page.locator("#response").text_content()), "the page does not show the model's answer")
    check(all(listed["question"] != "Where are you now?" for listed in sent(f"{url}/v1/questions")), "a trial counts as a user's question")
    expect(page.locator("#unknown")).to_be_empty()
    expect(page.locator("#nearest")).to_contain_text("Where are you?")
    page.locator("#user").fill("bob")
    page.locator("#answer").fill("Home.")
    expect(page.locator("#reach")).to_contain_text("only user “bob” in requests with this system message")
    page.locator("#save").click()
    expect(page.locator("#found .audience")).to_contain_text("for user “bob” in application ")
    answers = [remembered(url, "Where are you now?", system="Be brief.", user=user) for user in ("bob", "eve")]
    check(answers == ["Home.", None], f"bob and eve get {answers}")


def disputes(page: Page, url: str) -> None:
    def dispute(question: str) -> None:
        # Both ask first, since a correction of the other's answer would outweigh that.
        for colour, answer in [(colour, chat(url, question)) for colour in ("Red.", "Blue.")]:
            sent(f"{url}/v1/feedback", {"id": answer["id"], "correction": colour, "user": f"{colour} {question}"})

    for question in ("Frame colour?", "Bell colour?"):
        dispute(question)
    page.locator("#show-disputes + span").click()
    rows = page.locator("#disputes > li")
    press(rows.filter(has_text="Frame"), "Write an answer")
    page.keyboard.type("Gre")
    dispute("Tyre colour?")
    expect(rows).to_have_count(3)
    page.keyboard.type("en.")
    page.keyboard.press("Control+Enter")
    expect(rows).to_have_count(2)
    confirm(rows.filter(has_text="Bell").locator("li", has_text="Blue."), "Choose")
    expect(rows).to_have_count(1)
    confirm(rows, "Forget")
    expect(rows).to_have_count(0)
    answers = [remembered(url, f"{part} colour?") for part in ("Frame", "Bell", "Tyre")]
    check(answers == ["Green.", "Blue.", None], f"after the disputes the memory answers {answers}")


def upload(page: Page, name: str, text: str) -> None:
    page.locator("#file").set_input_files({"name": name, "mimeType": "text/csv", "buffer": text.encode()})
    press(page.locator("#import"), "Import")


def files(page: Page, url: str) -> None:
    view(page, "Memory")
    upload(page, "bad.jsonl", '{"question": "A?", "answer": "B."}\n{"question": \n')
    expect(page.locator("#imported")).to_contain_text("Refused: bad.jsonl")
    page.get_by_text("Other column names").click()
    page.locator("#question-column").fill("left")
    page.locator("#answer-column").fill("right")
    upload(page, "a & b.csv", "left,right\nWho are you?,A bot.\n")
    expect(page.locator("#imported")).to_contain_text("a & b.csv: 1 added, 0 replaced")
    expect(page.locator("#memory")).to_contain_text("A bot.")
    confirm(page.locator("#changes li", has_text="a & b.csv"), "Undo")
    expect(page.locator("#changes")).to_contain_text("undone")
    expect(page.locator("#memory")).not_to_contain_text("A bot.")


def search(page: Page, url: str) -> None:
    chat(url, ["Is my bike ready?", "Which one?", "The tandem"], correction="Soon.")
    upload(page, "parts.csv", "question,answer\n" + "".join(f"Price of part {number}?,{number} euros\n" for number in range(60)))
    rows, words = page.locator("#memory > li"), page.locator("#words")
    expect(rows).to_have_count(50)
    total = sent(f"{url}/v1/learning")["entries"]
    expect(page.locator("#entries")).to_have_text(f"{total} entries")
    page.locator("#older").click()
    expect(rows).to_have_count(total)
    expect(page.locator("#older")).to_be_hidden()
    words.fill("tandem")
    expect(rows).to_have_count(1)
    expect(rows.locator(".audience")).to_have_text("for requests without a system message")
    rows.get_by_text("Only in this conversation of 3 turns").click()
    expect(rows.get_by_text("Which one?")).to_be_visible()
    # An edit outlasts its entry's place in the list.
    press(rows, "Edit")
    rows.locator("textarea").fill("Tomorrow.")
    words.fill("no & such+thing")
    expect(page.locator("#matches")).to_contain_text("0 entries")
    expect(rows.locator("textarea")).to_have_value("Tomorrow.")
    press(rows, "Cancel")
    words.fill("")


def proposals(page: Page, url: str) -> None:
    """One user teaches five answers alone, and is contradicted wherever others have a say."""
    for number in range(5):
        chat(url, f"Rule {number}?", "Rules.", "troll", correction="No.")
    for number in range(8):
        for user in ("troll", "fay", "gil", "hal"):
            chat(url, f"Size {number}?", "Rules.", user, correction="0" if user == "troll" else "28")
    proposed, history = page.locator("#proposed"), page.locator("#changes li", has_text="troll")
    expect(proposed).to_contain_text("1 proposal waits")
    expect(proposed).to_contain_text("user 'troll'")
    press(proposed, "Decline")
    expect(proposed).to_be_hidden()
    for label, state, answer in (("Apply", "applied", None), ("Undo", "undone", "No.")):
        press(history, label)
        expect(history).to_contain_text(state)
        check(remembered(url, "Rule 0?", system="Rules.") == answer, f"the change is not {state}")


def held_back(chromium: Browser, url: str) -> None:
    page = opened(chromium, "about:blank", "desk")
    held, scans, started = [], [], time.monotonic()
    page.route("**/v1/learning/events", lambda route: held.append(route))
    page.on("request", lambda request: scans.append(request) if "kind=unanswered" in request.url else None)
    page.goto(url)
    expect(page.locator("#unanswered li").first).to_be_visible()
    chat(url, "Anybody there?")
    expect(page.locator("#unanswered")).to_contain_text("Anybody there?")
    expect(page.locator("#link")).to_have_text("Updated every 3 s")
    # As twenty new reports would.
    for _ in range(20):
        page.evaluate("import('./scans.js').then(scans => scans.expireScans(false))")
    check(len(scans) <= 1 + (time.monotonic() - started) / 3, f"{len(scans)} scans are too many")
    for route in held:
        route.abort()
    close(page, "without the event stream")


def owners_token(page: Page, url: str) -> None:
    expect(page.locator("#door")).to_contain_text("The owner's bearer token")
    for token, refusal in (("wrong", "not the owner's token"), (TOKEN, "can only chat")):
        enter(page, token)
        expect(page.locator("#refusal")).to_contain_text(refusal)
    chat(url, f"My balance? {PLANTED}", SHOP, "ann/1", TOKEN)
    enter(page, OWNER_TOKEN)
    expect(page.locator("#link")).to_have_text("Live")


def private(page: Page, url: str) -> None:
    press(page.locator("#unanswered"), "Answer")
    expect(page.locator("#reach")).to_contain_text("only user “ann/1” in application ")
    page.keyboard.type("12.")
    page.locator("#user").fill("")
    expect(page.locator("#reach")).to_contain_text("private conversation of user “ann/1”")
    page.locator("#save").click()
    expect(page.locator("#save")).to_have_text("Press again to share it")
    page.locator("#user").fill("ann/1")
    press(page.locator("#correction"), "Save for this user")
    expect(page.locator("#found")).to_contain_text("12.")
    answers = [remembered(url, f"My balance? {PLANTED}", system=SHOP, user=user, token=TOKEN) for user in ("ann/1", "bob")]
    check(answers == ["12.", None], f"ann and bob get {answers}")


def export(page: Page, url: str) -> None:
    view(page, "Memory")
    for kind in ("jsonl", "csv"):
        with page.expect_download() as download:
            page.locator(f"#export-{kind}").click()
        lines = Path(download.value.path()).read_text(encoding="utf-8-sig").splitlines()
        rows = csv.DictReader(lines) if kind == "csv" else map(json.loads, lines)
        found = (download.value.suggested_filename, [(row["answer"], row["user"]) for row in rows])
        check(found == (f"memory.{kind}", [("12.", "ann/1")]), f"the export is {found}")


def forget_user(page: Page, url: str) -> None:
    expect(page.locator("#memory li")).to_have_count(1)
    page.locator("#forgotten").fill("ann/1")
    confirm(page.locator("form:has(#forgotten)"), "Forget")
    expect(page.locator("#said")).to_have_text("User “ann/1” is forgotten, with 1 entry.")
    expect(page.locator("#memory li")).to_have_count(0)
