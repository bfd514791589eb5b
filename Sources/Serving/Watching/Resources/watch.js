// The page's entry point: its header and its views.
import { showChanges } from "./changes.js";
import { watch } from "./connection.js";
import { twice } from "./controls.js";
import { counted, fill, make, page, sentence, set } from "./elements.js";
import { showFallback } from "./fallback.js";
import { showLearning } from "./learning.js";
import { showMemory } from "./memory.js";
import { showRewrites } from "./questions.js";
import { change } from "./requests.js";
import { expireScans, resumeScans } from "./scans.js";
import "./transfer.js";

function show(report) {
    document.title = `${report.model} · Autodidact`;
    page.page.classList.remove("unknown");
    set(page.model, report.model);
    if (!("answers" in report)) return showFallbackAlone(report);
    page.views.hidden = false;
    page.weights.parentElement.hidden = false;
    set(page.weights, report.weights);
    page.weights.title = report.weights;
    set(page.activity, report.activity);
    const disputed = report.disputed ? `, ${counted(report.disputed, "question")} disputed` : "";
    set(page.totals, `${counted(report.answers, "answer")}, ${counted(report.feedback, "piece", "pieces")} of feedback${disputed}`);
    set(page.warning, report.warning ? sentence(report.warning) : "");
    fill(page.access, report.access ?? [], String, rule => make("li", "", sentence(rule)));
    // A button that becomes disabled would lose the focus to the document.
    if (!report.canRollBack && document.activeElement === page.rollback) page.said.focus();
    page.rollback.disabled = !report.canRollBack;
    showLearning(report);
    showFallback(report);
    showMemory(report);
    showChanges(report);
    showRewrites(report);
    expireScans(false);
}

/** A server that does not learn has no other view. */
function showFallbackAlone(report) {
    page.views.hidden = true;
    page.weights.parentElement.hidden = true;
    showFallback(report);
    if (location.hash !== "#/fallback") location.replace("#/fallback");
}

/** Shows the view that the address names, or else the first. */
function showView() {
    const links = Array.from(page.views.children), current = links.find(link => link.hash === location.hash) ?? links[0];
    for (const link of links) {
        link.ariaCurrent = link === current ? "page" : null;
        page[`${link.dataset.view}-view`].hidden = link !== current;
    }
    resumeScans();
}

twice(page.rollback, "Press again to roll back", () =>
    change("POST", "v1/learning/rollback", null, answer => `The ${page.subject.textContent} ${answer.weights} answer again.`));
addEventListener("hashchange", showView);
showView();
watch(show);
