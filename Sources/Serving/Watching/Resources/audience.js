// The requests that an answer serves, in words, and the fields that choose them.
import { make, page } from "./elements.js";

/** The system messages that the owner has typed, by their applications' ids; the server never shows one. */
const systems = new Map();
/** The value of the option for a typed system message. */
const typed = "typed";

const applicationName = id => id === "none" ? "requests without a system message" : `application ${id.slice(0, 8)}`;

/** The audience of an entry, a question or a dispute in words. */
export function audienceName({ application, system, user }) {
    const place = application ? applicationName(application) : system === undefined ? null : "requests with this system message";
    return user ? `user “${user}” in ${place ?? "every application"}` : place ?? "everybody";
}

/** A label with the audience of an item, whose application can be chosen from then on. */
export function audienceLabel(item, verb) {
    const label = make("span", "audience", `${verb} ${audienceName(item)}`);
    if (item.application) label.title = offer(item.application).value;
    return label;
}

/** Returns the option for an application, and adds it if it is new. */
function offer(id) {
    const known = Array.from(page.application.options).find(option => option.value === id);
    return known ?? page.application.appendChild(new Option(applicationName(id), id));
}

/** Notes the system message of an application. */
export function rememberSystem(id, system) {
    if (id === "none") return;
    systems.set(id, system);
    offer(id).text = `${applicationName(id)}: ${system.slice(0, 40)}`;
}

/** The chosen audience, as the fields of a request. */
export function chosenAudience() {
    const id = page.application.value, user = page.user.value.trim() ? page.user.value : undefined;
    return id === typed ? { system: page.system.value, user } : { application: id || undefined, system: systems.get(id), user };
}

export function chooseAudience({ application, user }) {
    page.application.value = application ? offer(application).value : "";
    page.user.value = user ?? "";
    showSystemField();
}

function showSystemField() {
    page.system.required = page.application.value === typed;
    page["system-field"].hidden = !page.system.required;
}

page.application.addEventListener("input", showSystemField);
