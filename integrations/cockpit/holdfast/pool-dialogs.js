// What an operator can do to the whole pool.
import { ask, request, runAdvice } from "./commands.js";
import { open } from "./dialog.js";
import { h } from "./dom.js";
import { adminButton, alertBox, badge, checkbox, message, select, table } from "./parts.js";
import { changed, state } from "./state.js";
import { list, sentence } from "./words.js";

function switchOff() {
    let duration = "2h";
    const choices = [["30min", "After 30 minutes"], ["2h", "After 2 hours"], ["24h", "After a day"], ["", "Never by itself"]];
    open(dialog => ({
        title: "Turn high availability off",
        body: [
            h("p", null, "The VMs keep running, but none is restarted when its host fails."),
            select("rearm", "Turn it on again", duration, choices, choice => { duration = choice; changed(); }),
        ],
        action: {
            label: "Turn off", isDangerous: true,
            run: () => dialog.conclude(request("pool ha-disable", [], ["--yes", ...duration ? [`--for=${duration}`] : []])),
        },
    }));
}

function switchOn() {
    open(dialog => ({
        title: "Turn high availability on",
        body: h("p", null, "Every host is checked, and arms its watchdog. That can take some minutes."),
        action: { label: "Turn on", run: () => dialog.conclude(request("pool ha-enable", []).then(() => "high availability is on")) },
    }));
}

function isRebooting() {
    return state.sequence?.request.kind === "pool reboot" && !["done", "failed"].includes(state.sequence.progress.state);
}

function rebootProgress() {
    const { state: stage, message: text, doneCount, partCount } = state.sequence.progress;
    return [
        isRebooting() && h("progress", { "aria-label": "Reboots", max: partCount, value: doneCount }),
        h("p", { role: "status" }, stage === "done" ? badge("good", "All hosts have rebooted, and their VMs are back.")
            : badge(stage === "failed" ? "bad" : "info", sentence(text))),
        isRebooting() && h("p", { class: "faint" }, "The pool goes on if you close this dialog, and while this host reboots."),
    ];
}

function rebootPlan(hosts) {
    const refusal = hosts.find(host => host.refusal)?.refusal;
    return [
        h("p", null, "The pool empties one host, reboots it, and brings its VMs back. Then it takes the next. It stops at the first problem."),
        refusal ? alertBox("bad", "The pool would refuse this", h("p", null, message(sentence(refusal))))
            : alertBox("info", "Dry run: nothing has changed yet"),
        table("Planned reboots", ["Host", "Meanwhile"], hosts.map(({ host, steps }) => ({
            key: host, cells: [host, list(steps.map(step => `${step.vm} on ${step.target ?? "no host"}`)) || "It runs no VM."],
        }))),
    ];
}

async function reboot() {
    let [plan, restarts, hasBegun] = [null, false, isRebooting()];
    const former = hasBegun ? null : state.sequence?.request.token;
    const options = () => restarts ? ["--restart"] : [];
    const look = async () => { plan = await dialog.attempt("The dry run failed", ask("pool reboot", [], ["--dry-run", ...options()])); };
    const run = async () => {
        hasBegun = await dialog.attempt("Not done", request("pool reboot", [], ["--yes", "--no-wait", ...options()])) !== undefined;
    };
    const cancel = { label: "Reboot no further host", isDangerous: true, run: () => dialog.conclude(request("pool reboot", [], ["--cancel"])) };
    const dialog = open(() => ({
        title: "Reboot all hosts",
        body: hasBegun ? state.sequence?.request.token !== former && rebootProgress() : plan && [
            rebootPlan(plan.hosts),
            checkbox("Shut down and restart the VMs that cannot migrate", restarts, checked => { restarts = checked; look(); }),
        ],
        action: hasBegun ? isRebooting() && cancel : { label: "Begin", run, isDisabled: !plan || plan.hosts.some(host => host.refusal) },
    }));
    if (!hasBegun) await look();
}

export function poolButtons(report, isOff) {
    return !report.isUnderXAPI && h("span", { class: "actions" },
        !isOff && adminButton(isRebooting() ? "Reboots in progress" : "Reboot all hosts", null, reboot),
        isOff ? adminButton("Turn on", "high availability", switchOn) : adminButton("Turn off", "high availability", switchOff));
}

/** A button for the command of a remedy, if it has one. */
export function adviceButton({ message: advice, command }) {
    if (!command) return null;
    return adminButton("Run", command, () => {
        let answer;
        const run = async isConfirmed => { answer = await dialog.attempt("Not done", runAdvice(command, isConfirmed)); };
        const dialog = open(() => ({
            title: command,
            body: answer ? h("pre", { tabindex: 0 }, answer.text) : h("p", null, message(advice)),
            action: answer ? answer.isQuestion && { label: "Confirm", isDangerous: true, run: () => run(true) }
                : { label: "Run", run: () => run(false) },
        }));
    });
}
