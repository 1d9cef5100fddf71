// Judges hosts, VMs and the pool from the reports. A tone is good, info, off, warning or bad.
import { capital, count, list, sentence, span } from "./words.js";

/** Two heartbeats in a row are missing. This shows long before the protocol calls a host unheard. */
function isLate(host, timing) {
    return !host.isOwn && (host.heartbeatAgeMilliseconds ?? Infinity) > 2 * timing.heartbeatIntervalMilliseconds;
}

export function isRehearsing(report) {
    return report.warnings.some(warning => warning.code === "rehearsal");
}

function standing(host, report) {
    const { summary, phase } = host;
    const isMember = host.standing === "member";
    if (summary?.isInMaintenance && !(isMember && host.isLate) && !(host.standing === "removed" && host.isInLiveset)) {
        return isMember ? ["Entering maintenance", "info"] : ["In maintenance", "info"];
    }
    if (isMember) {
        // A host without VMs writes "left" once the pool is disabled [LEAVE-2]. Nobody has taken it out of the pool.
        if (phase === "left" && report.poolState === "disabled") {
            return isRehearsing(report) && !host.isLate ? ["Rehearsing", "info"] : ["Not armed", "warning"];
        }
        if (phase === "left") return ["Left", "off"];
        if (phase === "fenced") return ["Fenced", "bad"];
        if (host.isLate) return [host.isSilent ? "Silent" : "Not heard", "bad"];
        if (phase !== "member" && phase !== "disabled") return [capital(phase), phase === "unguarded" ? "bad" : "warning"];
        if (!host.isStorageLive) return ["Storage lost", "warning"];
        if (!host.netOK) return ["Link down", "warning"];
        if (phase === "disabled") return isRehearsing(report) ? ["Rehearsing", "info"] : ["Not armed", "warning"];
        return summary?.state === "silent" ? ["Manager silent", "warning"] : ["Member", "good"];
    }
    if (phase === "left") return ["Left", "off"];
    if (host.isInLiveset) return ["Removed", "bad"];
    if (!host.isLate && phase !== "member") return [capital(phase).replace("-", " "), "warning"];
    return host.standing === "removed" ? ["Dead", "bad"] : ["Absent", "off"];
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
export function judgeHosts({ status: { report }, hosts }) {
    const summaries = new Map(hosts?.hosts.map(summary => [summary.name, summary]));
    return report.hosts.map(reported => {
        const host = { ...reported, summary: summaries.get(reported.name), isLate: isLate(reported, report.timing) };
        host.isMaster = host.name === report.master;
        host.slotAge = host.isOwn ? report.statefile.lastGoodRoundAgeMilliseconds : host.slotAgeMilliseconds;
        host.isSilent = host.isLate && (host.slotAge ?? Infinity) > 1.5 * report.timing.roundIntervalMilliseconds;
        host.heard = new Set(host.hears);
        host.lease = lease(host, report);
        [host.word, host.tone] = standing(host, report);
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

export function isDown(vm) {
    return vm.isWantedOn && vm.state !== "running" && vm.state !== "leaving";
}

/** Why the VM would stay down if its host failed; undefined if no reason is known. */
export function riskOf(vm, promise) {
    const reasons = promise?.answer.reasons ?? {};
    return vm.doubt ?? (Object.hasOwn(reasons, vm.name) ? reasons[vm.name] : undefined);
}

/** `unsure` holds the hosts whose reports are out of date. */
export function judgeVM(vm, promise, unsure) {
    const risk = riskOf(vm, promise);
    const isPlain = vm.note === `runs on ${vm.host}` || vm.note === "is off";
    let note = isPlain ? "" : vm.note;
    if (risk && !note.includes(risk) && !isDown(vm)) note = [note, risk].filter(Boolean).join("; ");
    if (unsure.has(vm.host)) {
        return { word: "Unknown", tone: "warning", note: `${vm.host} is silent and not yet certified dead`, isOdd: true };
    }
    const tones = { running: "good", off: "off", leaving: "info", starting: "info", stopping: "info", waiting: "bad" };
    const word = vm.state === "leaving" ? "Migrating" : capital(vm.state);
    return { word, tone: tones[vm.state] ?? "warning", note, isOdd: isDown(vm) || Boolean(risk) };
}

/** The headline of the page, and the findings behind it. */
export function judgePool(state, hosts) {
    const { report, shortcomings } = state.status;
    const away = hosts.filter(host => host.summary?.isInMaintenance);
    const isPlanned = hosts.every(host => host.standing === "member" || away.includes(host));
    const findings = shortcomings.filter(text => !(isPlanned && text.startsWith("not in the liveset:")));
    const late = hosts.filter(host => host.standing === "member" && host.isLate && host.isHeard && host.phase !== "left");
    if (late.length) findings.unshift(`the heartbeats of ${list(late.map(host => host.name))} have stopped`);
    // The daemon's findings cover only what this host hears.
    const heard = hosts.filter(host => host.standing === "member" && host.phase === "member" && !host.isLate);
    for (const listener of heard.filter(host => !host.isOwn)) {
        const missing = heard.filter(sender => sender !== listener && !hears(listener, sender));
        if (missing.length) findings.push(`${listener.name} does not hear ${list(missing.map(host => host.name))}`);
    }
    if (report.phase === "member" && !report.isUnderXAPI) findings.push(...state.manager?.faults ?? []);
    if (state.promise?.isOvercommitted) findings.push("the pool cannot tolerate the configured host failures");
    else if (state.promise?.answer.breach && state.promise.answer.max_failures === 0) {
        findings.push("the pool has no room to lose another host");
    }
    const down = state.vms?.vms.filter(vm => vm.haRestartPriority === "restart" && isDown(vm)) ?? [];
    if (down.length) {
        findings.push(`${count(down.length, "protected VM")} not known to run: ${list(down.map(vm => vm.name))}`);
    }
    const verdict = (tone, title, text) => ({ tone, title, text, findings: findings.map(sentence) });
    if (isRehearsing(report)) {
        const text = "Your VMs are not protected. No host is reset and no VM is restarted. " +
            "The hosts only log what an armed pool would do.";
        return { tone: "warning", title: "Rehearsal: nothing is armed", text, findings: [], isRehearsal: true };
    }
    if (report.poolState === "disabled") return verdict("bad", "High availability is off");
    if (away.some(host => host.isOwn) && report.phase === "left") {
        const text = "It has left the pool, so its picture is out of date. Use this page on another host.";
        return { tone: "info", title: "This host is in maintenance", text, findings: [] };
    }
    if (report.phase !== "member") return verdict("bad", "This host is not protected");
    if (findings.length) return verdict(down.some(vm => vm.state === "waiting") ? "bad" : "warning", "Protection is reduced");
    const hostsText = away.length ? `In maintenance: ${list(away.map(host => host.name))}.` : "Every host is in the liveset, and nothing is missing.";
    return verdict("good", "Protected", report.isUnderXAPI ? hostsText : `${hostsText} ${unprotectedText(state.vms)}`);
}

/** How many VMs have no restart priority, in the pool or outside. */
export function unprotectedCount({ vms, outside = [] }) {
    return vms.filter(vm => !vm.haRestartPriority).length + new Set(outside.map(vm => vm.uuid)).size;
}

function unprotectedText(report) {
    if (!report) return "It is not known yet which VMs are protected.";
    const number = unprotectedCount(report);
    const unknown = report.unlistedHosts ? `, and the VMs of ${list(report.unlistedHosts)} are not known` : "";
    if (!number) return `No VM is left unprotected${unknown}.`;
    return `${count(number, "VM")} ${number === 1 ? "is" : "are"} not protected${unknown}.`;
}
