// The events of this host and its pool, and the last incident.
import { h } from "./dom.js";
import { card, icon, input, message, select, unseen } from "./parts.js";
import { changed, state } from "./state.js";
import { count, moment, sentence } from "./words.js";

const LEVELS = ["debug", "info", "notice", "warning", "error", "critical"];
const TONES = { debug: "off", info: "off", notice: "info", warning: "warning", error: "bad", critical: "bad" };

export function eventList(events) {
    return h("ol", { class: "events" }, events.map(event =>
        h("li", { key: event.messageID && `${event.atNanoseconds} ${event.messageID} ${event.sequence}` },
            h("time", null, moment(event.wallMilliseconds)), icon(TONES[event.level] ?? "bad"),
            h("span", null, unseen(`${event.level}: `), message(sentence(event.message))))));
}

export function incidentCard() {
    const story = state.overview?.incident;
    const without = state.overview ? "None is on record." : "Not known yet.";
    return card("incident", "Last incident", story && h("a", { href: "#/history" }, "History"),
        h("p", { class: !story && "faint" }, message(story ?? without)));
}

export function eventsCard() {
    const { text, level } = state.eventFilter;
    const filter = change => {
        Object.assign(state.eventFilter, change);
        changed();
    };
    const events = state.events.filter(event =>
        LEVELS.indexOf(event.level) >= LEVELS.indexOf(level) && event.message.toLowerCase().includes(text.trim().toLowerCase()));
    const choices = [["debug", "Everything"], ["notice", "Notices and worse"], ["warning", "Warnings and worse"], ["error", "Errors"]];
    return card("events", "Events", null,
        h("div", { class: "tools" },
            input("event-search", "Text", text, text => filter({ text }), { type: "search" }),
            select("event-level", "Show", level, choices, level => filter({ level })),
            h("div", { class: "pages" }, count(events.length, "event"))),
        eventList(events.reverse()),
        h("p", { class: "faint legend" }, message("The newest event is first. 'journalctl -u holdfastd -u holdfast-manager' shows older ones.")));
}
