// Runs `holdfast` through Cockpit's bridge. The page has no other connection.
import { state } from "./state.js";

function spawn(words) {
    return cockpit.spawn(["holdfast", ...words], { superuser: "try", err: "message" });
}

/** Names follow `--`, so that a name is never taken for an option. */
function line(command, options, names) {
    return [...command.split(" "), "--json", ...options, "--", ...names];
}

export function reasonOf(error) {
    if (error.problem === "not-found") return "The program holdfast is not installed on this host.";
    const text = error.message || String(error);
    // Warnings can come before the command's own failure.
    const failure = text.split("\n").find(one => one.startsWith('{"error":'));
    return failure ? JSON.parse(failure).error.message : text.replace(/^Error: /, "");
}

/** Asks a question. An exit status other than 0 is part of the answer if there is a report. */
export function ask(command, names, options = []) {
    return new Promise((resolve, reject) => {
        spawn(line(command, options, names))
            .then(resolve)
            .catch((error, output) => output ? resolve(output) : reject(error));
    }).then(JSON.parse);
}

/** Makes a request, and resolves to the master's answer. */
export async function request(command, names, options = []) {
    return JSON.parse(await spawn(line(command, options, names))).message;
}

/** Protects a VM outside the pool, and resolves to the messages that say how that went. */
export async function protect(vm) {
    const { vms, refusals, obstacles } = await ask("vm protect", [vm.uuid], [`--host=${vm.home}`]);
    if (refusals.length) throw new Error(refusals.join(" "));
    const lack = vms[0]?.protection === "unverified" ? "unverified" : "not protected";
    return [`${vm.name} is ${vms[0]?.risk ? `in the pool, but ${lack}` : "protected"}.`, obstacles];
}

/** Runs a command that a condition recommends. `isQuestion` says that it has done nothing, and asks for confirmation. */
export function runAdvice(command, isConfirmed) {
    const words = [...command.split(" "), ...isConfirmed ? ["--yes"] : []];
    return new Promise((resolve, reject) => cockpit.spawn(words, { superuser: "try", err: "out" })
        .then(text => resolve({ text }))
        .catch((error, text) => text ? resolve({ text, isQuestion: error.exit_status === 64 && !isConfirmed }) : reject(error)));
}

/** Follows a feed, and returns the function that ends it. */
export function follow(kind, take, ended) {
    let rest = "";
    let isWanted = true;
    const process = spawn(["feed", kind]);
    process.stream(data => {
        const lines = (rest + data).split("\n");
        rest = lines.pop();
        if (isWanted) lines.forEach(text => take(JSON.parse(text)));
    });
    const end = error => isWanted && ended(error);
    process.then(() => end({ message: `holdfast feed ${kind} has ended` }), end);
    return () => {
        isWanted = false;
        process.close("cancelled");
    };
}
