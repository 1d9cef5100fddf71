// The outages of the VMs as a timeline, with one bar for each VM, and the changes.
import { ask, reasonOf } from "./commands.js";
import { h } from "./dom.js";
import { eventList } from "./events.js";
import { badge, card, input, select, table } from "./parts.js";
import { changed, state } from "./state.js";
import { count, moment, sentence, span } from "./words.js";

const PERIODS = [["1h", "The last hour"], ["24h", "The last day"], ["7d", "The last week"], ["30d", "The last month"], ["366d", "The last year"]];
const REFRESH_MILLISECONDS = 5000;
const ROW_LIMIT = 50;
const asked = { period: null, at: 0, isBusy: false };

/** Only a visible history is kept current. */
async function refresh() {
    const { period } = state.historyFilter;
    if (asked.isBusy || asked.period === period && performance.now() - asked.at < REFRESH_MILLISECONDS) return;
    Object.assign(asked, { period, isBusy: true });
    state.history = await ask("history", [], [`--since=${period}`]).catch(error => ({ error: reasonOf(error) }));
    Object.assign(asked, { at: performance.now(), isBusy: false });
    changed();
}

function timeline(own, outages, { since, now }) {
    const share = time => 100 * (Math.min(Math.max(time, since), now) - since) / (now - since);
    const piece = (tone, from, to, title) => h("rect", {
        // The shortest outage stays visible, also at the right edge.
        class: tone, x: `${Math.min(share(from), 99.4)}%`, width: `${Math.max(share(to) - share(from), 0.6)}%`, height: "100%",
    }, h("title", null, title));
    return h("svg", { class: "timeline", role: "img", "aria-label": `${own.vm}: ${count(own.outageCount, "outage")}` },
        piece("good", own.since, now, "No outage"),
        outages.map(outage => piece(outage.cause === "planned" ? "warning" : "bad", outage.began.earliest, outage.ended?.latest ?? now,
            `${outage.beganWords} UTC, for ${outage.lengthWords}: ${outage.story}`)));
}

export function historyCards() {
    refresh();
    const { history, historyFilter: { period, text } } = state;
    const filter = change => {
        Object.assign(state.historyFilter, change);
        changed();
    };
    const tools = h("div", { class: "tools" },
        input("history-search", "VM", text, text => filter({ text }), { type: "search" }),
        select("history-period", "Show", period, PERIODS, period => filter({ period })));
    if (!history?.vms) return card("history", "History", null, tools, h("p", { class: "faint" }, sentence(history?.error ?? "Asking this host…")));
    const isWanted = one => (one.vm ?? "").toLowerCase().includes(text.trim().toLowerCase());
    const vms = history.vms.filter(isWanted).sort((one, two) => two.mostDownSeconds - one.mostDownSeconds);
    const outages = history.outages.filter(isWanted).reverse();
    const more = (all, noun) => all.length > ROW_LIMIT && h("p", { class: "faint" }, `These are ${ROW_LIMIT} of ${count(all.length, noun)}.`);
    const when = ({ earliest, latest }) => moment(earliest * 1000) + (latest - earliest > 6 ? ` to ${moment(latest * 1000)}` : "");
    return [
        card("history", "History", null, tools,
            table("Availability", ["VM", `From ${moment(history.since * 1000)} until now`, "#Available", "#Down for"], vms.slice(0, ROW_LIMIT).map(own => ({
                key: own.vm,
                cells: [own.vm, timeline(own, outages.filter(outage => outage.vm === own.vm), history), `${own.percent.toFixed(3)} %`,
                    own.outageCount ? span(500 * (own.leastDownSeconds + own.mostDownSeconds)) : "–"],
            }))),
            more(vms, "VM"),
            h("p", { class: "faint legend" }, "Red is an outage, and yellow a planned one. Where a bar is grey, nothing is on record.")),
        card("outages", "Outages", null, outages.length === 0 ? h("p", { class: "faint" }, "None in this time.") :
            table("Outages", ["Began", "VM", "#Down for", "What happened"], outages.slice(0, ROW_LIMIT).map(outage => ({
                key: outage.number,
                cells: [when(outage.began), outage.vm, outage.lengthWords, outage.ended ? sentence(outage.story) : badge("bad", sentence(outage.story))],
            }))), more(outages, "outage")),
        history.changes.some(isWanted) && card("changes", "Changes", null, eventList(history.changes.filter(isWanted).slice(-ROW_LIMIT).reverse().map(change => ({
            wallMilliseconds: change.wallSeconds * 1000, level: "notice", sentence: (change.vm ? `${change.vm}: ` : "") + change.text,
        })))),
    ];
}
