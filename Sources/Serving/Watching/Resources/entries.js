// The row of a memory entry, which can be edited and forgotten.
import { audienceLabel } from "./audience.js";
import { button, editAnswer, tools } from "./controls.js";
import { counted, labelled, make, moment, passage } from "./elements.js";
import { change } from "./requests.js";

/** The conversation that an entry or a dispute belongs to, folded; nothing if that is only its question. */
export function dialogueOf({ dialogue }) {
    if (!dialogue) return "";
    const turns = dialogue.map(turn => [turn.speaker, turn.calls?.length ? `${turn.text} ${JSON.stringify(turn.calls)}` : turn.text]);
    const title = make("summary", "", `Only in this conversation of ${counted(dialogue.length, "turn")}`);
    return make("details", "dialogue", title, labelled(...turns));
}

/** Returns the row of an entry, with further buttons; its `show` takes the entry's current state. */
export function entryRow(first, ...buttons) {
    const path = `v1/memory/${first.id}`;
    const answer = make("dd", ""), about = make("p", "soft"), asked = passage(first.question, "asked");
    const right = make("dl", "", make("dt", "right", "right"), answer);
    let entry;
    const edit = button("Edit", () => editAnswer(right, edit, entry.answer, async text => {
        const kept = await change("PATCH", path, { answer: text }, () => "The new answer is kept.");
        if (kept) row.show({ ...entry, answer: text });
        return kept;
    }));
    const forget = button("Forget", async () => {
        const done = () => "The entry is forgotten, and all that it could teach.";
        if (await change("DELETE", path, null, done)) row.querySelector("form")?.remove();
    }, "Press again to forget");
    const row = make(
        "li", "", make("div", "row", asked, audienceLabel(first, "for")), dialogueOf(first), right,
        tools(asked, about, ...buttons, edit, forget));

    row.show = now => {
        if (entry?.answer !== now.answer) answer.replaceChildren(passage(now.answer));
        entry = now;
        const format = now.format ? ", only as JSON" : "";
        about.textContent = `${now.standing}, used ${counted(now.uses, "time")}, ${now.origin}, ${moment(now.time)}${format}`;
    };
    row.show(first);
    return row;
}
