"use strict";

/** A plot of accuracy over time, with its interval and the changes of weights; the pointer or the arrow keys select a point. */
class AccuracyPlot {
    constructor(host, reading) {
        Object.assign(this, { host, reading, points: [], changes: [], chosen: null });
        new ResizeObserver(() => this.draw()).observe(host);
        host.addEventListener("pointermove", event => this.choose(this.nearest(event.offsetX)));
        host.addEventListener("pointerleave", () => this.choose(null));
        host.addEventListener("blur", () => this.choose(null));
        host.addEventListener("keydown", event => {
            const last = this.points.length - 1, now = this.chosen ?? last;
            const steps = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, Home: -last, End: last };
            if (!(event.key in steps)) return;
            event.preventDefault();
            this.choose(Math.min(Math.max(now + steps[event.key], 0), last));
        });
    }

    /** Takes new points, and the decisions that changed the weights. */
    show(points, changes) {
        const isSame = JSON.stringify([points, changes]) === JSON.stringify([this.points, this.changes]);
        if (isSame) return;
        Object.assign(this, { points, changes, chosen: null });
        // An empty host is hidden, so it needs content before it can be measured.
        if (points.length > 0 && !this.host.firstChild) this.host.append(shape("svg"));
        this.draw();
    }

    choose(place) {
        if (place === this.chosen || this.points.length === 0) return;
        this.chosen = place;
        this.draw();
    }

    nearest(x) {
        const distances = this.points.map(point => Math.abs(this.x(point.time) - x));
        return distances.indexOf(Math.min(...distances));
    }

    draw() {
        const { host, points } = this, { width, height } = host.getBoundingClientRect();
        if (points.length === 0) {
            host.replaceChildren();
            this.reading.replaceChildren();
            return;
        }
        this.tell();
        if (width < 80 || height < 80) return;
        const start = points[0].time, end = Math.max(points.at(-1).time, ...this.changes.map(change => change.time));
        const margin = end > start ? 0 : 1800, [left, right, top, bottom] = [44, width - 8, 18, height - 22];
        this.x = time => left + (time - start + margin) / (end - start + 2 * margin) * (right - left);
        const ticks = shares(Math.min(...points.map(point => point.low)), Math.max(...points.map(point => point.high)));
        const y = share => bottom - (share - ticks[0]) / (ticks.at(-1) - ticks[0]) * (bottom - top);
        const path = values => values.map(([time, share]) => `${this.x(time).toFixed(1)},${y(share).toFixed(1)}`).join(" ");
        const edge = name => points.map(point => [point.time, point[name]]);

        const picture = shape("svg", { "aria-hidden": "true" });
        for (const tick of ticks) {
            picture.append(
                shape("line", { x1: left, x2: right, y1: y(tick), y2: y(tick), class: "grid" }),
                shape("text", { x: left - 8, y: y(tick) + 4, "text-anchor": "end" }, percent(tick)));
        }
        for (const [time, label] of times(start - margin, end + margin, Math.max(2, (right - left) / 90))) {
            const anchor = this.x(time) > right - 20 ? "end" : this.x(time) < left + 20 ? "start" : "middle";
            picture.append(shape("text", { x: this.x(time), y: height - 5, "text-anchor": anchor }, label));
        }
        const alone = points.length === 1 ? [[start - 60, points[0].low], [start - 60, points[0].high]] : [];
        picture.append(shape("polygon", { points: path([...alone, ...edge("high"), ...edge("low").reverse()]), class: "band" }));
        picture.append(shape("polyline", { points: path(edge("estimate")), class: "line" }));
        picture.append(...this.marks(start, top, bottom, right));
        const point = points[this.chosen ?? points.length - 1], x = this.x(point.time);
        if (this.chosen !== null) picture.append(shape("line", { x1: x, x2: x, y1: top, y2: bottom, class: "ray" }));
        picture.append(shape("circle", { cx: x, cy: y(point.estimate), r: 5, class: "chosen" }));
        host.replaceChildren(picture);
    }

    /** A line with a triangle at each promotion or rollback, labelled if there is room. */
    marks(start, top, bottom, right) {
        const changes = this.changes.filter(change => change.time >= start), taken = changes.map(change => this.x(change.time));
        const isFree = (from, to) => from > 40 && to <= right + 8 && !taken.some(x => x > from - 6 && x < to + 6);
        return changes.map(change => {
            const isBack = change.outcome !== "promoted", x = this.x(change.time);
            const mark = shape("g", { class: isBack ? "event back" : "event" });
            mark.append(
                shape("title", {}, `${moment(change.time)}: ${change.outcome}. ${change.reason}`),
                shape("line", { x1: x, x2: x, y1: 12, y2: bottom }),
                shape("path", { d: isBack ? `M${x - 5} 4h10l-5 8z` : `M${x - 5} 12h10l-5-8z` }));
            for (const [word, width] of isBack ? [["rolled back", 62], ["back", 28]] : [["promoted", 54], ["new", 24]]) {
                const side = isFree(x + 9, x + 9 + width) ? 1 : isFree(x - 9 - width, x - 9) ? -1 : 0;
                if (side === 0) continue;
                mark.append(shape("text", { x: x + 9 * side, y: 12, "text-anchor": side > 0 ? "start" : "end" }, word));
                // Reserve a position every few pixels, so that no other label fits in between.
                for (let part = 9; part <= 9 + width; part += 9) taken.push(x + part * side);
                break;
            }
            return mark;
        });
    }

    /** Describes the selected point, or the last one, in words. */
    tell() {
        const place = this.chosen ?? this.points.length - 1, point = this.points[place];
        const [low, high] = [point.low, point.high].map(share => Math.round(share * 100));
        const rest = ` (${low} to ${high}), ${point.judged.toLocaleString("en")} judged, ${moment(point.time)}`;
        this.reading.replaceChildren(make("strong", "", percent(point.estimate)), rest);
        const values = { min: 0, max: this.points.length - 1, now: place, text: this.reading.textContent };
        for (const name in values) this.host.setAttribute(`aria-value${name}`, values[name]);
    }
}

function shape(name, attributes = {}, text = "") {
    const element = document.createElementNS("http://www.w3.org/2000/svg", name);
    for (const key in attributes) element.setAttribute(key, attributes[key]);
    element.textContent = text;
    return element;
}

/** At most six round tick values that enclose two proportions. */
function shares(low, high) {
    const step = [5, 10, 20, 25].find(step => (high - low) * 100 / step <= 4) ?? 25;
    const first = Math.min(Math.floor(low * 100 / step), 100 / step - 1), last = Math.max(first + 1, Math.ceil(high * 100 / step));
    return Array.from({ length: last - first + 1 }, (_, place) => (first + place) * step / 100);
}

/** Round local times between two times, with their labels; not many more than `count`. */
function times(start, end, count) {
    const hour = 3600, day = 24 * hour, month = 30 * day;
    const steps = [60, 300, 900, 1800, hour, 3 * hour, 6 * hour, 12 * hour, day, 2 * day, 7 * day, 14 * day, month];
    const step = steps.find(step => (end - start) / step <= count) ?? Math.ceil((end - start) / count / month) * month;
    const zone = new Date(start * 1000).getTimezoneOffset() * 60, ticks = [];
    for (let time = Math.ceil((start - zone) / step) * step + zone; time <= end; time += step) {
        const date = new Date(time * 1000);
        ticks.push([time, step >= day || date.getHours() + date.getMinutes() === 0 ? dayOf(date) : timeOf(date)]);
    }
    return ticks;
}
const page = Object.fromEntries(Array.from(document.querySelectorAll("[id]"), element => [element.id, element]));

/** An element with a class and children. Text from models and users only ever becomes text nodes, never markup. */
function make(name, style, ...children) {
    const element = document.createElement(name);
    if (style) element.className = style;
    element.append(...children);
    return element;
}

const percent = share => `${Math.round(share * 100)}\u00a0%`;
const counted = (count, one, many = `${one}s`) => `${count.toLocaleString("en")} ${count === 1 ? one : many}`;
const timeOf = date => date.toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });
const dayOf = date => date.toLocaleDateString("en-GB", { day: "numeric", month: "short" });

/** The local time for seconds since 1970, with the date unless it is today. */
function moment(seconds) {
    const date = new Date(seconds * 1000);
    return date.toDateString() === new Date().toDateString() ? timeOf(date) : `${dayOf(date)}, ${timeOf(date)}`;
}

/** Text that is clamped to two lines until the user expands it. */
function passage(text, style = "") {
    const element = make("div", `text ${style}`, text);
    const isLong = text.length > 180 || text.split("\n").length > 3;
    return isLong ? make("details", "", make("summary", "", element)) : element;
}

// ---- Requests

const tokenName = "autodidact-token";

function ask(path, options = {}) {
    const token = sessionStorage.getItem(tokenName), headers = { ...options.headers };
    if (token) headers.Authorization = `Bearer ${token}`;
    return fetch(path, { ...options, headers, cache: "no-store" });
}

/** Requests a change and shows the outcome; returns whether the change was made. */
async function change(method, path, body, done) {
    try {
        const headers = { "Content-Type": "application/json" };
        const response = await ask(path, { method, headers, body: body && JSON.stringify(body) });
        const answer = await response.json();
        say(response.ok ? done(answer) : `Refused: ${answer.error.message}.`, !response.ok);
        return response.ok;
    } catch {
        say("The server did not answer. Check whether the change was made.", true);
        return false;
    }
}

let silence;
function say(text, isRefused = false) {
    page.said.textContent = text;
    page.said.className = isRefused ? "refused" : "";
    clearTimeout(silence);
    silence = setTimeout(() => page.said.textContent = "", 20_000);
}

/** Makes a button act on its second press; leaving it or pressing Escape cancels the first. */
function twice(button, question, act) {
    const label = button.textContent;
    let asked = null;
    const rest = () => {
        if (asked === null) return;
        asked = null;
        button.textContent = label;
        button.classList.remove("asks");
    };
    button.addEventListener("click", event => {
        if (asked === null) {
            asked = event.timeStamp;
            button.textContent = question;
            button.classList.add("asks");
            // Some browsers leave the focus elsewhere when a button is clicked.
            button.focus();
        } else if (event.timeStamp - asked > 400) {
            // A faster second click is a double click, which counts as one press.
            rest();
            act();
        }
    });
    button.addEventListener("blur", rest);
    button.addEventListener("keydown", event => {
        if (event.key === "Escape") rest();
        // A key that is held down presses once.
        if (event.repeat) event.preventDefault();
    });
}

// ---- Lists

/** Updates a list to show the items; rows that remain keep their state, and the focus stays in place or nearby. */
function fill(list, items, name, build) {
    const rows = new Map(Array.from(list.children, row => [row.name, row])), focus = document.activeElement;
    const focused = Array.from(list.children).findIndex(row => row.contains(focus));
    items.forEach((item, place) => {
        const key = name(item), row = rows.get(key) ?? build(item);
        // The second of two equal items gets its own row.
        rows.delete(key);
        row.name = key;
        row.show?.(item);
        if (list.children[place] !== row) list.insertBefore(row, list.children[place] ?? null);
    });
    rows.forEach(row => row.remove());
    if (focused < 0 || focus === document.activeElement) return;
    const near = list.children[Math.min(focused, list.children.length - 1)]?.querySelector("button");
    (focus.isConnected ? focus : near ?? page.said).focus({ preventScroll: true });
}

function lessonRow(lesson) {
    const said = make("dl", "");
    for (const name of ["right", "wrong"]) {
        if (lesson[name] != null) said.append(make("dt", name, name), make("dd", "", passage(lesson[name])));
    }
    const isDisputed = lesson.certainty === undefined;
    const about = isDisputed ? "people disagree, so it teaches nothing"
        : `${percent(lesson.certainty)} sure, ${counted(lesson.people, "person", "people")}`;
    return make("li", "", make("div", "row", passage(lesson.question, "asked"), make("p", "soft", about)), said);
}

function decisionRow(decision) {
    const by = decision.run ? `run ${decision.run}` : "by hand";
    return make(
        "li", decision.outcome === "promoted" ? "promoted" : "refused",
        make("div", "row", make("span", "outcome", decision.outcome), make("p", "soft", moment(decision.time))),
        passage(decision.reason), make("p", "soft", `${by}, then serving `, make("code", "", decision.weights)));
}

function memoryRow(first) {
    const path = `v1/memory/${first.id}`;
    const answer = make("dd", ""), about = make("p", "soft"), asked = passage(first.question, "asked");
    const edit = make("button", "", "Edit"), forget = make("button", "", "Forget");
    const right = make("dl", "", make("dt", "right", "right"), answer);
    const row = make("li", "", asked, right, make("div", "tools", about, edit, forget));
    asked.id = `entry-${first.id}`;
    for (const button of [edit, forget]) button.setAttribute("aria-describedby", asked.id);
    let entry, form;

    row.show = now => {
        if (!form && entry?.answer !== now.answer) answer.replaceChildren(passage(now.answer));
        entry = now;
        about.textContent = `${now.standing}, used ${counted(now.uses, "time")}, ${now.origin}, ${moment(now.time)}`;
    };
    const close = () => {
        form = null;
        answer.replaceChildren(passage(entry.answer));
        edit.disabled = false;
        edit.focus();
    };
    edit.addEventListener("click", () => {
        const text = make("textarea", ""), cancel = make("button", "", "Cancel");
        text.value = entry.answer;
        text.rows = Math.min(6, 1 + entry.answer.split("\n").length);
        text.required = true;
        text.setAttribute("aria-label", "The right answer");
        cancel.type = "button";
        form = make("form", "edit", text, make("div", "tools", make("button", "", "Save"), cancel));
        cancel.addEventListener("click", close);
        form.addEventListener("keydown", event => {
            if (event.key === "Escape") close();
            if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) form.requestSubmit();
        });
        form.addEventListener("submit", async event => {
            event.preventDefault();
            if (!await change("PATCH", path, { answer: text.value }, () => "The new answer is kept.")) return;
            entry.answer = text.value;
            close();
        });
        answer.replaceChildren(form);
        edit.disabled = true;
        text.focus();
    });
    twice(forget, "Press again to forget", () =>
        change("DELETE", path, null, () => "The entry is forgotten, and all that it could teach."));
    return row;
}

// ---- The report

const plot = new AccuracyPlot(page.plot, page.reading);

function set(element, text) {
    // Unchanged text is left alone, so that screen readers do not repeat it.
    if (element.textContent !== text) element.textContent = text;
}

function show(report) {
    document.title = `${report.model} · Autodidact`;
    page.page.classList.remove("unknown");
    set(page.model, report.model);
    set(page.weights, report.weights);
    page.weights.title = report.weights;
    set(page.activity, report.activity);
    const disputed = report.disputed ? `, ${counted(report.disputed, "question")} disputed` : "";
    set(page.totals, `${counted(report.answers, "answer")}, ${counted(report.feedback, "piece", "pieces")} of feedback${disputed}`);
    const outcomes = {
        "refused": "The weights that learned these were no better",
        "rolled back": "The weights that learned these are rolled back",
    };
    const learned = outcomes[report.decisions[0]?.outcome] ?? "All are learned";
    const waiting = report.waiting === 0 ? learned : `${report.waiting.toLocaleString("en")} wait for the next run`;
    set(page.waiting, report.lessons.length === 0 ? "" : waiting);
    // A button that becomes disabled would lose the focus to the document.
    if (!report.canRollBack && document.activeElement === page.rollback) page.said.focus();
    page.rollback.disabled = !report.canRollBack;
    plot.show(report.accuracy, report.decisions.filter(decision => ["promoted", "rolled back"].includes(decision.outcome)));
    const disputes = report.disputes.map(question => ({ question }));
    fill(page.lessons, [...disputes, ...report.lessons], JSON.stringify, lessonRow);
    fill(page.decisions, report.decisions, JSON.stringify, decisionRow);
    fill(page.memory, report.memory, entry => entry.id, memoryRow);
}

twice(page.rollback, "Press again to roll back", () =>
    change("POST", "v1/learning/rollback", null, answer => `The weights ${answer.weights} answer again.`));

// ---- Events

function connection(text, isLost) {
    page.page.hidden = false;
    set(page.link, text);
    page.link.className = isLost ? "lost" : "";
}

/** Shows each report that the server sends, until the stream ends. */
async function follow(response, stop) {
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    let text = "", patience;
    for (;;) {
        clearTimeout(patience);
        // The server sends at least a keep-alive comment every 15 seconds.
        patience = setTimeout(() => stop.abort(), 40_000);
        const { value, done } = await reader.read().finally(() => clearTimeout(patience));
        if (done) return;
        const events = (text + value).split("\n\n");
        text = events.pop();
        const last = events.findLast(event => event.startsWith("data: "));
        if (!last) continue;
        const report = JSON.parse(last.slice(6));
        try { show(report); } catch (error) { reportError(error); }
        connection("Live", false);
    }
}

/** Prompts for the token until the user enters a well-formed one. */
async function enter(isRefused) {
    page.page.hidden = true;
    page.door.hidden = false;
    page.refusal.textContent = isRefused ? "This is not the server's token." : "";
    page.token.focus();
    await new Promise(resolve => page.door.onsubmit = event => {
        event.preventDefault();
        const token = page.token.value.trim();
        page.refusal.textContent = "";
        if (/^[!-~]+$/.test(token)) {
            sessionStorage.setItem(tokenName, token);
            resolve();
        } else {
            page.refusal.textContent = "A token has no spaces and only ASCII characters.";
        }
    });
    page.token.value = "";
    page.door.hidden = true;
}

async function watch() {
    for (let wait = 1; ; wait = Math.min(2 * wait, 16)) {
        const stop = new AbortController();
        let reason = "No connection";
        try {
            const response = await ask("v1/learning/events", { signal: stop.signal });
            if (response.status === 401) {
                await enter(sessionStorage.getItem(tokenName) !== null);
                continue;
            }
            if (response.ok) {
                wait = 1;
                await follow(response, stop);
            } else {
                reason = `Refused: ${(await response.json()).error.message}`;
            }
        } catch {
            // The network failed, or the server has stopped; the browser has logged that in its console.
        }
        connection(`${reason}, next try in ${wait} s`, true);
        await new Promise(resolve => setTimeout(resolve, wait * 1000));
    }
}

page.command.textContent = `curl ${new URL("v1/feedback", location.href)} \\
  -H 'Content-Type: application/json' \\
  -d '{"id": "ID OF THE ANSWER", "correction": "THE RIGHT ANSWER"}'`;
watch();
