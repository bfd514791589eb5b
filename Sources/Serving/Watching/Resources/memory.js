// The list of the memory's entries, with its search.
import { counted, fill, page, set } from "./elements.js";
import { entryRow } from "./entries.js";
import { read } from "./requests.js";
import { Scan } from "./scans.js";

const [portion, largestPortion] = [50, 1000];
let text = "", wanted = portion, typing;

const scan = new Scan(() => !page["memory-view"].hidden, async () => {
    const [searched, count] = [text, wanted], entries = [];
    // One more than is shown reveals whether there are older ones.
    for (let isComplete = false; !isComplete && entries.length <= count;) {
        const limit = Math.min(count + 1 - entries.length, largestPortion), query = new URLSearchParams({ limit });
        if (searched) query.set("text", searched);
        if (entries.length > 0) query.set("before", entries.at(-1).id);
        const found = await read(`v1/memory?${query}`);
        entries.push(...found);
        isComplete = found.length < limit;
    }
    if (searched !== text) return;
    const hasOlder = entries.length > count, shown = entries.slice(0, count);
    fill(page.memory, shown, entry => entry.id, entryRow);
    if (!hasOlder && document.activeElement === page.older) page.memory.lastChild?.querySelector("button").focus();
    page.older.hidden = !hasOlder;
    page["no-entries"].hidden = searched !== "";
    const matches = `${hasOlder ? "More than " : ""}${counted(shown.length, "entry has", "entries have")} all of these words.`;
    set(page.matches, searched ? matches : "");
});

export function showMemory(report) {
    set(page.entries, report.entries === undefined ? "" : counted(report.entries, "entry", "entries"));
}

function search() {
    clearTimeout(typing);
    if (page.words.value.trim() === text) return;
    [text, wanted] = [page.words.value.trim(), portion];
    page.memory.scrollTop = 0;
    scan.expire(true);
}

page.words.addEventListener("input", () => {
    clearTimeout(typing);
    typing = setTimeout(search, 300);
});
page.search.addEventListener("submit", event => {
    event.preventDefault();
    search();
});
page.older.addEventListener("click", () => {
    wanted += portion;
    scan.expire(true);
});
