// Buttons that ask first, and the form for an answer.
import { make } from "./elements.js";

/** A button that does not submit a form; with a question, it asks that first. */
export function button(label, act, question = null) {
    const element = make("button", "", label);
    element.type = "button";
    twice(element, question, act);
    return element;
}

/**
 * Makes a button act on its second press; leaving it or pressing Escape cancels the first.
 *
 * The question may be a function; if it is or returns null, one press is enough.
 */
export function twice(element, question, act) {
    let label, asked = null;
    const rest = () => {
        if (asked === null) return;
        asked = null;
        element.textContent = label;
        element.classList.remove("asks");
    };
    element.addEventListener("click", event => {
        event.preventDefault();
        if (element.type === "submit" && element.form?.reportValidity() === false) return;
        const text = typeof question === "function" ? question() : question;
        if (asked === null && text !== null) {
            [asked, label] = [event.timeStamp, element.textContent];
            element.textContent = text;
            element.classList.add("asks");
            // Some browsers leave the focus elsewhere when a button is clicked.
            element.focus();
        } else if (asked === null || event.timeStamp - asked > 400) {
            // A faster second click is a double click, which counts as one press.
            rest();
            act();
        }
    });
    element.addEventListener("blur", rest);
    element.addEventListener("keydown", event => {
        if (event.key === "Escape") rest();
        // A key that is held down presses once.
        if (event.repeat && event.key !== "Tab") event.preventDefault();
    });
}

let subjects = 0;
/** A row of a note and buttons, which screen readers announce with their subject. */
export function tools(subject, note, ...buttons) {
    subject.id ||= `subject-${subjects += 1}`;
    for (const element of buttons) element.setAttribute("aria-describedby", subject.id);
    return make("div", "tools", note, ...buttons);
}

/** Opens a form for an answer below an element; it closes if it is cancelled, or if `save` returns true. */
export function editAnswer(anchor, opener, answer, save) {
    const text = make("textarea", "");
    const close = () => {
        form.remove();
        opener.disabled = false;
        opener.focus();
    };
    const form = make("form", "edit", text, make("div", "tools", make("button", "", "Save"), button("Cancel", close)));
    Object.assign(text, { value: answer, rows: Math.min(6, 1 + answer.split("\n").length), required: true });
    text.setAttribute("aria-label", "The right answer");
    form.addEventListener("keydown", event => {
        if (event.key === "Escape") close();
        if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) form.requestSubmit();
    });
    form.addEventListener("submit", async event => {
        event.preventDefault();
        if (await save(text.value)) close();
    });
    anchor.after(form);
    opener.disabled = true;
    text.focus();
}
