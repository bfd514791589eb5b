// The view of a server in front of a fallback: the share that it answers itself, its agreement, and the tokens that it saves.
import { counted, page, percent, set } from "./elements.js";
import { AccuracyPlot, counts } from "./plot.js";

const plots = {
    share: new AccuracyPlot(page["share-plot"], page["share-reading"], { noun: "requests" }),
    agreement: new AccuracyPlot(page["agreement-plot"], page["agreement-reading"], { noun: "audits" }),
    saved: new AccuracyPlot(page["saved-plot"], page["saved-reading"], { scale: counts }),
};

export function showFallback({ fallback, decisions = [] }) {
    page["fallback-link"].hidden = !fallback;
    if (!fallback) return;
    const promised = `${Number((100 * fallback.sure).toFixed(1))}\u00a0%`;
    const promise = fallback.sure == null ? "There is no local model yet, so the fallback answers everything."
        : !fallback.isAudited ? `At least ${promised} of the local model's sure answers are certified to be right; none is audited.`
        : fallback.holds ? `At least ${promised} of the local model's sure answers are certified to agree.`
        : `The audits agree less often than the promised ${promised}, so the fallback answers everything.`;
    const share = fallback.requests ? ` So far ${percent(fallback.local / fallback.requests)} of` : "";
    set(page.promise, promise + (share && `${share} ${counted(fallback.requests, "request")} were answered here.`));
    page.promise.classList.toggle("caution", !fallback.holds);
    const changes = decisions.filter(decision => ["promoted", "rolled back"].includes(decision.outcome));
    const judged = points => points.map(point => ({ ...point, judged: point.n }));
    plots.share.show(judged(fallback.share), changes);
    plots.agreement.show(judged(fallback.agreement), changes);
    plots.saved.show(fallback.saved.map(({ time, tokens }) => ({ time, estimate: tokens, low: tokens, high: tokens })), []);
}
