// Requests to the server, with the token. Paths are relative, so that a proxy may serve the page under another one.
import { make, say, sentence } from "./elements.js";

export const tokenName = "autodidact-token";

/** Dispatches `change` after each request that may have changed the server's data. */
export const server = new EventTarget();

/** An error response of the server, or of a proxy in front of it. */
export class Refusal extends Error {
    constructor(message, status, code) {
        super(message);
        Object.assign(this, { status, code });
    }
}

/** Returns the response to a request, whose body is a file or a value for JSON; throws `Refusal` for an error status. */
export async function ask(path, { method = "GET", body, signal } = {}) {
    // Behind a proxy without TLS, the server knows its own page only by this header.
    const headers = { "X-Requested-With": "autodidact" }, token = sessionStorage.getItem(tokenName), isFile = body instanceof Blob;
    if (token) headers.Authorization = `Bearer ${token}`;
    if (method !== "GET") headers["Content-Type"] = isFile ? "application/octet-stream" : "application/json";
    const response = await fetch(path, { method, headers, signal, body: isFile ? body : body && JSON.stringify(body), cache: "no-store" });
    if (response.ok) return response;
    const { status, statusText } = response;
    const error = response.headers.get("Content-Type")?.startsWith("application/json") && (await response.json()).error;
    if (error?.message) throw new Refusal(error.message, status, error.code);
    const remedy = status === 413 ? "; raise its limit (client_max_body_size in nginx), or send less at a time" : "";
    throw new Refusal(`a proxy in front of the server answered ${`${status} ${statusText}`.trim()}${remedy}`, status);
}

export const read = async (path, options) => (await ask(path, options)).json();

/** The sentence for a request that failed. */
export const failure = error => error instanceof Refusal ? sentence(`Refused: ${error.message}`) : "The server did not answer.";

/** Saves the response to a request as a file; a link could not send the token. */
export async function download(path, name) {
    try {
        const href = URL.createObjectURL(await (await ask(path)).blob());
        Object.assign(make("a", ""), { href, download: name }).click();
        setTimeout(() => URL.revokeObjectURL(href), 60_000);
    } catch (error) {
        say(failure(error), true);
    }
}

/** Requests a change and shows the outcome; returns the server's answer, or null if the request failed. */
export async function change(method, path, body, done, show = say) {
    const answer = await read(path, { method, body }).catch(error => {
        const isUnsure = !(error instanceof Refusal) || error.status >= 500;
        show(`${failure(error)}${isUnsure ? " Check whether the change was made." : ""}`, true);
        return null;
    });
    if (answer) show(done(answer));
    // A refusal often means that a list is out of date. The caller closes its form first.
    setTimeout(() => server.dispatchEvent(new Event("change")));
    return answer;
}

/** Yields, for each piece of a stream of server-sent events, the data of the events that it completes and whether it ends with one. */
export async function* events(response) {
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = ""; ;) {
        const { value, done } = await reader.read();
        if (done) return;
        const whole = (rest + value).split("\n\n");
        rest = whole.pop();
        yield { data: whole.filter(event => event.startsWith("data: ")).map(event => event.slice(6)), isWhole: rest === "" };
    }
}

export const pause = seconds => new Promise(resolve => setTimeout(resolve, seconds * 1000));
