// The changes of many entries at once: proposals, and the history with undo.
import { button, tools } from "./controls.js";
import { counted, fill, make, moment, page, passage, sentence, set } from "./elements.js";
import { change, read } from "./requests.js";
import { Scan } from "./scans.js";

let proposals = 0;

new Scan(() => proposals > 0 || !page.proposed.hidden || !page["memory-view"].hidden, async () => {
    const changes = await read("v1/changes"), open = changes.filter(({ state }) => state === "proposed");
    const name = ({ id, state, summary }) => `${id} ${state} ${summary}`;
    fill(page.proposals, open, name, changeRow);
    fill(page.changes, changes.filter(({ state }) => state !== "proposed"), name, changeRow);
    set(page["proposed-title"], `${counted(open.length, "proposal waits", "proposals wait")} for your decision`);
    page.proposed.hidden = open.length === 0;
});

export function showChanges(report) {
    proposals = report.proposals ?? 0;
}

function changeRow({ id, kind, state, time, summary }) {
    const decide = (label, question) => button(label, () => change(
        "POST", `v1/changes/${id}/${label.toLowerCase()}`, null, now => sentence(`${now.state}: ${now.summary}`)), question);
    // An import that was undone cannot be applied again; all other decisions can be reversed.
    const buttons = state === "proposed" ? [decide("Apply"), decide("Decline")]
        : state === "applied" ? [decide("Undo", kind === "import" ? "Press again to undo" : null)]
        : kind === "import" ? [] : [decide("Apply")];
    const text = passage(sentence(summary)), remark = state === "proposed" ? "; it can be undone" : "";
    return make("li", "", text, tools(text, make("p", "soft", `${state}, ${moment(time)}${remark}`), ...buttons));
}
