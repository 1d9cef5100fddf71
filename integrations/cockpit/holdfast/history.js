// The history: one bar for each host and each VM, the outages, and the changes.
import { ask, reasonOf } from "./commands.js";
import { h } from "./dom.js";
import { eventList } from "./events.js";
import { badge, card, input, select, table } from "./parts.js";
import { changed, state } from "./state.js";
import { axis, timeline } from "./timeline.js";
import { byName, count, moment, sentence, span } from "./words.js";

const PERIODS = [["1h", "The last hour"], ["24h", "The last day"], ["7d", "The last week"], ["30d", "The last month"], ["366d", "The last year"]];
const REFRESH_MILLISECONDS = 5000;
const ROW_LIMIT = 100;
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

function when({ earliest, latest }) {
    return moment(earliest * 1000) + (latest - earliest > 6 ? ` to ${moment(latest * 1000)}` : "");
}

/** The chosen period, without the time before the first record. */
function recordedRange({ since, now, vms, failures, changes }) {
    const starts = [...vms.map(own => own.since), ...failures.map(failure => failure.began.earliest)];
    return { since: Math.max(since, starts.length ? Math.min(...starts) : changes[0]?.wallSeconds ?? now), now };
}

function vmRow(own, outages, range) {
    const pieces = outages.filter(outage => outage.vm === own.vm).map(outage => ({
        tone: outage.cause === "planned" ? "warning" : "bad", from: outage.began.earliest, to: outage.ended?.latest ?? range.now,
        title: `${when(outage.began)}, for ${outage.lengthText}: ${outage.story}`,
    }));
    const recorded = { tone: "good", from: own.since, to: range.now, title: "No outage" };
    return {
        key: own.vm,
        cells: [own.vm, timeline(`${own.vm}: ${count(own.outageCount, "outage")}`, [recorded, ...pieces], range), `${own.percent.toFixed(3)} %`,
            own.outageCount ? span(500 * (own.leastDownSeconds + own.mostDownSeconds)) : "–"],
    };
}

/** The pool records only a host's failures, and not when it was up. So the rest of its bar stays grey. */
function hostRow(name, failures, range) {
    const pieces = failures.filter(failure => failure.host === name).map(({ began, backAt, cause }) => ({
        tone: "bad", from: Math.max(began.earliest, range.since), to: backAt ?? range.now,
        title: `Failed at ${when(began)} (${cause.replaceAll("-", " ")}), and ${backAt ? `was back at ${moment(backAt * 1000)}` : "is not back"}`,
    }));
    const seconds = pieces.reduce((sum, { from, to }) => sum + to - from, 0);
    return {
        key: name, seconds,
        cells: [name, timeline(`${name}: ${count(pieces.length, "failure")}`, pieces, range), pieces.length, pieces.length ? span(1000 * seconds) : "–"],
    };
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
    const vms = history.vms.filter(isWanted).sort((one, two) => two.mostDownSeconds - one.mostDownSeconds || byName(one.vm, two.vm));
    const outages = history.outages.filter(isWanted).reverse();
    const more = (all, noun) => all.length > ROW_LIMIT && h("p", { class: "faint" }, `These are ${ROW_LIMIT} of ${count(all.length, noun)}.`);
    const range = recordedRange(history);
    const hosts = state.status.report.hosts.map(host => hostRow(host.name, history.failures, range)).sort((one, two) => two.seconds - one.seconds);
    return [
        card("history", "History", h("span", { class: "faint" }, `From ${moment(range.since * 1000)} until now`), tools,
            h("p", { class: "faint" }, "Red is an outage or a failure, and yellow a planned outage. Where a bar is grey, nothing is on record."),
            table("Failures of hosts", ["Host", axis(range), "#Failures", "#Down for"], hosts),
            table("Availability", ["VM", axis(range), "#Available", "#Down for"], vms.slice(0, ROW_LIMIT).map(own => vmRow(own, outages, range))),
            more(vms, "VM")),
        card("outages", "Outages", null, outages.length === 0 ? h("p", { class: "faint" }, "None in this time.") :
            table("Outages", ["Began", "VM", "#Down for", "What happened"], outages.slice(0, ROW_LIMIT).map(outage => ({
                key: outage.number,
                cells: [when(outage.began), outage.vm, outage.lengthText, outage.ended ? sentence(outage.story) : badge("bad", sentence(outage.story))],
            }))), more(outages, "outage")),
        history.changes.some(isWanted) && card("changes", "Changes", null, eventList(history.changes.filter(isWanted).slice(-ROW_LIMIT).reverse().map(change => ({
            wallMilliseconds: change.wallSeconds * 1000, level: "notice", message: (change.vm ? `${change.vm}: ` : "") + change.text,
        })))),
    ];
}
