// The box in which the owner tries a question and writes its answer.
import { audienceName, chooseAudience, chosenAudience, rememberSystem } from "./audience.js";
import { button, twice } from "./controls.js";
import { fill, make, page, set } from "./elements.js";
import { entryRow } from "./entries.js";
import { Refusal, ask, change, events, failure, read, server } from "./requests.js";

/** Ends the requests of the trial that is shown; null if none is. */
let trial = null;
/** The user from whose private question or entry the texts in the box come. */
let confidant = null;
/** The answer as it was last filled in or saved. */
let unedited = "";

/** The question of a button that would replace an answer which the owner has written and not saved; null if there is no such answer. */
export const askIfDraft = () => page.answer.value.trim() !== "" && page.answer.value !== unedited ? "Press again to drop your draft" : null;

/** Fills the box with an open question, for the audience that it came from. */
export function takeQuestion(question) {
    page.question.value = question.question;
    page.answer.value = unedited = question.correction ?? "";
    confidant = question.user ?? null;
    chooseAudience(question);
    reset();
    page.answer.focus();
    page.save.scrollIntoView({ block: "nearest" });
}

const isWidened = () => confidant !== null && chosenAudience().user !== confidant;

/** States whom the answer will reach. */
function showReach() {
    const audience = chosenAudience(), name = audienceName(audience), isAll = name === "everybody";
    const whom = isAll ? "everybody: all users of all applications" : audience.user ? `only ${name}` : `all users of ${name}`;
    const caution = isWidened() ? ` It comes from a private conversation of user “${confidant}”.` : "";
    page.reach.replaceChildren("This answer will reach ", make("strong", "", whom), `.${caution}`);
    page.reach.className = isAll || caution ? "notice caution" : "notice";
    set(page.save, `Save for ${isAll ? name : audience.user ? "this user" : "these requests"}`);
}

/** Removes the outcome of a trial, which holds only for its question and audience. */
function reset() {
    trial?.abort();
    trial = null;
    page.outcome.hidden = page.neighbours.hidden = true;
    set(page["trial-fault"], "");
    showReach();
}

function useAnswer(text, user) {
    page.answer.value = unedited = text;
    confidant = user ?? confidant;
    showReach();
    page.answer.focus();
}

function foundRow({ entry }) {
    let current;
    const row = entryRow(entry, button("Use", () => useAnswer(current.answer, current.user), askIfDraft));
    const { show } = row, likeness = row.insertBefore(make("p", "soft"), row.lastChild);
    row.show = now => {
        // The row passes a bare entry after an edit.
        show(current = now.entry ?? now);
        if (now.entry) set(likeness, now.similarity === undefined ? "" : `similarity ${now.similarity.toFixed(2)}`);
    };
    return row;
}

/** Shows the memory's answer to the question in the box, and returns its entry if there is one. */
async function askMemory(signal) {
    const body = { question: page.question.value, ...chosenAudience() };
    const { entry, match, similarity, threshold, nearest } = await read("v1/memory/try", { method: "POST", body, signal });
    const needed = threshold === undefined ? "" : ` An answer by meaning needs a similarity of ${threshold.toFixed(2)}.`;
    const how = match === "exact" ? "The memory answers: it has the same question." : `The memory answers by meaning.${needed}`;
    const place = body.application || body.system ? "" : " Tried without a system message.";
    set(page.verdict, `${entry ? how : `The memory has no answer.${needed}`}${place}`);
    const others = nearest.filter(near => near.entry.id !== entry?.id);
    fill(page.found, entry ? [{ entry, similarity }] : [], found => found.entry.id, foundRow);
    fill(page.nearest, others, near => near.entry.id, foundRow);
    page.neighbours.hidden = others.length === 0;
    if (entry) page.generated.hidden = true;
    page.outcome.hidden = false;
    return entry;
}

/** Shows the model's answer as it is written. */
async function askModel(signal) {
    const { application, system, user } = chosenAudience(), isUnknown = application && application !== "none" && !system;
    const messages = [...system ? [{ role: "system", content: system }] : [], { role: "user", content: page.question.value }];
    const note = "The page does not know this application's system message, so the model answers without it.";
    set(page.unknown, isUnknown ? `${note} Type it under “For” to see the real answer.` : "");
    page.response.replaceChildren();
    page.generated.hidden = false;
    page.generated.ariaBusy = "true";
    const body = { model: page.model.textContent, messages, user, stream: true };
    for await (const { data } of events(await ask("v1/chat/completions", { method: "POST", body, signal }))) {
        for (const chunk of data.filter(text => text !== "[DONE]").map(text => JSON.parse(text))) {
            if (chunk.error) throw new Refusal(chunk.error.message);
            page.response.append(chunk.choices[0]?.delta.content ?? "");
        }
    }
    page.generated.ariaBusy = "false";
}

/** Runs a step of the trial, and shows its failure unless the trial was ended. */
async function attempt(step) {
    const { signal } = trial;
    try {
        await step(signal);
    } catch (error) {
        if (signal.aborted) return;
        page.generated.hidden = true;
        set(page["trial-fault"], failure(error));
    }
}

function start(step) {
    reset();
    trial = new AbortController();
    page.generated.hidden = true;
    return attempt(step);
}

page.trial.addEventListener("input", reset);
page.trial.addEventListener("submit", event => {
    event.preventDefault();
    start(async signal => await askMemory(signal) ?? askModel(signal));
});
page.question.addEventListener("keydown", event => {
    if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    page.trial.requestSubmit();
});
page.answer.addEventListener("keydown", event => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) page.save.click();
});
twice(page.use, askIfDraft, () => useAnswer(page.response.textContent, chosenAudience().user));
twice(page.clear, askIfDraft, () => {
    takeQuestion({ question: "" });
    page.question.focus();
});
twice(page.save, () => isWidened() ? "Press again to share it" : null, async () => {
    if (!page.trial.reportValidity()) return;
    const body = { question: page.question.value, answer: page.answer.value, ...chosenAudience() };
    const saved = await change("POST", "v1/memory", body, entry => `The answer is saved for ${audienceName(entry)}.`);
    if (!saved) return;
    unedited = body.answer;
    if (body.system) rememberSystem(saved.application, body.system);
    // The owner may have gone on to another question meanwhile.
    if (page.question.value === body.question) start(askMemory);
});
// An entry in the outcome may have been edited or forgotten.
server.addEventListener("change", () => trial && attempt(askMemory));
showReach();
