// All that the page knows. The keys of `holdfast feed` are stored under their own names.
export const state = {
    status: null, overview: null, vms: null, promise: null, hosts: null, events: [], rules: null, sequence: null, vmSettings: [],
    /** The last answer of `holdfast history`. */
    history: null,
    /** Why the feeds ended, as the error of `cockpit.spawn`. */
    failure: null,
    /** When the last status arrived, by `performance.now()`. */
    statusAt: 0,
    mayChange: false,
    /** The outcome of the last action. */
    notice: "",
    vmFilter: { text: "", show: "all", order: "name", page: 0 },
    /** The keys of the ticked rows in the table of VMs. */
    selection: new Set(),
    historyFilter: { text: "", period: "24h" },
    eventFilter: { text: "", level: "notice" },
};

let draw = () => {};
let isDue = false;

export function drawWith(drawing) {
    draw = drawing;
}

/** Asks for a redraw. All requests before the next frame share one. */
export function changed() {
    if (isDue) return;
    isDue = true;
    requestAnimationFrame(() => {
        isDue = false;
        draw();
    });
}
