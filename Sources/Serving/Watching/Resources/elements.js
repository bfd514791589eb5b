// The elements, texts and lists that all parts of the page use.

export const page = Object.fromEntries(Array.from(document.querySelectorAll("[id]"), element => [element.id, element]));

/** An element with a class and children. Text from models and users only ever becomes text nodes, never markup. */
export function make(name, style, ...children) {
    const element = document.createElement(name);
    if (style) element.className = style;
    element.append(...children);
    return element;
}

export const percent = share => `${Math.round(share * 100)}\u00a0%`;
export const counted = (count, one, many = `${one}s`) => `${count.toLocaleString("en")} ${count === 1 ? one : many}`;
export const timeOf = date => date.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });
export const dayOf = date => date.toLocaleDateString("en-GB", { day: "numeric", month: "short" });

/** The local time for seconds since 1970, with the date unless it is today. */
export function moment(seconds) {
    const date = new Date(seconds * 1000);
    return date.toDateString() === new Date().toDateString() ? timeOf(date) : `${dayOf(date)}, ${timeOf(date)}`;
}

/** Text that is clamped to two lines until the user expands it. */
export function passage(text, style = "") {
    const element = make("div", `text ${style}`, text);
    const isLong = text.length > 180 || text.split("\n").length > 3;
    return isLong ? make("details", "passage", make("summary", "", element)) : element;
}

export function set(element, text) {
    // Unchanged text is left alone, so that screen readers do not repeat it.
    if (element.textContent !== text) element.textContent = text;
}

/** A message of the server, which starts with a small letter, as a sentence. */
export const sentence = text => `${text.charAt(0).toUpperCase()}${text.slice(1)}${/[.?!]$/.test(text) ? "" : "."}`;

/** A description list of labelled texts, each given as label, text and the label's class; absent texts are left out. */
export function labelled(...texts) {
    const present = texts.filter(([, text]) => text != null);
    return make("dl", "", ...present.flatMap(([label, text, style]) => [make("dt", style, label), make("dd", "", passage(text))]));
}

let silence;
/** Shows the outcome of an action for a while. */
export function say(text, isRefused = false) {
    page.said.textContent = text;
    page.said.className = isRefused ? "refused" : "";
    clearTimeout(silence);
    silence = setTimeout(() => page.said.textContent = "", 20_000);
}

/**
 * Updates a list to show the items; rows that remain keep their state, and the focus stays in place or nearby.
 *
 * A row with an open form stays even if its item has gone, so that no typed text is lost.
 */
export function fill(list, items, name, build) {
    const before = Array.from(list.children), left = new Map(before.map(row => [row.name, row])), focus = document.activeElement;
    const focused = before.findIndex(row => row.contains(focus));
    const rows = items.map(item => {
        const key = name(item), row = left.get(key) ?? build(item);
        // The second of two equal items gets its own row.
        left.delete(key);
        row.name = key;
        row.show?.(item);
        return row;
    });
    const wanted = new Set(rows);
    before.forEach((row, place) => {
        if (wanted.has(row)) return;
        if (row.querySelector("form")) rows.splice(place, 0, row);
        else row.remove();
    });
    rows.forEach((row, place) => {
        // Moving the focused row would interrupt typing, so the others make way.
        while (row === before[focused] && list.children[place] !== row) list.children[place].remove();
        if (list.children[place] !== row) list.insertBefore(row, list.children[place] ?? null);
    });
    if (focused < 0 || focus === document.activeElement) return;
    const near = list.children[Math.min(focused, list.children.length - 1)]?.querySelector("button");
    (near ?? page.said).focus({ preventScroll: true });
}
