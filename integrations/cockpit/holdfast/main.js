// Follows the feeds and draws the page.
import { follow, reasonOf } from "./commands.js";
import { drawDialog } from "./dialog.js";
import { h, show } from "./dom.js";
import { eventsCard, incidentCard } from "./events.js";
import { historyCards } from "./history.js";
import { heartbeatsCard, hostsCard } from "./hosts.js";
import { livesetCard } from "./liveset.js";
import { button, icon, message } from "./parts.js";
import { poolButtons } from "./pool-dialogs.js";
import { rulesCard } from "./rules.js";
import { changed, drawWith, state } from "./state.js";
import { ownCard, promiseCard, verdictBanner } from "./summary.js";
import { judgeHosts, judgePool } from "./verdicts.js";
import { firstVMsCard, vmsCard } from "./vms.js";
import { sentence } from "./words.js";

/** A status arrives twice a second. After this long without one, the picture is marked as stale. */
const STALE_MILLISECONDS = 3000;
const RETRY_MILLISECONDS = 3000;
const TABS = [["", "Overview"], ["vms", "VMs"], ["history", "History"], ["rules", "Rules"], ["details", "Details"]];

let feeds = [];
let retry;

function take(line) {
    Object.assign(state, line);
    if ("status" in line) [state.statusAt, state.failure] = [performance.now(), null];
    changed();
}

function stopFeeds() {
    clearTimeout(retry);
    feeds.forEach(end => end());
    feeds = [];
}

/** The feeds run only while the page is visible. */
function restartFeeds() {
    stopFeeds();
    state.overview = null;
    if (cockpit.hidden) return;
    const ended = error => {
        stopFeeds();
        state.failure = error;
        retry = setTimeout(restartFeeds, RETRY_MILLISECONDS);
        changed();
    };
    feeds = ["pool", "status"].map(kind => follow(kind, take, ended));
}

/** What to show in place of the pool; null if there is a report. */
function obstacle() {
    const verdict = (tone, title, text) => ({ tone, title, text });
    if (state.failure?.exit_status === 77) {
        return verdict("info", "You may not see this pool", "Turn on administrative access, or ask to be added to the group holdfast.");
    }
    if (state.failure) return verdict("bad", "The state of the pool is not known", sentence(reasonOf(state.failure)));
    if (!state.status) return verdict("off", "Asking this host…");
    return state.status.report ? null : verdict("bad", "Holdfast does not answer on this host", state.status.error);
}

function content() {
    const { report } = state.status;
    const hosts = judgeHosts(state);
    const unsure = new Set(hosts.filter(host => host.isSilent && host.isInLiveset).map(host => host.name));
    const isStale = performance.now() - state.statusAt > STALE_MILLISECONDS;
    const stale = { tone: "warning", title: "This picture is out of date", text: "This host has stopped sending news." };
    const tabs = TABS.filter(([path]) => ["", "details"].includes(path) || !report.isUnderXAPI);
    const tab = tabs.find(([path]) => path === cockpit.location.path[0])?.[0] ?? "";
    const pair = (...cards) => h("div", { class: "pair" }, cards);
    const parts = {
        "": () => report.isUnderXAPI ? pair(hostsCard(hosts, report), incidentCard())
            : [pair(firstVMsCard(unsure), incidentCard()), pair(hostsCard(hosts, report), promiseCard(report))],
        vms: () => vmsCard(unsure),
        history: historyCards,
        rules: rulesCard,
        details: () => [pair(livesetCard(hosts, report), ownCard(report)), heartbeatsCard(hosts), eventsCard()],
    };
    return [
        verdictBanner(isStale ? stale : judgePool(state, hosts)),
        h("nav", { "aria-label": "Parts of this page" },
            tabs.map(([path, label]) => h("a", { href: `#/${path}`, "aria-current": path === tab && "page" }, label)),
            !state.mayChange && h("span", { class: "faint" }, "Read-only. Turn on administrative access to make changes.")),
        h("div", { key: tab, class: "tab" }, parts[tab]()),
    ];
}

function draw() {
    const blocked = obstacle();
    const report = blocked ? null : state.status.report;
    const dismiss = () => {
        state.notice = "";
        changed();
    };
    show(document.getElementById("page"),
        h("header", null, h("h1", null, "High availability"),
            report && [h("p", { class: "faint" }, `As ${report.host} sees it`), poolButtons(report, report.poolState === "disabled")]),
        blocked ? verdictBanner(blocked) : content(),
        h("div", { key: "notice", id: "notice", role: "status" }, state.notice &&
            h("div", { class: "toast" }, icon("info"), h("p", null, message(state.notice)), button("Dismiss", null, dismiss))));
    drawDialog();
    // Benchmarks/page.py reads this mark. A task that is queued from a frame runs after that frame is painted.
    if (report && state.overview && state.vms && state.hosts && state.promise && !performance.getEntriesByName("first-picture").length) {
        setTimeout(() => performance.mark("first-picture"));
    }
}

drawWith(draw);
restartFeeds();
changed();
setInterval(() => cockpit.hidden || changed(), 1000);
cockpit.addEventListener("locationchanged", changed);
cockpit.addEventListener("visibilitychange", () => {
    if (cockpit.hidden || feeds.length === 0) restartFeeds();
});

const permission = cockpit.permission({ admin: true });
let wasAllowed = null;
permission.addEventListener("changed", () => {
    state.mayChange = permission.allowed === true;
    // A feed keeps the rights with which it was started.
    if (wasAllowed !== null && wasAllowed !== state.mayChange) restartFeeds();
    wasAllowed = state.mayChange;
    changed();
});
