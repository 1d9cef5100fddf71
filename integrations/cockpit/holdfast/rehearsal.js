// The verdict of a rehearsal.
import { ask } from "./commands.js";
import { h } from "./dom.js";
import { eventList } from "./events.js";
import { openAnswer } from "./host-dialogs.js";
import { alertBox, message, table } from "./parts.js";
import { capital, count, sentence, span } from "./words.js";

export function showRehearsal() {
    openAnswer("The rehearsal so far", ask("pool rehearsal", []), ({ rehearsal, verdict }) => {
        const [tone, title, next] = verdict.isReady ? ["good", "Ready", "'holdfast pool ha-enable' goes live."]
            : verdict.repairs.length ? ["warning", "Not ready", "Repair what is listed, then rehearse again."]
            : ["info", "Too early to tell", "Rehearse for a day at least."];
        return [
            alertBox(tone, `${title}: ${count(verdict.falseFences, "false fence")} in ${span(verdict.seconds * 1000)}`,
                h("p", null, message(next))),
            verdict.repairs.length > 0 && h("ul", null, verdict.repairs.map(text => h("li", null, message(sentence(text))))),
            table("Slowest moments", ["Slowest", "Host", "#Delay", "#Allowed"], verdict.slowest.map(worst => ({
                key: worst.cause,
                cells: [capital(worst.cause), worst.host, span(worst.moment.milliseconds), span(worst.allowedMilliseconds)],
            }))),
            verdict.fittingTiming && h("p", null, "The fastest times that fit: ", h("code", null, verdict.fittingTiming)),
            rehearsal.decisions.length > 0 && [
                h("h3", null, "What an armed pool would have done"),
                eventList(rehearsal.decisions.slice(-10).reverse().map(decision => ({
                    wallMilliseconds: decision.wallSeconds * 1000, level: "warning", sentence: decision.sentence,
                }))),
            ],
        ];
    });
}
