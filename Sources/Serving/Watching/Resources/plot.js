// The plot of accuracy.
import { dayOf, make, moment, percent, timeOf } from "./elements.js";

/** The scale of shares, whose points have an interval, and that of counts. */
const proportions = { ticks: shares, text: percent };
export const counts = {
    ticks: (low, high) => {
        const power = 10 ** Math.floor(Math.log10(Math.max(high, 4) / 4)), step = [1, 2, 5, 10].find(step => 4 * step * power >= high) * power;
        return Array.from({ length: Math.max(1, Math.ceil(high / step)) + 1 }, (_, place) => place * step);
    },
    text: count => count.toLocaleString("en", { notation: "compact" }),
};

/** A plot of accuracy over time, with its interval and the changes of weights; the pointer or the arrow keys select a point. */
export class AccuracyPlot {
    constructor(host, reading, { noun = "judged", scale = proportions } = {}) {
        Object.assign(this, { host, reading, noun, scale, points: [], changes: [], chosen: null });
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
        const ticks = this.scale.ticks(Math.min(...points.map(point => point.low)), Math.max(...points.map(point => point.high)));
        const y = share => bottom - (share - ticks[0]) / (ticks.at(-1) - ticks[0]) * (bottom - top);
        const path = values => values.map(([time, share]) => `${this.x(time).toFixed(1)},${y(share).toFixed(1)}`).join(" ");
        const edge = name => points.map(point => [point.time, point[name]]);

        const picture = shape("svg", { "aria-hidden": "true" });
        for (const tick of ticks) {
            picture.append(
                shape("line", { x1: left, x2: right, y1: y(tick), y2: y(tick), class: "grid" }),
                shape("text", { x: left - 8, y: y(tick) + 4, "text-anchor": "end" }, this.scale.text(tick)));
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
        const basis = this.scale === proportions ? ` (${low} to ${high}), ${point.judged.toLocaleString("en")} ${this.noun}` : "";
        this.reading.replaceChildren(make("strong", "", this.scale.text(point.estimate)), `${basis}, ${moment(point.time)}`);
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
