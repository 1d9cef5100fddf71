// Numbers and names as people read them.

/** Sorts vm2 before vm10. */
export const byName = new Intl.Collator("en", { numeric: true }).compare;

export function count(number, noun) {
    return `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;
}

export function span(milliseconds) {
    if (milliseconds === undefined || milliseconds === null) return "never";
    const seconds = Math.max(0, milliseconds) / 1000;
    if (seconds < 9.95) return `${seconds.toFixed(1)} s`;
    if (seconds < 120) return `${Math.round(seconds)} s`;
    if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
    return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;
}

export function memory(mebibytes) {
    if (mebibytes < 1024) return `${mebibytes} MiB`;
    const [size, unit] = mebibytes < 1048576 ? [mebibytes / 1024, "GiB"] : [mebibytes / 1048576, "TiB"];
    return `${Number(size.toFixed(1))} ${unit}`;
}

/** `a, b and c`, or `a, b, c and 5 more`. */
export function list(names, most = 4) {
    const shown = names.length > most ? [...names.slice(0, most - 1), `${names.length - most + 1} more`] : names;
    return shown.length > 1 ? `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}` : shown.join("");
}

/** The local time, with the date unless it is today. */
export function moment(milliseconds) {
    const date = new Date(milliseconds);
    const two = number => String(number).padStart(2, "0");
    const time = [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(":");
    if (date.toDateString() === new Date().toDateString()) return time;
    return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${time}`;
}

export function capital(word) {
    return word.charAt(0).toUpperCase() + word.slice(1);
}

/** Capitalises a message of Holdfast, unless it begins with a name. */
export function sentence(text) {
    return /^(the|this|a|an|no|not|it|its|high|every|all|there|view|give|stop) /.test(text) ? capital(text) : text;
}

export const PRIORITIES = { "restart": "Protected", "best-effort": "Best effort", "": "Not protected" };
