// The verdict, and the cards about the capacity for failures and about this host.
import { request } from "./commands.js";
import { open } from "./dialog.js";
import { h } from "./dom.js";
import { adminButton, badge, bar, card, icon, input, message } from "./parts.js";
import { adviceButton } from "./pool-dialogs.js";
import { changed, state } from "./state.js";
import { count, list, memory, sentence, span } from "./words.js";

export function verdictBanner({ tone, title, text, problems = [], advice = [], warnings = [] }) {
    const items = texts => h("ul", null, texts.map(one => h("li", null, message(sentence(one)))));
    const remedy = one => h("li", null, message(sentence(one.message)), adviceButton(one));
    return h("section", { class: `verdict ${tone}`, id: "verdict", "aria-label": "State of the pool" }, icon(tone),
        h("div", null,
            // The problems can hold figures that keep changing, so only the title is announced.
            h("h2", null, h("span", { role: "status" }, title)),
            text && h("p", null, message(text)),
            problems.length > 0 && items(problems.slice(0, 5)),
            problems.length > 5 && h("details", null, h("summary", null, `${problems.length - 5} more`), items(problems.slice(5))),
            advice.length > 0 && h("div", null, h("h3", null, "What to do"), h("ul", null, advice.slice(0, 5).map(remedy))),
            warnings.length > 0 && h("details", null,
                h("summary", { class: "warning" }, `${count(warnings.length, "warning")} about this host's setup`), items(warnings))));
}

function changePromise() {
    let failures = String(state.promise.failuresToTolerate ?? "");
    open(dialog => ({
        title: "Host failures to tolerate",
        body: input("failures", "Number of hosts", failures, text => { failures = text; changed(); },
            { type: "number", min: 0, max: 63, required: true },
            "The pool refuses any request that would leave too little capacity for this many failures."),
        action: {
            label: "Save",
            run: () => dialog.conclude(request("pool set", [`ha-host-failures-to-tolerate=${failures}`])),
        },
    }));
}

function limit({ breach, not_restartable: unplaced }, memberCount) {
    if (unplaced.length) return `There is no place now for ${list(unplaced)}.`;
    if (!breach) return "No protected VM limits this.";
    if (!breach.is_proven) return "It may be more: the search for a plan reached its limit.";
    if (breach.hosts.length >= memberCount) return "Any one host has capacity for all protected VMs.";
    const cause = `If ${list(breach.hosts)} ${breach.hosts.length === 1 ? "fails" : "fail"}`;
    if (breach.rule) return `${cause}, ${list(breach.vms)} would stay down: ${breach.rule}.`;
    if (!breach.vms.length) return `${cause}, a protected VM does not fit.`;
    const missing = breach.missing_bytes > 0 ? ` (${memory(Math.ceil(breach.missing_bytes / 1048576))} missing)` : "";
    return `${cause}, ${list(breach.vms)} ${breach.vms.length === 1 ? "does" : "do"} not fit${missing}.`;
}

export function promiseCard(report) {
    if (!state.promise) return card("promise", "Capacity for failures", null, h("p", { class: "faint" }, "Not known yet."));
    const { answer, failuresToTolerate: configured, failuresToTolerateNow: now, isOvercommitted } = state.promise;
    const most = Math.min(answer.max_failures, Math.max(0, report.members.length - 1));
    const remedies = answer.breach?.remedies ?? [];
    const setting = `${count(configured ?? 0, "failure")} configured${now < configured ? `, ${now} during maintenance` : ""}`;
    return card("promise", "Capacity for failures", adminButton("Change", "failures to tolerate", changePromise),
        h("p", null, h("strong", null, most ? `There is capacity to lose ${count(most, "host")}.` : "There is no capacity to lose a host.")),
        h("p", null, limit(answer, report.members.length)),
        h("p", null, configured === undefined
            ? badge("off", "No capacity is reserved")
            : badge(isOvercommitted ? "bad" : "good", isOvercommitted ? `Over-committed: ${setting}` : setting)),
        remedies.length > 0 && h("details", null, h("summary", null, "What would help"),
            h("ul", null, remedies.map(remedy => h("li", null, message(sentence(remedy)))))));
}

export function ownCard(report) {
    const { lease, fencing, statefile, timing } = report;
    const grounds = {
        storage: "", vouched: ", vouched for by peers", "all-lost": ", all hosts lost the storage",
        majority: `; storage is away, and it lives on with ${lease.partners?.join(", ")} for another `
            + `${Math.floor(lease.majorityLeftMilliseconds / 1000)} s`,
    };
    const row = (name, ...value) => [h("dt", null, name), h("dd", null, value)];
    const isArmed = fencing.isArmed && !fencing.isUnstoppable;
    return card("own", `This host, ${report.host}`, null,
        h("dl", null,
            row("Lease", lease.ground === "none" ? badge("off", "None") : [
                bar(lease.leftMilliseconds / timing.graceMilliseconds, lease.ground === "storage" ? "good" : "warning"),
                `${span(lease.leftMilliseconds)} left${grounds[lease.ground] ?? ""}`]),
            row("Watchdog", isArmed ? badge("good", `Armed, resets after ${span(fencing.timeoutMilliseconds)}`) : badge("warning", "Not armed")),
            row("Statefile", badge(statefile.isLive ? "good" : "bad", statefile.isLive ? "Reachable" : "Not reachable")),
            row("Networks", report.networks.length ? report.networks.map(network => {
                const isUp = network.isOpen && !network.error && network.pingTargetAnswers !== false &&
                    (Object.keys(network.interfaces).length === 0 || Object.values(network.interfaces).includes(true));
                return badge(isUp ? "good" : "bad", isUp ? network.name : `${network.name} is down`);
            }) : "None"),
            row("View", `${report.epoch}, ${report.master ? `master ${report.master}` : "no master"}`),
            row("Timing", timing.choice.replaceAll("\"", ""))));
}
