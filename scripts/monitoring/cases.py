#!/usr/bin/python3
"""Tests metrics, rules, dashboard and alerts in a lab, against real servers.

usage: scripts/monitoring/cases.py PROGRAMS [--short]      (root; one minute with --short, else about four)

Exit status: 0 passed; 1 failed; 2 timed out, which a busy machine can cause.
"""

import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
PROGRAMS = Path(sys.argv[1] if len(sys.argv) > 1 else sys.exit(__doc__)).resolve()
LAB = "monitoring"
ROOT = Path("/run/holdfast-lab", LAB)
HOSTS = ["lab1", "lab2", "lab3"]


def run(*words, status=0, **options):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, **options)
    assert status in (None, done.returncode), f"{words}: exit status {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def lab(*words):
    return run(PROGRAMS / "holdfast-lab", *words, "--id", LAB)


def holdfast(host, *words, **options):
    return run(PROGRAMS / "holdfast", *words, "--run-directory", ROOT / host / "run", **options)


def report(host, *words):
    return json.loads(holdfast(host, *words, "--json", status=None) or "{}")


def wait(what, condition, seconds=90):
    start = time.monotonic()
    while time.monotonic() - start < seconds:
        try:
            if result := condition():
                print(f"{time.monotonic() - start:5.1f} s  {what}", flush=True)
                return result
        except OSError:
            pass
        time.sleep(0.5)
    print(f"not within {seconds} s: {what}", file=sys.stderr)
    sys.exit(2)


def configure():
    secret = world.folder / "secret"
    secret.touch(0o600)
    secret.write_text(SECRET + "\n")
    for number, host in enumerate(HOSTS, 1):
        with open(ROOT / host / "holdfast.toml", "a") as file:
            file.write(f"""
[metrics]
http = true
listen = "10.77.0.{number}"
[alerts]
pool-name = "lab"
group-wait = "4s"
update-interval = "10s"
resolve-after = "5s"
[alerts.receivers]
mail = {{ type = "mail", url = "smtp://{ADDRESS}:587", from = "pool@lab.example", to = ["a@lab.example", "b@lab.example"], user = "pool", password-file = "{secret}", ca-file = "{world.folder}/ca" }}
chat = {{ type = "webhook", url = "http://{ADDRESS}:8080/", token-file = "{secret}" }}
hangs = {{ type = "webhook", url = "http://{ADDRESS}:8080/hangs" }}
untrusted = {{ type = "mail", url = "smtp://{ADDRESS}:587", from = "pool@lab.example", to = ["a@lab.example"], level = "critical" }}
manager = {{ type = "alertmanager", url = "http://{ADDRESS}:9093" }}
""")
        lab("fault", "kill-manager", host)
        wait(f"the manager of {host} is back", lambda: "holdfast_pool_vms" in fetch(f"http://10.77.0.{number}:9694/metrics")[1])


def formats():
    holdfast("lab1", "metrics", "--output", world.folder / "textfiles/holdfast.prom")
    run("promtool", "check", "metrics", input=(world.folder / "textfiles/holdfast.prom").read_text())
    run("promtool", "check", "metrics", input=fetch("http://10.77.0.1:9694/metrics")[1])
    kind, text = fetch("http://10.77.0.1:9694/metrics", Accept="application/openmetrics-text")
    assert kind.startswith("application/openmetrics-text")
    for exposition in (text, holdfast("lab1", "metrics", "--openmetrics")):
        assert len(list(text_string_to_metric_families(exposition))) > 40
    wait("Prometheus has three members from each host and from node_exporter", lambda: len(query("holdfast_host_member == 1")) == 12)
    assert query("node_textfile_scrape_error == 0") and not query("ALERTS{alertstate='firing', alertname!='HoldfastLeaseLow'}")


def tests():
    for receiver in ("mail", "chat", "manager"):
        holdfast("lab3", "alerts", "test", receiver)
    assert world.mails.pop()["Subject"] == "[lab] Test message from lab3" and world.posts.pop()["state"] == "test"
    assert active_alerts(alertname="HoldfastTest", subject="lab3")
    assert "certificate" in holdfast("lab3", "alerts", "test", "untrusted", status=3)
    holdfast("lab3", "alerts", "test", "nobody", status=1)
    print("         test messages arrive; an unknown certificate is refused")


def check_dashboard():
    for panel in json.loads((TOP / "integrations/monitoring/holdfast.dashboard.json").read_text())["panels"]:
        for target in panel["targets"]:
            expression = target["expr"].replace("$job", "holdfast").replace("$pool", ".*").replace("$__rate_interval", "1m")
            assert query(expression), f"the panel '{panel['title']}' has no data"
    print("         every query of the dashboard has data")


def check_one_incident():
    """Waits for the end of the incident, and checks that all messages so far belong to it."""
    wait("mail and webhook say that it is resolved",
         lambda: world.posts[-1]["state"] == "resolved" and world.mails[-1]["X-Holdfast-State"] == "resolved", 120)
    wait("Alertmanager has no alert left from the pool", lambda: all(a["labels"]["alertname"] == "HoldfastTest" for a in active_alerts(pool="lab")))
    first, *replies = world.mails
    assert len({post["incident"] for post in world.posts}) == 1, world.posts
    assert replies and all(reply["In-Reply-To"] == first["Message-ID"] for reply in replies)
    print("         one thread:", [f"{mail['Subject']}" for mail in world.mails])
    world.mails.clear()
    world.posts.clear()


def master_dies():
    master = report("lab1", "status")["master"]
    survivor = next(host for host in HOSTS if host != master)
    world.webhook_status = 503
    lab("fault", "power-off", master)
    line = wait("its VM runs again", lambda: next((line for line in report(survivor, "vm", "ledger")["entries"] if "recovery" in line), None))
    print("        ", line["recovery"])
    # The receiver that hangs holds its message for 20 s.
    assert line["recovery"]["placeMilliseconds"] + line["recovery"]["startMilliseconds"] < 15_000
    wait("a mail names the host and the restart", lambda: any(f"{line['vm']} runs on" in mail.get_content() for mail in world.mails))
    assert world.mails[0]["Subject"] == f"[lab] {master} is lost"
    wait("the webhook has failed", lambda: query("holdfast_receiver_failing{receiver='chat'} == 1"))
    world.webhook_status = 204
    post = wait("the webhook gets it on a retry", lambda: world.posts)[0]
    assert [(problem["kind"], problem["subject"]) for problem in post["problems"]] == [("host-lost", master)]
    assert active_alerts(alertname="HoldfastHostLost", subject=master, pool="lab")
    wait("Prometheus' rule reaches Alertmanager", lambda: active_alerts(alertname="HoldfastHostLost", subject=master, job="holdfast"))
    check_dashboard()
    print(world.mails[-1].get_content())
    lab("fault", "power-on", master)
    check_one_incident()


def sender_changes():
    master = report("lab1", "status")["master"]
    victim, heir = (host for host in HOSTS if host != master)
    lab("fault", "power-off", victim)
    wait("the first mail", lambda: world.mails)
    lab("fault", "kill-manager", master)
    wait("the next manager continues the thread", lambda: any(mail["In-Reply-To"] for mail in world.mails))
    lab("fault", "power-off", master)
    wait("the next master continues the incident", lambda: any(post["host"] == heir and post["problemCount"] == 2 for post in world.posts))
    lab("fault", "heal")
    check_one_incident()


def statefile_is_lost():
    lab("fault", "cut-storage", "all")
    wait("a critical mail without the statefile", lambda: any(mail["X-Holdfast-Level"] == "critical" for mail in world.mails))
    wait("Prometheus' rule fires", lambda: query("ALERTS{alertname='HoldfastStatefileLost'}"))
    wait("the webhook has it", lambda: world.posts)
    lab("fault", "heal")
    check_one_incident()


if "HOLDFAST_IN_SWITCH" not in os.environ:
    run(TOP / "scripts/install-deps.sh", "--monitoring")
    run("promtool", "check", "rules", TOP / "integrations/monitoring/holdfast.rules.yml")
    run("promtool", "test", "rules", TOP / "integrations/monitoring/holdfast.rules.test.yml")
    try:
        if subprocess.run([PROGRAMS / "holdfast-lab", "up", "--id", LAB, "--profile", "default"], stdout=subprocess.DEVNULL).returncode:
            sys.exit(2)
        inside = ["nsenter", f"--net=/run/netns/hfl-{LAB}-sw", "env", "HOLDFAST_IN_SWITCH=1", sys.executable, "-B", *sys.argv]
        sys.exit(subprocess.run(inside).returncode)
    finally:
        subprocess.run([PROGRAMS / "holdfast-lab", "down", "--id", LAB], stdout=subprocess.DEVNULL)

from prometheus_client.openmetrics.parser import text_string_to_metric_families  # noqa: E402
from servers import ADDRESS, SECRET, Servers, active_alerts, fetch, query  # noqa: E402

with tempfile.TemporaryDirectory(dir=ROOT) as folder:
    world = Servers(Path(folder))
    try:
        run("ip", "link", "set", "lo", "up")
        world.start(TOP / "integrations/monitoring/holdfast.rules.yml")
        for case in [configure, formats, tests, master_dies] + ([] if "--short" in sys.argv else [sender_changes, statefile_is_lost]):
            case()
    finally:
        world.stop()
