// The page's one dialog. The browser keeps the focus inside it and closes it with Escape.
import { reasonOf } from "./commands.js";
import { h, show } from "./dom.js";
import { alertBox, button, message } from "./parts.js";
import { changed, state } from "./state.js";
import { sentence } from "./words.js";

const element = document.getElementById("dialog");
let current = null;

class Dialog {
    isBusy = false;
    error = null;

    /** `describe` returns { title, body, action }, and `action` is { label, run, isDisabled, isDangerous }. */
    constructor(describe) {
        this.describe = describe;
    }

    /** Waits for a command. Its failure is shown under `title`, and the result is then undefined. */
    async attempt(title, command) {
        [this.isBusy, this.error] = [true, null];
        changed();
        try {
            return await command;
        } catch (error) {
            // After a timeout the request is still pending, so it must not be called refused.
            this.error = { title: error.exit_status === 75 ? "No answer yet" : title, text: reasonOf(error) };
            if (current !== this) state.notice = `${this.error.title}: ${this.error.text}`;
            return undefined;
        } finally {
            this.isBusy = false;
            changed();
        }
    }

    /** Waits for a request, and closes the dialog if it was accepted. */
    async conclude(command) {
        const answer = await this.attempt("Not done", command);
        if (answer === undefined) return;
        state.notice = sentence(answer);
        if (current === this) element.close();
    }
}

export function open(describe) {
    current = new Dialog(describe);
    state.notice = "";
    show(element);
    drawDialog();
    element.showModal();
    return current;
}

element.addEventListener("close", () => {
    if (element.open) return;
    current = null;
    changed();
});

export function drawDialog() {
    if (!current) return show(element);
    const { isBusy, error } = current;
    const { title, body, action } = current.describe(current);
    const isBlocked = isBusy || action?.isDisabled;
    const onsubmit = event => {
        event.preventDefault();
        if (!isBlocked) action?.run();
    };
    const hadFocus = element.contains(document.activeElement);
    show(element, h("form", { onsubmit },
        h("h2", { id: "dialog-title", tabindex: -1, autofocus: true }, title),
        h("div", { class: "dialog-body", "aria-busy": String(isBusy) }, body),
        error && alertBox("bad", error.title, h("p", null, message(sentence(error.text)))),
        h("footer", null,
            // A disabled button would drop the focus.
            action && h("button", {
                type: "submit", class: action.isDangerous ? "primary danger" : "primary", "aria-disabled": String(Boolean(isBlocked)),
            }, action.label),
            button(action ? "Cancel" : "Close", null, () => element.close()),
            h("span", { class: "faint", role: "status" }, isBusy && "Waiting for the pool…"))));
    if (hadFocus && !element.contains(document.activeElement)) element.querySelector("h2").focus();
}
