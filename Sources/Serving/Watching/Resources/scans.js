// The schedule for lists that cost the server a scan.
import { page, set } from "./elements.js";
import { Refusal, failure, pause, server } from "./requests.js";

const restSeconds = 3;
const scans = [];

/** A list that is loaded if it is needed and out of date, and then rests unless the owner acts. */
export class Scan {
    #isStale = false;
    #isRunning = false;
    #isUrgent = false;
    #wake = () => {};
    #fault = "";

    constructor(isNeeded, load) {
        Object.assign(this, { isNeeded, load });
        scans.push(this);
    }

    /** Notes that the list is out of date; an urgent load does not wait for the rest to end. */
    expire(isUrgent) {
        this.#isStale = true;
        this.#isUrgent ||= isUrgent;
        if (isUrgent) this.#wake();
        this.resume();
    }

    async resume() {
        if (this.#isRunning) return;
        this.#isRunning = true;
        while (this.#isStale && this.isNeeded() && !document.hidden) {
            this.#isStale = this.#isUrgent = false;
            this.#fault = await this.load().then(() => "", error => {
                // Asking again does not help with a request that the server rejects.
                this.#isStale ||= !(error instanceof Refusal) || error.status >= 500;
                return `A list could not be updated. ${failure(error)}`;
            });
            set(page.outdated, scans.map(scan => scan.#fault).find(Boolean) ?? "");
            if (!this.#isUrgent) await Promise.race([pause(restSeconds), new Promise(resolve => this.#wake = resolve)]);
        }
        this.#isRunning = false;
    }
}

export const expireScans = isUrgent => scans.forEach(scan => scan.expire(isUrgent));
export const resumeScans = () => scans.forEach(scan => scan.resume());

server.addEventListener("change", () => expireScans(true));
document.addEventListener("visibilitychange", resumeScans);
