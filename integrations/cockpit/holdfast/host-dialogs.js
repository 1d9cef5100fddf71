// What an operator can ask about a host, or do to it.
import { ask, request } from "./commands.js";
import { open } from "./dialog.js";
import { h } from "./dom.js";
import { eventList } from "./events.js";
import { alertBox, badge, checkbox, message, table } from "./parts.js";
import { changed, state } from "./state.js";
import { count, sentence } from "./words.js";

/** Opens a dialog that shows the answer to a question. */
export async function openAnswer(title, question, describe) {
    let answer;
    const dialog = open(() => ({ title, body: answer && describe(answer) }));
    answer = await dialog.attempt("No answer", question);
}

export function explainHost(name) {
    openAnswer(`Why: ${name}`, ask("why", [name], ["--host"]), ({ messages, events }) => [
        h("p", null, h("strong", null, message(messages[0]))),
        h("ul", null, messages.slice(1).map(text => h("li", null, message(sentence(text))))),
        events.length > 0 && [h("h3", null, "What this host noticed"), eventList(events.slice(-10).reverse())],
    ]);
}

export function whatIf(name) {
    openAnswer(`If ${name} dies now`, ask("host what-if", [name], ["--timeout=30"]), ({ restarts, losses, warnings, certainlyDeadMilliseconds }) => {
        const dead = Math.round(certainlyDeadMilliseconds / 1000);
        const lost = losses.filter(loss => loss.isProtected).length;
        const timing = restarts.length > 0 && h("p", null,
            `The pool proves ${name} dead after about ${dead} s. ${count(restarts.length, "VM")} ` +
            `${restarts.length === 1 ? "runs" : "run"} again after about ${dead + restarts.at(-1).afterSeconds} s.`);
        return [
            warnings.map(warning => alertBox("warning", message(sentence(warning)))),
            warnings.length > 0 && h("h3", null, "In a working, armed pool"),
            lost > 0
                ? alertBox("bad", `${count(lost, "protected VM")} would stay down`, timing)
                : alertBox("good", restarts.length + losses.length ? "No protected VM would stay down" : "No VM runs there", timing),
            losses.length > 0 && table("VMs that stay down", ["Stays down", "Why"], losses.map(loss => ({
                key: loss.vm, cells: [badge(loss.isProtected ? "bad" : "off", loss.vm), sentence(loss.reason)],
            }))),
            restarts.length > 0 && [
                table("VMs that restart", ["Restarts", "On", "#Turn", "#After about"], restarts.map(restart => ({
                    key: restart.vm,
                    cells: [restart.vm, [restart.target, restart.notChecked && h("div", { class: "faint" }, `Not checked: ${restart.notChecked.join(", ")}`)], restart.wave, `${dead + restart.afterSeconds} s`],
                }))),
                h("p", { class: "faint" }, "The times assume that a start takes one second. They leave out each guest's boot" +
                    (restarts.some(restart => restart.hasReadinessCheck) ? ", and the waits for readiness checks." : ".")),
            ],
        ];
    });
}

function dryRun(name, { steps, refusal }) {
    return [
        h("p", null, `The VMs of ${name} migrate to other hosts. Then it leaves the pool, and you can reboot it freely.`),
        refusal
            ? alertBox("bad", "The pool would refuse this", h("p", null, message(sentence(refusal))))
            : alertBox("info", "Dry run: nothing has changed yet"),
        steps.length === 0 ? h("p", null, `No VM runs on ${name}.`) : table("Planned migrations", ["VM", "Goes to"],
            steps.map(step => ({ key: step.vm, cells: [step.vm, step.target ?? badge("bad", step.reason ?? "No host can run it")] }))),
    ];
}

function progress(name, steps) {
    const vms = new Map(state.vms?.vms.map(vm => [vm.name, vm]));
    const isGone = step => vms.get(step.vm)?.host !== name;
    const moved = steps.filter(isGone).length;
    const own = state.status?.report?.hosts.find(host => host.name === name);
    const hasLeft = own && (own.phase === "left" || !own.isInLiveset);
    const text = hasLeft ? `${name} is empty and has left the pool. You can work on it now.`
        : moved < steps.length ? `${moved} of ${count(steps.length, "VM")} moved.` : `${name} is empty and is leaving the pool.`;
    return [
        h("progress", { "aria-label": "Maintenance", max: steps.length + 1, value: hasLeft ? steps.length + 1 : moved }),
        h("p", { role: "status" }, badge(hasLeft ? "good" : "info", text)),
        steps.length > 0 && table("Migrations", ["VM", "State"], steps.map(step => ({
            key: step.vm, cells: [step.vm, badge(isGone(step) ? "good" : "info", vms.get(step.vm)?.note ?? "is removed")],
        }))),
        !hasLeft && h("p", { class: "faint" }, "The pool goes on if you close this dialog."),
    ];
}

export async function beginMaintenance(name) {
    let plan;
    let hasBegun = false;
    const run = async () => {
        hasBegun = await dialog.attempt("Not done", request("host maintenance", ["on", name], ["--no-wait"])) !== undefined;
    };
    const dialog = open(() => ({
        title: `Maintenance of ${name}`,
        body: plan && (hasBegun ? progress(name, plan.steps) : dryRun(name, plan)),
        action: !hasBegun && { label: "Begin maintenance", run, isDisabled: !plan || Boolean(plan.refusal) },
    }));
    plan = await dialog.attempt("The dry run failed", ask("host maintenance", ["on", name], ["--dry-run"]));
}

export function endMaintenance(name) {
    let movesBack = true;
    open(dialog => ({
        title: `End the maintenance of ${name}`,
        body: [
            h("p", null, `${name} joins the pool again and takes VMs.`),
            checkbox("Migrate its VMs back", movesBack, checked => { movesBack = checked; changed(); }),
        ],
        action: {
            label: "End maintenance",
            run: () => dialog.conclude(request("host maintenance", ["off", name], ["--no-wait", ...movesBack ? [] : ["--no-move-back"]])),
        },
    }));
}
