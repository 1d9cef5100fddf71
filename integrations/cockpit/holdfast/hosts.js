// The tables of hosts: a plain one, and one with the heartbeats.
import { h } from "./dom.js";
import { beginMaintenance, endMaintenance, explainHost, whatIf } from "./host-dialogs.js";
import { adminButton, badge, bar, button, card, table } from "./parts.js";
import { hears } from "./verdicts.js";
import { count, list, memory, span } from "./words.js";

function hearing(host, hosts) {
    if (host.isAway || host.isSilent) return h("span", { class: "faint" }, host.isAway ? "–" : "unknown");
    const missing = hosts.filter(other => other !== host && hears(host, other) === false).map(other => other.name);
    return missing.length ? h("span", { class: "trouble" }, `not ${list(missing, 3)}`) : "all";
}

function remark(host, { statefile, poolState }) {
    if (host.word === "Entering maintenance" && host.vmCount) return `${count(host.vmCount, "VM")} left`;
    if (poolState !== "active" || host.word === "Off") return "";
    if (!host.isInLiveset || !host.isSilent || host.isStorageLive || !statefile.isLive) return "";
    const left = host.majorityWaitMilliseconds
        ?? host.restartAfterMilliseconds - Math.min(host.slotAge ?? 0, host.heartbeatAgeMilliseconds ?? Infinity);
    return left > 0 ? `fenced in about ${Math.ceil(left / 1000)} s` : "it may still run";
}

function used({ totalMiB, freeMiB }) {
    return [bar(1 - freeMiB / (totalMiB || 1)), `${memory(freeMiB)} free`];
}

function actions({ name, summary, standing }) {
    return [
        button("Why", name, () => explainHost(name)),
        summary && button("What if", `${name} dies`, () => whatIf(name), { disabled: standing !== "member" }),
        summary && (summary.isInMaintenance
            ? adminButton("End maintenance", name, () => endMaintenance(name))
            : adminButton("Maintenance", name, () => beginMaintenance(name))),
    ];
}

export function hostsCard(hosts, report) {
    return card("hosts", "Hosts", null, table("Hosts", ["Host", "State", "#VMs", "Memory", "Actions"], hosts.map(host => ({
        key: host.name,
        cells: [
            host.name,
            [badge(host.tone, host.word), h("div", { class: "faint" }, remark(host, report))],
            host.vmCount ?? "–",
            host.summary && host.standing === "member" ? h("span", { class: "whole" }, used(host.summary)) : "–",
            actions(host),
        ],
    }))));
}

export function heartbeatsCard(hosts) {
    const age = (host, milliseconds, isWell) =>
        h("span", { class: host.isAway ? "faint" : isWell ? null : "trouble" }, span(milliseconds));
    const titles = ["Host", "State", "Hears", "#Heartbeat", "#Statefile", "#Lease"];
    return card("heartbeats", "Heartbeats", null, table("Heartbeats", titles, hosts.map(host => ({
        key: host.name,
        cells: [
            [host.name, host.isMaster && [" ", h("span", { class: "tag" }, "master")]],
            badge(host.tone, host.word),
            hearing(host, hosts),
            host.isOwn ? h("span", { class: "faint" }, "this host") : age(host, host.heartbeatAgeMilliseconds, !host.isLate),
            age(host, host.slotAge, host.isStorageLive),
            host.lease.text,
        ],
    }))));
}
