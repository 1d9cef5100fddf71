// The placement rules.
import { request } from "./commands.js";
import { open } from "./dialog.js";
import { h } from "./dom.js";
import { adminButton, badge, card, checkbox, input, select, table } from "./parts.js";
import { changed, state } from "./state.js";
import { list } from "./words.js";

const KINDS = { "apart": "On different hosts", "together": "On one host", "racks-apart": "In different racks", "hosts": "On certain hosts" };

function hostWords(rule) {
    return Object.entries(rule.hosts ?? {}).sort((one, two) => two[1] - one[1])
        .map(([host, priority]) => priority ? `${host}:${priority}` : host).join(",");
}

/** Without a rule, it adds one. */
function editRule(rule) {
    const values = {
        name: rule?.name ?? "", kind: rule?.kind ?? "apart", vms: rule?.vms.join(", ") ?? "", hosts: rule ? hostWords(rule) : "",
        required: rule?.required ?? false, failback: rule?.failback ?? false,
    };
    const set = key => value => { values[key] = value; changed(); };
    const options = () => [
        values.kind === "hosts" ? `--hosts=${values.hosts.replaceAll(" ", "")}` : `--${values.kind}`,
        values.required && "--required", values.failback && "--failback", rule && "--replace",
    ].filter(Boolean);
    const names = () => [values.name, ...values.vms.split(",").map(name => name.trim()).filter(Boolean)];
    open(dialog => ({
        title: rule ? `Edit the rule ${rule.name}` : "Add a rule",
        body: [
            !rule && input("rule-name", "Name", values.name, set("name"), { required: true }),
            input("rule-vms", "VMs", values.vms, set("vms"), { required: true, size: 50 }, "Their names, with commas between them."),
            select("rule-kind", "They run", values.kind, Object.entries(KINDS), set("kind")),
            values.kind === "hosts" && input("rule-hosts", "Hosts", values.hosts, set("hosts"), { required: true, size: 50 },
                "Such as lab1:2, lab2. A higher number comes first."),
            checkbox("Required: a VM stays down rather than break the rule", values.required, set("required")),
            checkbox("Failback: the pool migrates VMs to repair the rule", values.failback, set("failback")),
        ],
        action: { label: "Save", run: () => dialog.conclude(request("rule add", names(), options())) },
    }));
}

function removeRule({ name }) {
    open(dialog => ({
        title: `Remove the rule ${name}`,
        body: h("p", null, "Its VMs stay where they are."),
        action: { label: "Remove", isDangerous: true, run: () => dialog.conclude(request("rule remove", [name])) },
    }));
}

export function rulesCard() {
    const { rules, broken } = state.rules ?? {};
    return card("rules", "Rules", adminButton("Add a rule", null, () => editRule()),
        !rules?.length ? h("p", { class: "faint" }, rules ? "The pool has no rule." : "Not known yet.") :
            table("Rules", ["Rule", "State", "VMs", "Run", "Strength", "Actions"], rules.map(rule => ({
                key: rule.name,
                cells: [
                    rule.name, broken.some(one => one.name === rule.name) ? badge("warning", "Broken") : badge("good", "Followed"),
                    list(rule.vms, 6), rule.kind === "hosts" ? `On ${hostWords(rule)}` : KINDS[rule.kind],
                    (rule.required ? "Required" : "Preferred") + (rule.failback ? ", with failback" : ""),
                    [adminButton("Edit", rule.name, () => editRule(rule)), adminButton("Remove", rule.name, () => removeRule(rule))],
                ],
            }))),
        broken?.map(one => h("p", { class: "faint" }, one.text)));
}
