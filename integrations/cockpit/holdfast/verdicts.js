// Judges hosts, VMs and the pool from the reports. A tone is good, info, off, warning or bad.
import { capital, span } from "./words.js";

/** Two heartbeats in a row are missing. This shows long before the protocol calls a host unheard. */
function isLate(host, timing) {
    return !host.isOwn && (host.heartbeatAgeMilliseconds ?? Infinity) > 2 * timing.heartbeatIntervalMilliseconds;
}

/** The overview waits for the manager, so the status shows a lost host first. */
function standing(host, row) {
    if (!row) return ["Not known yet", "off"];
    if (row.tone === "good" && host.isLate) return [host.isSilent ? "Not answering" : "Not heard", "bad"];
    return [row.state === "ok" ? "OK" : capital(row.state), row.tone];
}

/** Only this host's lease is known. A peer's lease is estimated from the age of its slot. */
function lease(host, report) {
    const grace = report.timing.graceMilliseconds;
    if (host.isOwn) {
        const left = report.lease.leftMilliseconds;
        return report.lease.ground === "none" ? { text: "none" } : { text: span(left), share: left / grace };
    }
    if (!host.isInLiveset || host.phase === "disabled") return { text: "none" };
    if (!host.isStorageLive && !host.isLate) {
        const isVouched = report.hosts.some(peer => peer.vouches.includes(host.name));
        return { text: isVouched ? "vouched" : "unknown" };
    }
    if (!report.statefile.isLive) return { text: "unknown" };
    const left = grace - (host.slotAgeMilliseconds ?? Infinity);
    return left > 0 ? { text: `≈ ${span(left)}`, share: left / grace } : { text: "ended", share: 0 };
}

/** The daemon's hosts, with the manager's summary and what follows from both. */
export function judgeHosts({ status: { report }, hosts, overview }) {
    const rows = new Map(overview?.hosts.map(row => [row.name, row]));
    const summaries = new Map(hosts?.hosts.map(summary => [summary.name, summary]));
    return report.hosts.map(reported => {
        const host = { ...reported, summary: summaries.get(reported.name), isLate: isLate(reported, report.timing) };
        host.isMaster = host.name === report.master;
        host.slotAge = host.isOwn ? report.statefile.lastGoodRoundAgeMilliseconds : host.slotAgeMilliseconds;
        host.isSilent = host.isLate && (host.slotAge ?? Infinity) > 1.5 * report.timing.roundIntervalMilliseconds;
        host.heard = new Set(host.hears);
        host.lease = lease(host, report);
        [host.word, host.tone] = standing(host, rows.get(host.name));
        host.vmCount = rows.get(host.name)?.vmCount;
        host.isAway = !host.isInLiveset && host.tone !== "bad" && (host.isLate || host.phase === "left");
        return host;
    });
}

/** Whether `listener` hears `sender`; null if one of them is not expected to take part. */
export function hears(listener, sender) {
    if (listener.isAway || sender.isAway) return null;
    // What a silent host has reported is out of date.
    if (listener.isSilent || sender.isSilent || (listener.isOwn && sender.isLate)) return false;
    return listener.heard.has(sender.name);
}

function isDown(vm) {
    return vm.isDesiredOn && vm.state !== "running" && vm.state !== "leaving";
}

/** `unsure` holds the hosts whose reports are out of date. */
export function judgeVM(vm, unsure) {
    const risk = vm.risk ?? vm.blockedReason;
    const isPlain = ["running", "off"].includes(vm.reason.code) && !vm.remarks;
    const namesHold = [vm.reason, ...vm.remarks ?? []].some(reason => ["held", "off-held"].includes(reason.code));
    const note = [!isPlain && vm.note, !namesHold && !isDown(vm) && risk].filter(Boolean).join("; ");
    if (unsure.has(vm.host)) {
        return { word: "Unknown", tone: "warning", note: `${vm.host} does not answer, but may still run`, isOdd: true, isDown: true };
    }
    const tones = { running: "good", off: "off", leaving: "info", starting: "info", stopping: "info", waiting: "bad" };
    const word = vm.state === "leaving" ? "Migrating" : capital(vm.state);
    return { word, tone: tones[vm.state] ?? "warning", note, risk, isDown: isDown(vm), isOdd: isDown(vm) || Boolean(risk) };
}

/** The messages of `holdfast status`. Good news is held back if the newer status contradicts it. */
export function judgePool({ overview, status: { report } }, hosts) {
    const isInDoubt = report.phase !== "member" || !report.statefile.isLive || hosts.some(host => host.tone === "bad");
    if (!overview || overview.tone === "good" && isInDoubt) return { tone: isInDoubt ? "warning" : "off", title: "Checking the pool…" };
    const { tone, headline, vms, tolerance, gate, problems, advice, warnings } = overview;
    return {
        tone, title: headline, text: [vms, tolerance, gate].filter(Boolean).join(" "), problems, advice, warnings,
    };
}
