"""A strict reader of the liveset XML, written from the description of XAPI's interface.

It refuses everything that XAPI refuses, and also what XAPI would accept but misread.
As a program, it checks the documents of a JSON file, which the unit tests write.
"""

import json
import re
import sys
from xml.etree import ElementTree

UUID = r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"
TRUTH, NUMBER, UUIDS = "TRUE|FALSE", r"-1|\d+", f"({UUID}( {UUID})*)?"
IDENTITY = {"HostID": UUID, "HostIndex": NUMBER}
FLAGS = ["liveness", "master", "statefile_access", "statefile_corrupted", "excluded"]
LATENCIES = [f"{kind}_latency{end}" for kind in ("statefile", "heartbeat", "Xapi_healthcheck") for end in ("", "_max", "_min")]
RAW = {**IDENTITY,
       **{f"time_since_{event}": NUMBER for event in ("last_update_on_statefile", "last_heartbeat", "xapi_restart_first_attempted")},
       "xapi_error_string": "[^&<>]{0,100}",
       **{f"{one}_active_list_on_{other}": UUIDS for one in ("heartbeat", "statefile") for other in ("heartbeat", "statefile")}}
WARNINGS = ["statefile_lost", "heartbeat_approaching_timeout", "statefile_approaching_timeout",
            "Xapi_healthcheck_approaching_timeout", "network_bonding_error"]


def need(condition, sentence):
    if not condition:
        raise ValueError(sentence)


def fields(elements, patterns):
    need([element.tag for element in elements] == list(patterns), f"the elements are not {list(patterns)}")
    for element in elements:
        need(re.fullmatch(patterns[element.tag], element.text or ""), f"<{element.tag}> is '{element.text}'")
    return {element.tag: element.text for element in elements}


def read(text, uuids, own):
    """Returns, for each flag, the UUIDs of the hosts that have it, and the raised warnings."""
    uuids = sorted(uuids)
    need(text.startswith("<?xml"), "something comes before <?xml")
    root = ElementTree.fromstring(text)
    order = ["status", "localhost", *["host"] * len(uuids), "raw_status_on_local_host", "timeout", "warning_on_local_host"]
    need(root.tag == "ha_liveset_info" and [child.tag for child in root] == order, "wrong elements below the root")
    status, local, *hosts, raw, timeout, warnings = root
    need(status.text == "Online", f"the status is {status.text}")
    need(fields(local, IDENTITY)["HostID"] == own, "localhost is another host")
    hosts = [fields(host, {**IDENTITY, **dict.fromkeys(FLAGS, TRUTH)}) for host in hosts]
    fields(raw[:9], dict.fromkeys(LATENCIES, NUMBER))
    fields(timeout, dict.fromkeys(["T1", "T2", "T3", "Wh", "Ws"], NUMBER))
    for group in hosts, [fields(data, RAW) for data in raw.findall("host_raw_data")]:
        need([(int(host["HostIndex"]), host["HostID"]) for host in group] == list(enumerate(uuids)), "not the pool's hosts")
    answer = {flag: [host["HostID"] for host in hosts if host[flag] == "TRUE"] for flag in FLAGS}
    need(own in answer["liveness"], "this host is not live")
    need(len(answer["master"]) <= 1 and set(answer["master"]) <= set(answer["liveness"]), "several masters, or a dead one")
    answer["warnings"] = [name for name, value in fields(warnings, dict.fromkeys(WARNINGS, TRUTH)).items() if value == "TRUE"]
    return answer


if __name__ == "__main__":
    with open(sys.argv[1]) as file:
        for sample in json.load(file):
            found = read(sample["text"], sample["uuids"], sample["own"])
            need((found["liveness"], found["master"]) == (sample["live"], sample["master"]), f"misread: {found}")
