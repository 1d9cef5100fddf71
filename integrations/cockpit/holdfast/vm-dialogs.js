// What an operator can ask about a VM, or do to it.
import { ask, protect, reasonOf, request } from "./commands.js";
import { open } from "./dialog.js";
import { h } from "./dom.js";
import { eventList } from "./events.js";
import { openAnswer } from "./host-dialogs.js";
import { badge, checkbox, input, message, select, table } from "./parts.js";
import { changed, state } from "./state.js";
import { PRIORITIES, count, memory, sentence } from "./words.js";

const MEANINGS = {
    "restart": "It restarts before all others, and the pool keeps capacity for it.",
    "best-effort": "It restarts if the protected VMs leave capacity.",
    "": "It stays off when its host fails.",
};

const CHECKS = ["Disks", "Network", "Start", "Capacity"];
const RESULTS = { passed: ["good", "Passed"], failed: ["bad", "Failed"], unknown: ["warning", "Unknown"] };

/** A host's four checks, each with its age, and the reasons why it would not take the VM. */
function standbyRow({ host, ineligible, checks }) {
    const result = ({ result, checkedAt }) => [
        badge(...RESULTS[result]),
        checkedAt !== undefined && h("div", { class: "faint" }, `${Math.max(0, Math.round(Date.now() / 1000 - checkedAt))} s ago`),
    ];
    const reasons = new Set([ineligible, ...checks.map(check => check.reason)].filter(Boolean).map(reason => reason.message));
    return {
        key: host,
        cells: [host, ...ineligible ? CHECKS.map(() => "–") : checks.map(result), [...reasons].map(text => h("div", null, message(`It ${text}.`)))],
    };
}

export function explainVM(name) {
    openAnswer(`Why: ${name}`, ask("why", [name], ["--vm"]), ({ messages, standbys, history }) => [
        h("p", null, h("strong", null, message(messages[0]))),
        h("ul", null, messages.slice(1).map(text => h("li", null, message(sentence(text))))),
        standbys.length > 0 && table("Standby checks", ["Host", ...CHECKS, "Reason"], standbys.map(standbyRow)),
        history.length > 0 && [h("h3", null, "The last steps"), eventList(history.slice(-10).reverse().map(entry => ({
            wallMilliseconds: entry.wallSeconds * 1000, level: "notice", message: entry.text,
        })))],
    ]);
}

async function protection(vm) {
    const [verdict, obstacles] = await protect(vm);
    return [verdict, ...obstacles.map(sentence)].join(" ");
}

export async function protectVM(vm) {
    state.notice = `Protecting ${vm.name}…`;
    changed();
    state.notice = await protection(vm).catch(error => `Not done: ${reasonOf(error)}`);
    changed();
}

/** Opens the dialog of an action. For several VMs it calls `act` for one after the other, and shows each answer. */
function openAction(label, vms, body, act, isDangerous = false) {
    let answers = null;
    const actOnAll = async () => {
        answers = [];
        for (const vm of vms) {
            answers.push(await act(vm).then(text => ({ vm, text }), error => ({ vm, error, text: reasonOf(error) })));
            changed();
        }
        state.selection.clear();
        const failed = answers.filter(answer => answer.error).length;
        state.notice = `${label}: the pool has accepted ${vms.length - failed} of ${count(vms.length, "request")}.`;
    };
    const outcome = error => !error ? badge("good", "Accepted") : error.exit_status === 75 ? badge("warning", "No answer yet") : badge("bad", "Not done");
    const results = () => [
        h("progress", { "aria-label": "Requests", max: vms.length, value: answers.length }),
        answers.length < vms.length && h("p", { class: "faint" }, "Stay logged in until all have an answer. You can close this dialog."),
        table("Answers", ["VM", "Request", "Answer"], [...answers].sort((one, two) => !one.error - !two.error).map(({ vm, error, text }) => ({
            key: `${vm.name} ${vm.home}`, cells: [vm.name, h("span", { class: "whole" }, outcome(error)), message(sentence(text))],
        }))),
    ];
    const isOne = vms.length === 1;
    open(dialog => ({
        title: `${label} ${isOne ? vms[0].name : count(vms.length, "VM")}`,
        body: answers ? results() : [!isOne && h("p", null, h("strong", null, vms.map(vm => vm.name).join(", "))), body()],
        action: !answers && { label, isDangerous, run: () => isOne ? dialog.conclude(act(vms[0])) : dialog.attempt("Not done", actOnAll()) },
    }));
}

export function protectVMs(vms) {
    openAction("Protect", vms, () => h("p", null, "The pool restarts a protected VM when its host fails. No VM starts or stops now."), protection);
}

export function editVM(vm) {
    const former = { "ha-restart-priority": vm.haRestartPriority, "order": String(vm.order), "start-delay": String(vm.startDelaySeconds) };
    const others = state.vmSettings.filter(({ key }) => !(key in former));
    for (const { key } of others) former[key] = vm.settings?.[key] ?? "";
    const values = { ...former };
    const set = key => value => { values[key] = value; changed(); };
    // Only changed settings are sent, so that another operator's change is not undone.
    const changes = () => Object.keys(values).filter(key => values[key] !== former[key])
        .map(key => `${key}=${values[key]}${key === "start-delay" ? "s" : ""}`);
    open(dialog => ({
        title: `Edit ${vm.name}`,
        body: [
            h("fieldset", null, h("legend", null, "Protection"), Object.entries(PRIORITIES).map(([value, label]) =>
                h("label", { class: "choice" },
                    h("input", {
                        type: "radio", name: "priority", checked: values["ha-restart-priority"] === value,
                        onchange: () => set("ha-restart-priority")(value),
                    }),
                    h("span", null, label, h("span", { class: "faint" }, MEANINGS[value]))))),
            input("order", "Order", values.order, set("order"), { type: "number", min: -1, required: true },
                "VMs restart in groups. 0 is the first group, and -1 the last."),
            input("start-delay", "Start delay in seconds", values["start-delay"], set("start-delay"),
                { type: "number", min: 0, required: true }, "The next group waits this long after this VM runs."),
            h("details", null, h("summary", null, "More settings"), h("div", { class: "dialog-body" }, others.map(one =>
                input(`set-${one.key}`, one.key, values[one.key], set(one.key), { placeholder: one.key === "memory" ? `${vm.memoryMiB}MiB` : one.default },
                    `${one.help} The value is ${one.syntax}.`)))),
        ],
        action: {
            label: "Save", isDisabled: changes().length === 0,
            run: () => dialog.conclude(request("vm set", [vm.name, ...changes()])),
        },
    }));
}

function placeVMs(vms, label, command) {
    let host = "";
    const choices = (state.hosts?.hosts ?? []).filter(one => one.name && vms.some(vm => vm.host !== one.name))
        .map(one => [one.name, `${one.name} (${one.obstacle?.message ?? `${memory(one.freeMiB)} free`})`]);
    openAction(label, vms,
        () => select("target", "Host", host, [["", "Let the pool choose"], ...choices], choice => { host = choice; changed(); }),
        vm => request(command, [vm.name], ["--no-wait", ...host ? [`--host=${host}`] : []]));
}

export const startVMs = vms => placeVMs(vms, "Start", "vm start");
export const migrateVMs = vms => placeVMs(vms, "Migrate", "vm migrate");

export function moveDisks(vm) {
    let target = "";
    const option = () => `${target.startsWith("/") ? "--to" : "--to-pool"}=${target.trim()}`;
    open(dialog => ({
        title: `Move the disks of ${vm.name}`,
        body: [
            h("p", null, `Only ${vm.host} has ${vm.localDisk}. The VM runs during the copy, and is paused for a moment at the end. The old disks stay.`),
            input("disk-target", "Shared directory or storage pool", target, text => { target = text; changed(); },
                { required: true, placeholder: "/srv/vms" }, "Every host needs it under the same path."),
        ],
        action: { label: "Move disks", isDisabled: !target, run: () => dialog.conclude(request("vm move-disk", [vm.name], [option(), "--no-wait"])) },
    }));
}

export function cancelDiskMove(vm) {
    open(dialog => ({
        title: `Cancel the move of ${vm.name}'s disks`,
        body: h("p", null, "The VM keeps the disks that it has, and the copies are deleted."),
        action: { label: "Cancel move", run: () => dialog.conclude(request("vm move-disk", [vm.name], ["--cancel"])) },
    }));
}

function shutDownVMs(vms, label, command, options, afterwards) {
    let isForced = false;
    const grace = state.vms.stopGraceSeconds;
    const body = () => [
        h("p", null, `${vms.length > 1 ? "Each" : "The"} guest is asked to shut down, and is killed after ${grace} s. ${afterwards}`),
        checkbox("Kill it at once; unsaved data is lost", isForced, checked => { isForced = checked; changed(); }),
    ];
    openAction(label, vms, body, vm => request(command, [vm.name], isForced ? [...options, "--force"] : options), true);
}

export const stopVMs = vms => shutDownVMs(vms, "Stop", "vm stop", [], "It stays off until you start it.");
export const restartVMs = vms => shutDownVMs(vms, "Restart", "vm restart", ["--no-wait"], "Then it starts again.");
