// The view of the training: accuracy, lessons, decisions and notes.
import { counted, fill, labelled, make, moment, page, passage, percent, set } from "./elements.js";
import { AccuracyPlot } from "./plot.js";
import { download } from "./requests.js";

const plot = new AccuracyPlot(page.plot, page.reading);

export function showLearning(report) {
    const subject = report.notes ? "notes" : "weights";
    const outcomes = {
        "refused": `The ${subject} that learned these were no better`,
        "rolled back": `The ${subject} that learned these are rolled back`,
        "replaced": "The notes that learned these are replaced",
    };
    const learned = outcomes[report.decisions[0]?.outcome] ?? "All are learned";
    const waiting = report.waiting === 0 ? learned : `${report.waiting.toLocaleString("en")} wait for the next run`;
    set(page.waiting, report.lessons.length === 0 || report.fallback ? "" : waiting);
    plot.show(report.accuracy, report.decisions.filter(decision => ["promoted", "rolled back"].includes(decision.outcome)));
    const disputes = report.disputes.map(question => ({ question }));
    fill(page.lessons, [...disputes, ...report.lessons], JSON.stringify, lessonRow);
    fill(page.decisions, report.decisions, JSON.stringify, decisionRow);
    set(page.subject, subject);
    page["notes-link"].hidden = !report.notes;
    fill(page.notes, report.notes ?? [], JSON.stringify, notesRow);
}

function notesRow({ application, summary, text, isCut }) {
    const button = make("button", "", "Download"), query = application ? `?${new URLSearchParams({ application })}` : "";
    button.addEventListener("click", () => download(`v1/learning/notes${query}`, "notes.md"));
    const whose = application === "none" ? "Requests without a system message" : application ? `Application ${application}` : "Everybody";
    const rest = isCut ? [make("p", "soft", "The download has the rest.")] : [];
    return make("li", "", make("div", "row", make("p", "", `${whose}: ${summary}`), button), make("pre", "", text), ...rest);
}

function lessonRow(lesson) {
    const said = labelled(["right", lesson.right, "right"], ["wrong", lesson.wrong, "wrong"]);
    const isDisputed = lesson.certainty === undefined;
    const about = isDisputed ? "people disagree, so it teaches nothing"
        : `${percent(lesson.certainty)} sure, ${counted(lesson.people, "person", "people")}`;
    return make("li", "", make("div", "row", passage(lesson.question, "asked"), make("p", "soft", about)), said);
}

function decisionRow(decision) {
    const by = decision.run ? `run ${decision.run}` : ["rolled back", "replaced"].includes(decision.outcome) ? "by hand" : "a round";
    return make(
        "li", decision.outcome === "promoted" ? "promoted" : "refused",
        make("div", "row", make("span", "outcome", decision.outcome), make("p", "soft", moment(decision.time))),
        passage(decision.reason), make("p", "soft", `${by}, then serving `, make("code", "", decision.weights)));
}

page.command.textContent = `curl ${new URL("v1/feedback", location.href)} \\
  -H 'Content-Type: application/json' \\
  -d '{"id": "ID OF THE ANSWER", "correction": "THE RIGHT ANSWER"}'`;
