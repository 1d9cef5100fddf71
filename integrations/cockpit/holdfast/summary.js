// The verdict, and the three cards below it: the promise, the VMs and this host.
import { request } from "./commands.js";
import { open } from "./dialog.js";
import { h } from "./dom.js";
import { adminButton, badge, bar, button, card, icon, input, message, unseen } from "./parts.js";
import { showRehearsal } from "./rehearsal.js";
import { changed, state } from "./state.js";
import { isDown, riskOf, unprotectedCount } from "./verdicts.js";
import { count, list, memory, sentence, span } from "./words.js";

export function verdictBanner({ tone, title, text, findings, isRehearsal }) {
    const items = texts => h("ul", null, texts.map(finding => h("li", null, message(finding))));
    return h("section", { class: `verdict ${tone}`, id: "verdict", "aria-label": "State of the pool" }, icon(tone),
        h("div", null,
            // The findings can hold figures that keep changing, so only the title is announced.
            h("h2", null, h("span", { role: "status" }, title)),
            text && h("p", null, message(text)),
            isRehearsal && button("Show the verdict so far", null, showRehearsal),
            findings.length > 0 && items(findings.slice(0, 5)),
            findings.length > 5 && h("details", null, h("summary", null, `${findings.length - 5} more`), items(findings.slice(5)))));
}

function changePromise() {
    let failures = String(state.promise.failuresToTolerate ?? "");
    open(dialog => ({
        title: "Host failures to tolerate",
        body: input("failures", "Number of hosts", failures, text => { failures = text; changed(); },
            { type: "number", min: 0, max: 63, required: true },
            "The pool refuses any request that would leave too little room for this many failures."),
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
    if (breach.hosts.length >= memberCount) return "Any one host has room for all protected VMs.";
    const cause = `If ${list(breach.hosts)} ${breach.hosts.length === 1 ? "fails" : "fail"}`;
    if (!breach.vms.length) return `${cause}, a protected VM does not fit.`;
    const missing = breach.missing_bytes > 0 ? ` (${memory(Math.ceil(breach.missing_bytes / 1048576))} missing)` : "";
    return `${cause}, ${list(breach.vms)} ${breach.vms.length === 1 ? "does" : "do"} not fit${missing}.`;
}

function promiseCard(report) {
    if (!state.promise) return card("promise", "Room for failures", null, h("p", { class: "faint" }, "Not known yet."));
    const { answer, failuresToTolerate: configured, failuresToTolerateNow: now, isOvercommitted } = state.promise;
    const most = answer.max_failures;
    const remedies = answer.breach?.remedies ?? [];
    const setting = `${count(configured ?? 0, "failure")} configured${now < configured ? `, ${now} during maintenance` : ""}`;
    return card("promise", "Room for failures", adminButton("Change", "failures to tolerate", changePromise),
        h("p", { class: "figure" }, report.poolState !== "active" ? `Once armed, can lose ${count(most, "host")}`
            : most ? `Can lose ${count(most, "more host")}` : "Cannot lose another host"),
        h("p", null, limit(answer, report.members.length)),
        h("p", null, configured === undefined
            ? badge("off", "No room is reserved")
            : badge(isOvercommitted ? "bad" : "good", isOvercommitted ? `Over-committed: ${setting}` : setting)),
        remedies.length > 0 && h("details", null, h("summary", null, "What would help"),
            h("ul", null, remedies.map(remedy => h("li", null, message(sentence(remedy)))))));
}

function vmCard(unsure) {
    const vms = state.vms?.vms;
    if (!vms) return card("vm-summary", "VMs", null, h("p", { class: "faint" }, "Not known yet."));
    const number = test => vms.filter(test).length;
    const running = number(vm => ["running", "leaving"].includes(vm.state) && !unsure.has(vm.host));
    const odd = number(vm => isDown(vm) || unsure.has(vm.host));
    const atRisk = number(vm => vm.haRestartPriority === "restart" && riskOf(vm, state.promise));
    const priority = word => number(vm => vm.haRestartPriority === word).toLocaleString("en");
    return card("vm-summary", "VMs", h("a", { href: "#/vms" }, "Show all", unseen(" VMs")),
        h("p", { class: "figure" }, `${running.toLocaleString("en")} of ${vms.length.toLocaleString("en")} running`),
        h("p", null, `${priority("restart")} protected, ${priority("best-effort")} best effort, ${unprotectedCount(state.vms)} not protected.`),
        h("p", null, odd
            ? badge("warning", `${count(odd, "VM")} down or unknown`)
            : atRisk ? badge("warning", `${count(atRisk, "protected VM")} at risk`)
            : badge("good", "Every VM that should run is running")));
}

function ownCard(report) {
    const { lease, fencing, statefile, timing, warnings } = report;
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
            }) : "None")),
        warnings.length > 0 && h("details", null, h("summary", { class: "warning" }, `${count(warnings.length, "warning")} about its setup`),
            h("ul", null, warnings.map(warning => h("li", null, message(sentence(warning.message)))))));
}

export function summaryCards(report, unsure) {
    return h("div", { class: "cards" }, !report.isUnderXAPI && [promiseCard(report), vmCard(unsure)], ownCard(report));
}
