"""Metrics, rules, dashboard and alerts, against real servers (docs/how-to/monitoring.md)."""

import json

import pytest

from lab import TREE, namespaces, run, wait_for

Controller = pytest.importorskip("aiosmtpd.controller").Controller
parser = pytest.importorskip("prometheus_client.openmetrics.parser")
from lab.monitors import ADDRESS, SECRET, Servers, active_alerts, fetch, query  # noqa: E402

pytestmark = pytest.mark.needs("promtool", "prometheus", "prometheus-alertmanager", "prometheus-node-exporter", "curl")
FILES = TREE / "integrations/monitoring"


def wait(sentence, condition, seconds=90):
    return wait_for(seconds, sentence, condition, ignoring=[OSError])


def alert_settings(folder):
    secret = folder / "secret"
    secret.touch(0o600)
    secret.write_text(SECRET + "\n")
    mail = {"type": "mail", "url": f"smtp://{ADDRESS}:587", "from": "pool@lab.example", "to": ["a@lab.example", "b@lab.example"]}
    receivers = {
        "mail": {**mail, "user": "pool", "password-file": str(secret), "ca-file": str(folder / "ca")},
        "untrusted": {**mail, "level": "critical"},
        "chat": {"type": "webhook", "url": f"http://{ADDRESS}:8080/", "token-file": str(secret)},
        "hangs": {"type": "webhook", "url": f"http://{ADDRESS}:8080/hangs"}}
    settings = {"pool-name": "lab", "group-wait": "4s", "update-interval": "10s", "resolve-after": "5s"}
    settings |= {f"receivers.{name}.{key}": value for name, keys in receivers.items() for key, value in keys.items()}
    return [f"alerts.{key}={json.dumps(value)}" for key, value in settings.items()]


@pytest.fixture
def world(pool):
    """The servers, and hosts that report to them. The case runs on the network of the lab's switch."""
    with namespaces.network(pool.switch):
        run("ip", "link", "set", "lo", "up")
        servers = Servers(pool)
        servers.start(FILES / "holdfast.rules.yml")
        try:
            pool.set(*alert_settings(pool.work))
            for number, host in enumerate(pool.hosts, 1):
                with pool.configuration(host).open("a") as file:
                    file.write(f'\n[metrics]\nhttp = true\nlisten = "10.77.0.{number}"\n')
                pool.fault("kill-manager", host)
                wait(f"{host} serves metrics", lambda: "holdfast_pool_vms" in fetch(f"http://10.77.0.{number}:9694/metrics")[1])
            wait("Prometheus has three members from each host", lambda: len(query("holdfast_host_member == 1")) == 9)
            wait("Alertmanager answers", lambda: active_alerts() is not None)
            pool.wait_until_whole()
            yield servers
        finally:
            servers.stop()


def test_the_rules_pass_their_unit_tests():
    run("promtool", "check", "rules", FILES / "holdfast.rules.yml")
    run("promtool", "test", "rules", FILES / "holdfast.rules.test.yml")


def test_the_metrics_and_a_test_message_reach_their_receivers(pool, world):
    pool.holdfast("metrics", "--output", world.folder / "textfiles/holdfast.prom")
    run("promtool", "check", "metrics", input=(world.folder / "textfiles/holdfast.prom").read_text())
    run("promtool", "check", "metrics", input=fetch("http://10.77.0.1:9694/metrics")[1])
    kind, text = fetch("http://10.77.0.1:9694/metrics", Accept="application/openmetrics-text")
    assert kind.startswith("application/openmetrics-text")
    for exposition in (text, pool.holdfast("metrics", "--openmetrics").stdout):
        assert len(list(parser.text_string_to_metric_families(exposition))) > 40
    wait("Prometheus has three members from each host and from node_exporter", lambda: len(query("holdfast_host_member == 1")) == 12)
    assert query("node_textfile_scrape_error == 0") and not query("ALERTS{alertstate='firing', alertname!='HoldfastLeaseLow'}")

    for receiver in ("mail", "chat"):
        pool.holdfast("alerts", "test", receiver, on="lab3")
    assert world.mails.pop()["Subject"].startswith("[lab] Test message from lab3 (") and world.posts.pop()["state"] == "test"
    assert pool.refuses("certificate", "alerts", "test", "untrusted", on="lab3").returncode == 3
    assert pool.refuses("nobody", "alerts", "test", "nobody", on="lab3").returncode == 1


def check_dashboard():
    for panel in json.loads((FILES / "holdfast.dashboard.json").read_text())["panels"]:
        for target in panel["targets"]:
            expression = target["expr"].replace("$job", "holdfast").replace("$pool", ".*").replace("$__rate_interval", "1m")
            assert query(expression), f"the panel '{panel['title']}' has no data"


def check_one_incident(world):
    """Waits for the end of the incident, and checks that all messages so far belong to it."""
    wait("mail and webhook say that it is resolved",
         lambda: world.posts and world.posts[-1]["state"] == "resolved" and world.mails[-1]["X-Holdfast-State"] == "resolved", 120)
    first, *replies = world.mails
    assert len({post["incident"] for post in world.posts}) == 1, world.posts
    assert replies and all(reply["In-Reply-To"] == first["Message-ID"] for reply in replies)


def test_the_death_of_the_master_is_one_incident(pool, world):
    master = pool.master()
    survivor = next(host for host in pool.hosts if host != master)
    world.webhook_status = 503
    pool.fault("power-off", master)
    line = wait("its VM runs again", lambda: next((line for line in pool.ask("history", "--steps", on=survivor)["steps"] if "failover" in line), None))
    # The receiver that hangs holds its message for 20 s.
    assert line["failover"]["placeMilliseconds"] + line["failover"]["startMilliseconds"] < 15_000
    wait("a mail names the host and the restart", lambda: any(f"{line['vm']} runs on" in mail.get_content() for mail in world.mails))
    assert world.mails[0]["Subject"].startswith(f"[lab] {master} is lost (20")
    assert f"What to do: Bring {master} back" in world.mails[0].get_content() and "file:" not in world.mails[0].get_content()
    wait("the webhook has failed", lambda: query("holdfast_receiver_failing{receiver='chat'} == 1"))
    world.webhook_status = 204
    post = wait("the webhook gets it on a retry", lambda: world.posts)[0]
    assert [(problem["kind"], problem["subject"]) for problem in post["problems"]] == [("host-lost", master)]
    wait("Prometheus' rule reaches Alertmanager", lambda: active_alerts(alertname="HoldfastProblem", kind="host-lost", subject=master, job="holdfast"))
    check_dashboard()
    print(world.mails[-1].get_content())
    pool.fault("power-on", master)
    check_one_incident(world)


@pytest.mark.soak("IncidentTests.takeover")
def test_the_next_manager_and_the_next_master_continue_the_incident(pool, world):
    master = pool.master()
    victim, heir = (host for host in pool.hosts if host != master)
    pool.fault("power-off", victim)
    wait("the first mail", lambda: world.mails)
    pool.fault("kill-manager", master)
    wait("the next manager continues the thread", lambda: any(mail["In-Reply-To"] for mail in world.mails))
    pool.fault("power-off", master)
    wait("the next master continues the incident", lambda: any(post["host"] == heir and post["problemCount"] == 2 for post in world.posts))
    pool.fault("heal")
    check_one_incident(world)


@pytest.mark.soak("PoolAlertsTests.storage, test_a_new_mail_address_restarts_nothing_and_outlasts_the_statefile")
def test_alerts_need_no_statefile(pool, world):
    pool.fault("cut-storage", "all")
    wait("a critical mail without the statefile", lambda: any(mail["X-Holdfast-Level"] == "critical" for mail in world.mails))
    wait("Prometheus' rule fires", lambda: query("ALERTS{alertname='HoldfastProblem', kind='statefile-lost'}"))
    wait("the webhook has it", lambda: world.posts)
    pool.fault("heal")
    check_one_incident(world)


@pytest.mark.pool(hosts=2, vms=0)
def test_a_mail_server_without_starttls_names_the_setting(pool):
    with namespaces.network(pool.switch):
        run("ip", "link", "set", "lo", "up")
        server = Controller(object(), hostname=ADDRESS, port=25, server_hostname="lab", ready_timeout=30)
        server.start()
        try:
            keys = "type=mail", f"url=smtp://{ADDRESS}", "from=a@lab.example", "to=b@lab.example"
            pool.set(*(f"alerts.receivers.plain.{key}" for key in keys))
            setting = "alerts.receivers.plain.require-tls=false"
            wait("the test names the setting", lambda: pool.refuses(setting, "alerts", "test"))
            pool.set(setting)
            wait("the mail is sent", lambda: pool.holdfast("alerts", "test"))
        finally:
            server.stop()
