// Small pieces that several parts of the page use.
import { h } from "./dom.js";
import { state } from "./state.js";

// Each tone has its own shape, so that colour is never the only sign.
const SHAPES = {
    good: "M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 0 0 0-13M5 8.2l2.1 2.1L11 6",
    info: "M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 0 0 0-13M8 7.5v3.5M8 5v.1",
    off: "M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 0 0 0-13M5.3 8h5.4",
    warning: "M8 1.8L15 14H1zM8 6.5v3M8 11.8v.1",
    bad: "M5.3 1.5h5.4l3.8 3.8v5.4l-3.8 3.8H5.3l-3.8-3.8V5.3zM5.8 5.8l4.4 4.4M10.2 5.8l-4.4 4.4",
};

export function icon(tone, place = {}) {
    return h("svg", { class: `icon ${tone}`, viewBox: "0 0 16 16", "aria-hidden": "true", ...place },
        h("path", { d: SHAPES[tone] }));
}

export function badge(tone, word) {
    return h("span", { class: `badge ${tone}` }, icon(tone), word);
}

export function unseen(text) {
    return h("span", { class: "unseen" }, text);
}

/** A bar that repeats a figure beside it. */
export function bar(share, tone = "info") {
    const width = `${Math.round(100 * Math.min(1, Math.max(0, share)))}%`;
    return h("svg", { class: `bar ${tone}`, "aria-hidden": "true" }, h("rect", { width, height: "100%" }));
}

/** `subject` completes the label for a screen reader, which may list the buttons without their rows. */
export function button(label, subject, onclick, props = {}) {
    return h("button", { type: "button", "aria-label": subject && `${label}: ${subject}`, onclick, ...props }, label);
}

/** A button that needs administrative access. */
export function adminButton(label, subject, onclick) {
    return button(label, subject, onclick, state.mayChange ? {} : { disabled: true, title: "Needs administrative access" });
}

export function card(id, title, aside, ...content) {
    return h("section", { class: "card", id, "aria-labelledby": `${id}-title` },
        h("header", null, h("h2", { id: `${id}-title` }, title), aside), content);
}

/** A title is an element or a text; a `#` before the text marks a column of numbers. The first cell of each row names it. */
export function table(label, titles, rows) {
    const kind = column => titles[column].startsWith?.("#") ? "number" : titles[column] === "Actions" ? "actions" : null;
    const title = text => text.tag ? text : text === "Actions" ? unseen(text) : text.replace("#", "");
    return h("div", { class: "scroller", role: "group", "aria-label": label, tabindex: 0 },
        h("table", { "aria-label": label },
            h("thead", null, h("tr", null, titles.map((text, column) =>
                h("th", { scope: "col", class: kind(column) }, title(text))))),
            h("tbody", null, rows.map(({ key, cells }) => h("tr", { key, "data-name": key }, cells.map((cell, column) =>
                column ? h("td", { class: kind(column) }, cell) : h("th", { scope: "row" }, cell)))))));
}

export function select(id, label, value, choices, choose) {
    return h("div", { class: "field" }, h("label", { for: id }, label),
        h("select", { id, value, onchange: event => choose(event.target.value) },
            choices.map(([choice, text]) => h("option", { value: choice }, text))));
}

export function input(id, label, value, type, props, help) {
    return h("div", { class: "field" }, h("label", { for: id }, label),
        h("input", { id, value, oninput: event => type(event.target.value), "aria-describedby": help && `${id}-help`, ...props }),
        help && h("p", { class: "faint", id: `${id}-help` }, help));
}

export function checkbox(label, checked, set) {
    return h("label", { class: "choice" },
        h("input", { type: "checkbox", checked, onchange: event => set(event.target.checked) }), h("span", null, label));
}

export function alertBox(tone, title, ...content) {
    return h("div", { class: `alert ${tone}`, role: tone === "bad" ? "alert" : null }, icon(tone),
        h("div", null, h("strong", null, title), content));
}

/** A message of Holdfast, with the commands that it quotes as code. */
export function message(text) {
    return text.replace(/(\d) (s|ms|MiB|GiB)\b/g, "$1\u00a0$2")
        .split(/'((?:holdfast|systemctl|journalctl) [^']*)'/).map((part, index) => index % 2 ? h("code", null, part) : part);
}
