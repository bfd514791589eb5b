// The supply of reports: the token, the event stream, and polling if a proxy holds that back.
import { page, set } from "./elements.js";
import { Refusal, ask, events, pause, read, tokenName } from "./requests.js";

const pollSeconds = 3;

/** Passes each new report to `show`, for as long as the page is open. */
export async function watch(show) {
    let last, wait = 1;
    const receive = (report, state) => {
        wait = 1;
        connection(state, false);
        if (JSON.stringify(report) === last) return;
        last = JSON.stringify(report);
        try { show(report); } catch (error) { reportError(error); }
    };
    for (;;) {
        let reason = "No connection";
        try {
            receive(await read("v1/learning"), "Connecting");
            if (await follow(receive) === "silent") continue;
        } catch (error) {
            if (error.status === 401 || error.code === "owner_only") {
                await enter(error);
                continue;
            }
            // Otherwise the network failed, or the server has stopped; the browser has logged that in its console.
            if (error instanceof Refusal) reason = `Refused: ${error.message}`;
        }
        last = undefined;
        connection(`${reason}, next try in ${wait} s`, true);
        await pause(wait);
        wait = Math.min(2 * wait, 16);
    }
}

function connection(text, isLost) {
    page.page.hidden = false;
    set(page.link, text);
    page.link.className = isLost ? "lost" : "";
}

/** Receives reports until the stream has `ended` or is `silent`, and polls while it has delivered nothing or a part of an event. */
async function follow(receive) {
    const stop = new AbortController(), { signal } = stop;
    let isLive = false, heard = performance.now();
    const stream = async () => {
        let newest;
        for await (const { data, isWhole } of events(await ask("v1/learning/events", { signal }))) {
            [newest, isLive, heard] = [data.at(-1) ?? newest, isWhole, performance.now()];
            if (isLive && newest) receive(JSON.parse(newest), "Live");
        }
        return "ended";
    };
    const poll = async () => {
        // The server sends at least a keep-alive comment every 15 seconds.
        while (!signal.aborted && performance.now() - heard < 40_000) {
            await pause(pollSeconds);
            const report = isLive ? null : await read("v1/learning", { signal });
            if (report && !isLive) receive(report, `Updated every ${pollSeconds} s`);
        }
        return "silent";
    };
    return Promise.race([stream(), poll()]).finally(() => stop.abort());
}

/** Prompts for the token that a refusal asks for, until the user enters a well-formed one. */
async function enter(refusal) {
    const whose = refusal.code === "owner_only" ? "owner's" : "server's";
    const wrong = refusal.status === 403 ? "This token can only chat. Enter the owner's token." : `This is not the ${whose} token.`;
    page.page.hidden = true;
    page.door.hidden = false;
    page.whose.textContent = whose;
    page.refusal.textContent = sessionStorage.getItem(tokenName) === null ? "" : wrong;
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
