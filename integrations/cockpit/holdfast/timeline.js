// The axis and the bars of the history. A range is { since, now }, and all times are in seconds since 1970.
import { h } from "./dom.js";

const DAY = 86400;
const STEPS = [5, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 43200, DAY, 2 * DAY, 7 * DAY, 14 * DAY, 30 * DAY, 75 * DAY];
const MOST_TICKS = 6;

function percent(time, { since, now }) {
    return 100 * (Math.min(Math.max(time, since), now) - since) / Math.max(1, now - since);
}

/** Round local times with their labels. None lies so near an end that its label would be cut. */
function ticks(range) {
    const step = STEPS.find(one => (range.now - range.since) / one <= MOST_TICKS) ?? STEPS.at(-1);
    const offset = time => -60 * new Date(time * 1000).getTimezoneOffset();
    const first = Math.ceil((range.since + offset(range.since)) / step) * step;
    return Array.from({ length: MOST_TICKS + 1 }, (_, index) => {
        const local = first + index * step;
        const time = local - offset(local - offset(local));
        const text = new Date(time * 1000).toString();
        return { x: percent(time, range), label: local % DAY ? text.slice(16, step < 60 ? 24 : 21) : text.slice(4, 10) };
    }).filter(({ x }) => x > 7 && x < 93);
}

export function axis(range) {
    return h("svg", { class: "axis", role: "img", "aria-label": "Time" },
        ticks(range).map(({ x, label }) => h("text", { x: `${x}%`, y: 13, "text-anchor": "middle" }, label)));
}

/** Each piece is { tone, from, to, title }, and covers the pieces before it. */
export function timeline(label, pieces, range) {
    const rectangle = ({ tone, from, to, title }) => {
        const [left, right] = [percent(from, range), percent(to, range)];
        // The shortest piece stays visible, also at the right edge.
        return h("rect", { class: tone, x: `${Math.min(left, 99.4)}%`, width: `${Math.max(right - left, 0.6)}%`, height: "100%" }, h("title", null, title));
    };
    return h("svg", { class: "timeline", role: "img", "aria-label": label }, pieces.map(rectangle),
        ticks(range).map(({ x }) => h("line", { x1: `${x}%`, x2: `${x}%`, y2: "100%" })));
}
