// The table of VMs, one page at a time.
import { h } from "./dom.js";
import { adminButton, badge, button, card, input, message, select, table } from "./parts.js";
import { changed, state } from "./state.js";
import { judgeVM } from "./verdicts.js";
import { cancelDiskMove, editVM, explainVM, migrateVM, moveDisks, protectVM, startVM, stopVM } from "./vm-dialogs.js";
import { PRIORITIES, count, memory, moment } from "./words.js";

const PAGE_SIZE = 50;
const OVERVIEW_SIZE = 5;
const byName = new Intl.Collator("en", { numeric: true }).compare;
const sorted = new WeakMap();

function filter(change) {
    Object.assign(state.vmFilter, { page: 0 }, change);
    changed();
}

/** When other hosts last started a stand-in for the VM. */
function proofs(vm) {
    const lines = Object.entries(vm.provedOn ?? {}).filter(([host]) => host !== vm.host).sort(([one], [two]) => byName(one, two));
    return lines.length > 0 && h("div", { class: "faint" },
        `Proved to start on ${lines.map(([host, seconds]) => `${host} (${moment(seconds * 1000)})`).join(", ")}`);
}

function row({ vm, verdict }) {
    return {
        key: vm.isOutside ? `${vm.uuid} ${vm.home}` : vm.name,
        cells: [
            vm.name, badge(verdict.tone, verdict.word), vm.host ?? vm.home ?? "–",
            verdict.risk && vm.haRestartPriority ? badge("warning", "At risk")
                : h("span", { class: vm.haRestartPriority ? "whole" : "whole faint" }, PRIORITIES[vm.haRestartPriority]),
            vm.order === -1 ? "last" : vm.order, memory(vm.memoryMiB), h("div", { class: "note" }, message(verdict.note), proofs(vm)),
            vm.isOutside ? adminButton("Protect", vm.name, () => protectVM(vm)) : [
                button("Why", vm.name, () => explainVM(vm.name)),
                adminButton("Edit", vm.name, () => editVM(vm)),
                vm.diskMovePercent !== undefined ? adminButton("Cancel move", vm.name, () => cancelDiskMove(vm))
                    : vm.localDisk ? adminButton("Move disks", vm.name, () => moveDisks(vm))
                    : vm.state === "running" ? adminButton("Migrate", vm.name, () => migrateVM(vm)) : button("Migrate", vm.name, null, { disabled: true }),
                vm.isWantedOn ? adminButton("Stop", vm.name, () => stopVM(vm)) : adminButton("Start", vm.name, () => startVM(vm)),
            ],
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
    const rank = ({ vm, verdict }) => verdict.isOdd ? 0 : vm.haRestartPriority ? 2 : 1;
    const all = judged(unsure).sort((one, two) => rank(one) - rank(two));
    if (!all.length) return emptyCard("vm-summary");
    const more = all.length > OVERVIEW_SIZE && h("a", { href: "#/vms" }, `Show all ${count(all.length, "VM")}`);
    const rows = all.slice(0, OVERVIEW_SIZE).map(row).map(({ key, cells }) => ({ key, cells: [...cells.slice(0, 4), cells.at(-1)] }));
    return card("vm-summary", "VMs", more, table("VMs", ["VM", "State", "Host", "Protection", "Actions"], rows));
}

export function vmsCard(unsure) {
    const all = judged(unsure);
    if (!all.length) return emptyCard("vms");
    const { text, show } = state.vmFilter;
    const wanted = text.trim().toLowerCase();
    const found = all.filter(({ vm, verdict }) =>
        (show === "all" || (show === "odd" ? verdict.isOdd : show === vm.haRestartPriority)) &&
        `${vm.name} ${vm.host ?? ""}`.toLowerCase().includes(wanted));
    const lastPage = Math.max(0, Math.ceil(found.length / PAGE_SIZE) - 1);
    const page = Math.min(state.vmFilter.page, lastPage);
    const rows = found.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE);
    const turn = (label, to) => button(label, "page of VMs", () => filter({ page: Math.min(lastPage, Math.max(0, to)) }),
        { "aria-disabled": String(to < 0 || to > lastPage) });
    const range = lastPage ? `${page * PAGE_SIZE + 1}–${page * PAGE_SIZE + rows.length} of ` : "";
    return card("vms", "VMs", null,
        h("div", { class: "tools" },
            input("vm-search", "Name or host", text, text => filter({ text }), { type: "search" }),
            select("vm-show", "Show", show, [["all", "All"], ["odd", "Down or at risk"], ...Object.entries(PRIORITIES)], show => filter({ show })),
            h("div", { class: "pages" }, h("span", { role: "status" }, range + count(found.length, "VM")),
                lastPage > 0 && [turn("Previous", page - 1), turn("Next", page + 1)])),
        rows.length
            ? table("VMs", ["VM", "State", "Host", "Protection", "#Order", "#Memory", "Note", "Actions"], rows.map(row))
            : h("p", { class: "faint" }, "No VM matches."));
}
