// Import and export of the memory, and forgetting a user.
import { twice } from "./controls.js";
import { counted, page, sentence, set } from "./elements.js";
import { change, download } from "./requests.js";

function showImport(text, isRefused = false) {
    set(page.imported, text);
    page.imported.className = isRefused ? "notice caution" : "notice";
}

function summary(name, { added, replaced, unchanged, skipped, notes }) {
    const counts = Object.entries({ added, replaced, unchanged, "skipped for lack of an answer": skipped });
    const effects = counts.map(([effect, count]) => `${count.toLocaleString("en")} ${effect}`).join(", ");
    return [`${name}: ${effects}.`, ...notes.map(sentence)].join(" ");
}

page.import.addEventListener("submit", async event => {
    event.preventDefault();
    if (page.import.ariaBusy === "true") return;
    const [file] = page.file.files, query = new URLSearchParams({ name: file.name });
    for (const name of ["question", "answer"]) {
        if (page[`${name}-column`].value) query.set(name, page[`${name}-column`].value);
    }
    page.import.ariaBusy = "true";
    showImport(`Importing ${file.name} …`);
    const isDone = await change("POST", `v1/memory/import?${query}`, file, answer => summary(file.name, answer), showImport);
    // A browser does not send a file that was changed after it was chosen, so a corrected one must be chosen again.
    page.file.value = "";
    if (isDone) page.import.reset();
    page.import.ariaBusy = "false";
});

for (const format of ["jsonl", "csv"]) {
    page[`export-${format}`].addEventListener("click", () => download(`v1/memory/export?format=${format}`, `memory.${format}`));
}

twice(page["forget-user"], "Press again to forget", async () => {
    const name = page.forgotten.value;
    const done = answer => `User “${name}” is forgotten, with ${counted(answer.entries, "entry", "entries")}.`;
    if (await change("DELETE", `v1/users/${encodeURIComponent(name)}`, null, done)) page.forgotten.value = "";
});
