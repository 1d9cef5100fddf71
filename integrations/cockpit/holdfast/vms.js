// The table of VMs: problems first, and one page at a time.
import { h } from "./dom.js";
import { adminButton, badge, button, card, input, message, select, table } from "./parts.js";
import { changed, state } from "./state.js";
import { judgeVM } from "./verdicts.js";
import {
    cancelDiskMove, editVM, explainVM, migrateVMs, moveDisks, protectVM, protectVMs, restartVMs, startVMs, stopVMs,
} from "./vm-dialogs.js";
import { PRIORITIES, byName, count, memory, moment } from "./words.js";

const PAGE_SIZE = 100;
/** The overview has at least this many rows, and up to twice as many for VMs with problems. */
const OVERVIEW_SIZE = 5;
const sorted = new WeakMap();
const keyOf = vm => vm.isOutside ? `${vm.uuid} ${vm.home}` : vm.name;
const placeOf = vm => vm.host ?? vm.home ?? "";
const turnOf = vm => vm.order < 0 ? Number.MAX_SAFE_INTEGER : vm.order;

/** VMs that compare as equal stay in the order of their names. */
const ORDERS = {
    name: ["Name", () => 0],
    state: ["State", (one, two) => byName(one.state, two.state)],
    host: ["Host", (one, two) => byName(placeOf(one), placeOf(two))],
    order: ["Restart order", (one, two) => turnOf(one) - turnOf(two)],
    memory: ["Memory", (one, two) => two.memoryMiB - one.memoryMiB],
};

/** Each action for several VMs, with its dialog and the VMs to which it applies. */
const ACTIONS = [
    ["Start", startVMs, vm => !vm.isOutside && !vm.isDesiredOn],
    ["Stop", stopVMs, vm => !vm.isOutside && vm.isDesiredOn],
    ["Restart", restartVMs, vm => !vm.isOutside && vm.state === "running"],
    ["Migrate", migrateVMs, vm => !vm.isOutside && vm.state === "running"],
    ["Protect", protectVMs, vm => !vm.haRestartPriority],
];

function urgency({ verdict }) {
    return verdict.isDown ? 0 : verdict.isOdd ? 1 : 2;
}

function filter(change) {
    Object.assign(state.vmFilter, { page: 0 }, change);
    changed();
}

/** When other hosts last started a test VM for the VM. */
function proofs(vm) {
    const lines = Object.entries(vm.provedOn ?? {}).filter(([host]) => host !== vm.host).sort(([one], [two]) => byName(one, two));
    return lines.length > 0 && h("div", { class: "faint" },
        `Proved to start on ${lines.map(([host, seconds]) => `${host} (${moment(seconds * 1000)})`).join(", ")}`);
}

/** A link to the VM in cockpit-machines. That page knows only its own host's VMs, so other hosts open in a new tab. */
function consoleLink(vm) {
    const [host, own] = [placeOf(vm), state.status.report.host];
    if (!host) return null;
    const path = `/machines#/vm?name=${encodeURIComponent(vm.name)}&connection=system`;
    const jump = event => {
        event.preventDefault();
        cockpit.jump(path);
    };
    const domain = location.hostname.startsWith(`${own}.`) && !host.includes(".") ? location.hostname.slice(own.length) : "";
    const target = host === own ? { href: path, onclick: jump }
        : { href: `https://${host}${domain}:${location.port || 9090}${path}`, target: "_blank", rel: "noopener" };
    return h("a", { ...target, "aria-label": `Console: ${vm.name}`, title: `Opens Cockpit's page for this VM on ${host}` }, "Console");
}

/** Hosts report how much of a disk is copied, but not how much of a guest's memory. */
function moveProgress(vm) {
    if (vm.diskMovePercent !== undefined) {
        return h("progress", { key: "disks", "aria-label": `Copied disks of ${vm.name}`, max: 100, value: vm.diskMovePercent });
    }
    return vm.isMoving && h("progress", { key: "memory", "aria-label": `Migration of ${vm.name}` });
}

function mirrors(vm) {
    return (state.vms.mirrors ?? []).filter(mirror => mirror.isUsed && mirror.vm === vm.name && !vm.isOutside).map(mirror =>
        h("div", { key: mirror.path, class: "faint" },
            `Mirror of ${mirror.device} on ${mirror.copies.map(copy => copy.host).join(" and ")}: ${mirror.state}`,
            mirror.resyncPercent !== undefined && h("progress", { "aria-label": `Resync of ${vm.name}`, max: 100, value: mirror.resyncPercent })));
}

function tickBox(label, text, vms) {
    const onchange = event => {
        for (const vm of vms) state.selection[event.target.checked ? "add" : "delete"](keyOf(vm));
        changed();
    };
    const checked = vms.every(vm => state.selection.has(keyOf(vm)));
    return h("label", { class: "tick" }, h("input", { type: "checkbox", "aria-label": label, checked, onchange }), text);
}

/** A ticked VM that the search hides is left out, so that no action reaches a VM by surprise. */
function selectionBar(vms) {
    const ticked = vms.filter(vm => state.selection.has(keyOf(vm)));
    return h("div", { class: "selection" },
        ACTIONS.map(([label, act, applies]) => ticked.some(applies)
            ? adminButton(label, "selected VMs", () => act(ticked.filter(applies)))
            : button(label, "selected VMs", null, { disabled: true })),
        h("span", { class: "faint", role: "status" }, ticked.length ? `${count(ticked.length, "VM")} selected` : "Select VMs to act on them."));
}

function row({ vm, verdict }) {
    return {
        key: keyOf(vm),
        cells: [
            tickBox(`Select ${vm.name}`, vm.name, [vm]), [badge(verdict.tone, verdict.word), moveProgress(vm)], placeOf(vm) || "–",
            verdict.risk && vm.haRestartPriority ? badge("warning", vm.protection === "unverified" ? "Unverified" : "At risk")
                : h("span", { class: vm.haRestartPriority ? "whole" : "whole faint" }, PRIORITIES[vm.haRestartPriority]),
            vm.order === -1 ? "last" : vm.order, memory(vm.memoryMiB), h("div", { class: "note" }, message(verdict.note), mirrors(vm), proofs(vm)),
            [consoleLink(vm), vm.isOutside ? adminButton("Protect", vm.name, () => protectVM(vm)) : [
                button("Why", vm.name, () => explainVM(vm.name)),
                adminButton("Edit", vm.name, () => editVM(vm)),
                vm.diskMovePercent !== undefined ? adminButton("Cancel move", vm.name, () => cancelDiskMove(vm))
                    : vm.localDisk ? adminButton("Move disks", vm.name, () => moveDisks(vm))
                    : vm.state === "running" ? adminButton("Migrate", vm.name, () => migrateVMs([vm])) : button("Migrate", vm.name, null, { disabled: true }),
                vm.isDesiredOn ? adminButton("Stop", vm.name, () => stopVMs([vm])) : adminButton("Start", vm.name, () => startVMs([vm])),
            ]],
        ],
    };
}

/** All VMs by name, also those outside the pool. */
function judged(unsure) {
    const report = state.vms;
    if (!report) return [];
    if (!sorted.has(report)) {
        const outside = (report.outside ?? []).map(vm => ({ ...vm, isOutside: true }));
        sorted.set(report, [...report.vms, ...outside].sort((one, two) => byName(one.name, two.name)));
    }
    return sorted.get(report).map(vm => ({ vm, verdict: judgeVM(vm, unsure) }));
}

function emptyCard(id) {
    const text = !state.vms ? "The manager has not listed the VMs yet."
        : state.vms.outside ? "libvirt has no VM on any host." : "The pool has no VM.";
    return card(id, "VMs", null, h("p", null, message(text)));
}

/** The few VMs of the overview: first those in trouble, then those that are not protected. */
export function firstVMsCard(unsure) {
    const rank = one => urgency(one) * 2 + (one.vm.haRestartPriority ? 1 : 0);
    const all = judged(unsure).sort((one, two) => rank(one) - rank(two));
    if (!all.length) return emptyCard("vm-summary");
    const size = Math.min(2 * OVERVIEW_SIZE, Math.max(OVERVIEW_SIZE, all.filter(one => one.verdict.isOdd).length));
    const more = all.length > size && h("a", { href: "#/vms" }, `Show all ${count(all.length, "VM")}`);
    const rows = all.slice(0, size).map(one => {
        const { key, cells } = row(one);
        return { key, cells: [one.vm.name, ...cells.slice(1, 4), cells.at(-1)] };
    });
    return card("vm-summary", "VMs", more, table("VMs", ["VM", "State", "Host", "Protection", "Actions"], rows));
}

export function vmsCard(unsure) {
    const all = judged(unsure);
    if (!all.length) return emptyCard("vms");
    const { text, show, order } = state.vmFilter;
    const wanted = text.toLowerCase().split(" ");
    const found = all.filter(({ vm, verdict }) =>
        (show === "all" || (show === "odd" ? verdict.isOdd : show === vm.haRestartPriority)) &&
        wanted.every(word => `${vm.name} ${placeOf(vm)} ${verdict.word}`.toLowerCase().includes(word)))
        .sort((one, two) => urgency(one) - urgency(two) || ORDERS[order][1](one.vm, two.vm));
    const vms = found.map(one => one.vm);
    const oddCount = all.filter(one => one.verdict.isOdd).length;
    const lastPage = Math.max(0, Math.ceil(found.length / PAGE_SIZE) - 1);
    const page = Math.min(state.vmFilter.page, lastPage);
    const rows = found.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE);
    const turn = (label, to) => button(label, "page of VMs", () => filter({ page: Math.min(lastPage, Math.max(0, to)) }),
        { "aria-disabled": String(to < 0 || to > lastPage) });
    const range = lastPage ? `${page * PAGE_SIZE + 1}–${page * PAGE_SIZE + rows.length} of ` : "";
    return card("vms", "VMs", oddCount > 0 && badge("warning", `${count(oddCount, "VM")} down or at risk`),
        h("div", { class: "tools" },
            input("vm-search", "Name, host or state", text, text => filter({ text }), { type: "search" }),
            select("vm-show", "Show", show, [["all", "All"], ["odd", "Down or at risk"], ...Object.entries(PRIORITIES)], show => filter({ show })),
            select("vm-order", "Problems first, then by", order, Object.entries(ORDERS).map(([key, [label]]) => [key, label]), order => filter({ order })),
            h("div", { class: "pages" }, h("span", { role: "status" }, range + count(found.length, "VM")),
                lastPage > 0 && [turn("Previous", page - 1), turn("Next", page + 1)])),
        selectionBar(vms),
        rows.length
            ? table("VMs", [tickBox("Select all VMs that match", "VM", vms), "State", "Host", "Protection", "#Order", "#Memory", "Note", "Actions"], rows.map(row))
            : h("p", { class: "faint" }, "No VM matches."));
}
