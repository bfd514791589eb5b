// The questions that wait for the owner: unanswered, disliked, disputed and rewritten ones.
import { audienceLabel, audienceName } from "./audience.js";
import { button, editAnswer, tools } from "./controls.js";
import { counted, fill, labelled, make, moment, page, passage, set } from "./elements.js";
import { dialogueOf } from "./entries.js";
import { change, read } from "./requests.js";
import { Scan } from "./scans.js";
import { askIfDraft, takeQuestion } from "./trial.js";

const limit = 100;

for (const [name, query, build] of [
    ["unanswered", "questions?kind=unanswered&", questionRow], ["disliked", "questions?kind=disliked&", questionRow],
    ["disputes", "disputes?", disputeRow],
]) {
    new Scan(() => !page["questions-view"].hidden, async () => {
        const items = await read(`v1/${query}limit=${limit + 1}`);
        fill(page[name], items.slice(0, limit), item => item.id, build);
        set(page[`${name}-count`], items.length > limit ? `${limit}+` : `${items.length}`);
    });
}

new Scan(() => !page["questions-view"].hidden && !page["rewrites-choice"].hidden, async () => {
    fill(page.rewrites, await read(`v1/rewrites?limit=${limit}`), rewrite => JSON.stringify(rewrite), rewriteRow);
});

export function showRewrites(report) {
    page["rewrites-choice"].hidden = report.rewrites === undefined;
    set(page["rewrites-count"], `${report.rewrites ?? ""}`);
}

function rewriteRow(rewrite) {
    const { from, to, state, users, friction } = rewrite, percent = share => `${Math.round(100 * share)} %`;
    const head = make("div", "row", passage(from, "asked"), audienceLabel(rewrite, "for"));
    const since = friction.rewritten === undefined ? "" : `, ${percent(friction.rewritten)} rewritten`;
    const about = make("p", "soft", `${state}, from ${counted(users, "user")}; friction ${percent(friction.from)} as asked${since}`);
    const answer = button("Answer", () => takeQuestion({ question: from, application: rewrite.application }), askIfDraft);
    return make("li", "", head, labelled(["becomes", to]), tools(head, about, answer));
}

function questionRow(first) {
    const head = make("div", "row"), said = make("div", ""), about = make("p", "soft");
    let question, shown;
    const answer = button("Answer", () => takeQuestion(question), askIfDraft);
    const forget = button("Forget", () => change(
        "DELETE", `v1/questions/${first.id}`, null, () => "The question is forgotten, in all applications."), "Press again to forget");
    const row = make("li", "", head, said, tools(head, about, answer, forget));
    row.show = now => {
        question = now;
        about.replaceChildren(make("strong", "", counted(now.count, "time")), `, last ${moment(now.time)}`);
        const texts = JSON.stringify([now.question, now.application, now.user, now.answer, now.correction]);
        if (texts === shown) return;
        shown = texts;
        head.replaceChildren(passage(now.question, "asked"), audienceLabel(now, "from"));
        said.replaceChildren(labelled(["given", now.answer || null], ["user's", now.correction, "right"]));
    };
    return row;
}

function disputeRow(dispute) {
    const path = `v1/disputes/${dispute.id}`, asked = passage(dispute.question, "asked"), sides = make("ul", "sides");
    const closeIf = isDone => isDone && row.querySelector("form")?.remove();
    const settle = answer => change("POST", path, { answer }, entry => `The dispute is settled for ${audienceName(entry)}.`);
    const write = button("Write an answer", () => editAnswer(sides, write, "", settle));
    const forget = button(
        "Forget", async () => closeIf(await change("DELETE", path, null, () => "The dispute is forgotten.")), "Press again to forget");
    const row = make(
        "li", "", make("div", "row", asked, audienceLabel(dispute, "for")), dialogueOf(dispute), sides,
        tools(asked, make("p", "soft"), write, forget));
    const sideRow = ({ answer }) => {
        const text = passage(answer), votes = make("p", "soft");
        const choose = button("Choose", async () => closeIf(await settle(answer)), "Press again to choose");
        const side = make("li", "", text, tools(text, votes, choose));
        side.show = now => set(votes, `${now.right} for, ${now.wrong} against`);
        return side;
    };
    row.show = now => fill(sides, now.answers, side => side.answer, sideRow);
    return row;
}
