// The liveset as a picture. The table of heartbeats has the same facts as text.
import { h } from "./dom.js";
import { explainHost } from "./host-dialogs.js";
import { card, icon } from "./parts.js";
import { hears } from "./verdicts.js";
import { count, span } from "./words.js";

/** Larger pools get a matrix, because their arcs cannot be told apart. */
const MOST_ARCS = 5;
const [STEP, BOX_WIDTH, BOX_HEIGHT] = [184, 168, 92];

function shorten(text, most) {
    return text.length > most ? `${text.slice(0, most - 1)}…` : text;
}

function arc(one, two, top) {
    const [there, back] = [hears(one, two), hears(two, one)];
    const tone = there === null ? "off" : there && back ? "good" : there || back ? "warning" : "bad";
    const distance = two.index - one.index;
    // Longer arcs begin further out, so that they do not cross the shorter ones of the same host.
    const inset = 44 - 16 * distance;
    const [from, to] = [(one.index + 0.5) * STEP + inset, (two.index + 0.5) * STEP - inset];
    const height = 14 + 26 * distance;
    const text = `${one.name} ${there ? "hears" : "does not hear"} ${two.name}; ` +
        `${two.name} ${back ? "hears" : "does not hear"} ${one.name}`;
    return h("g", { class: `link ${tone}` }, h("title", null, text),
        h("path", { class: "line", d: `M${from} ${top}C${from} ${top - height * 4 / 3} ${to} ${top - height * 4 / 3} ${to} ${top}` }),
        (tone === "bad" || tone === "warning") && [
            h("circle", { cx: (from + to) / 2, cy: top - height, r: 11 }),
            icon(tone, { x: (from + to) / 2 - 8, y: top - height - 8, width: 16, height: 16 })]);
}

function hostBox(host, top) {
    const left = host.index * STEP + (STEP - BOX_WIDTH) / 2;
    const room = BOX_WIDTH - 24;
    const share = Math.min(1, Math.max(0, host.lease.share ?? 0));
    return h("g", { class: `host ${host.tone}`, transform: `translate(${left} ${top})` }, h("title", null, host.name),
        h("rect", { class: "box", width: BOX_WIDTH, height: BOX_HEIGHT, rx: 8 }),
        h("text", { class: "name", x: 12, y: 23 }, shorten(host.name, host.isMaster ? 10 : 16)),
        host.isMaster && h("text", { class: "small", x: BOX_WIDTH - 12, y: 23, "text-anchor": "end" }, "master"),
        icon(host.tone, { x: 12, y: 32, width: 14, height: 14 }),
        h("text", { class: "word", x: 31, y: 44 }, host.word),
        h("text", { class: "small", x: 12, y: 68 }, host.lease.text === "none" ? "no lease" : `lease ${host.lease.text}`),
        host.summary && h("text", { class: "small", x: BOX_WIDTH - 12, y: 68, "text-anchor": "end" }, count(host.summary.vmCount, "VM")),
        h("rect", { class: "track", x: 12, y: 76, width: room, height: 5, rx: 2.5 }),
        h("rect", { class: "fill", x: 12, y: 76, width: Math.round(room * share), height: 5, rx: 2.5 }));
}

function storageLink(host, top) {
    const x = (host.index + 0.5) * STEP;
    const tone = host.isAway ? "off" : host.isStorageLive && !host.isSilent ? "good" : "bad";
    return h("g", { class: `link ${tone}` },
        h("path", { class: "line", d: `M${x} ${top}v48` }),
        tone === "bad" && [h("circle", { cx: x, cy: top + 24, r: 11 }), icon(tone, { x: x - 8, y: top + 16, width: 16, height: 16 })],
        h("text", { class: "small", x: x + 14, y: top + 28 }, host.slotAge === undefined ? "never" : `${span(host.slotAge)} ago`));
}

function arcs(hosts, report, label) {
    const top = 2 + 26 * hosts.length;
    const [width, bottom] = [hosts.length * STEP, top + BOX_HEIGHT + 48];
    const path = report.statefile.path;
    const room = hosts.length * 26 - 16;
    return h("svg", { class: "arcs", role: "img", "aria-label": label, viewBox: `0 0 ${width} ${bottom + 36}`, width: width * 1.1 },
        hosts.map(one => hosts.slice(one.index + 1).map(two => arc(one, two, top))),
        hosts.map(host => [storageLink(host, top + BOX_HEIGHT), hostBox(host, top)]),
        h("g", { class: "statefile" }, h("title", null, path),
            h("rect", { class: "box", x: (STEP - BOX_WIDTH) / 2, y: bottom, width: Math.max(0, width - STEP + BOX_WIDTH), height: 34, rx: 8 }),
            h("text", { x: width / 2, y: bottom + 22, "text-anchor": "middle" }, h("tspan", { class: "word" }, "Statefile"),
                h("tspan", { class: "small", dx: 8 }, path.length > room ? `…${path.slice(-room)}` : path))));
}

/** Only the cells that differ from the background are drawn, because the largest pool has 4,096. */
function matrix(hosts, label) {
    const size = hosts.length;
    const cells = { off: "", bad: "" };
    for (const listener of hosts) {
        for (const sender of hosts) {
            const heard = listener === sender ? null : hears(listener, sender);
            if (!heard) cells[heard === null ? "off" : "bad"] += `M${sender.index} ${listener.index}h1v1h-1z`;
        }
    }
    const step = size > 16 ? 8 : 1;
    const grid = hosts.filter(({ index }) => index % step === 0).map(({ index }) => `M${index} 0v${size}M0 ${index}h${size}`);
    return h("div", { class: "matrix" },
        h("svg", { role: "img", "aria-label": label, viewBox: `0 0 ${size} ${size}` },
            h("rect", { class: "good", width: size, height: size }),
            Object.entries(cells).map(([tone, d]) => h("path", { class: tone, d })),
            h("path", { class: "grid", d: grid.join("") })),
        // The table of hosts has the same buttons for the keyboard.
        h("div", { class: "chips", "aria-hidden": "true" }, hosts.map(host =>
            h("span", { class: `chip ${host.tone}`, title: `${host.name}: ${host.word}`, onclick: () => explainHost(host.name) },
                icon(host.tone), h("span", null, host.name)))));
}

export function livesetCard(hosts, report) {
    const broken = hosts.reduce((sum, one) => sum + hosts.filter(two => one !== two && hears(one, two) === false).length, 0);
    const label = `${report.members.length} of ${hosts.length} hosts are members. ` +
        `${broken ? "Some do not hear each other" : "They all hear each other"}. The table of heartbeats has the details.`;
    const isSmall = hosts.length <= MOST_ARCS;
    return card("liveset", "Liveset", h("span", { class: "faint" }, `${report.members.length} of ${count(hosts.length, "host")} are members`),
        isSmall ? arcs(hosts, report, label) : matrix(hosts, label),
        h("p", { class: "faint legend" }, isSmall
            ? "An arc joins two hosts that hear each other. The line below a host shows its last write to the statefile."
            : "Each row is a host that listens, and each column a host that sends. A solid red cell is a missing heartbeat."));
}
