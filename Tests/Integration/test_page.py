"""Drives the Cockpit page in Chromium against a lab of three hosts. The page runs on lab1.

Screenshots go to the folder page-screenshots beside the folder of the programs.
"""

import json
import os
import re
import time

import pytest

from lab import TREE, expect, run
from lab.crowd import add_crowd
from lab.guest import Guest, LocalGuest, disk_xml
from lab.pool import EmptyPool

Keys = pytest.importorskip("selenium.webdriver").Keys
from lab.browser import Browser, private_machine, wait  # noqa: E402

pytestmark = [pytest.mark.page, pytest.mark.needs("chromedriver", "/usr/lib/cockpit/cockpit-ws", "sudo"),
              pytest.mark.pool(shared=True, readmits=True)]
AUDIT = (TREE / "Tests/Integration/lab/audit.js").read_text()
JARGON = re.compile(r"\b(?:[Ee]poch|[Ii]ncarnation|[Ss]lot|[Ll]iveset|[Vv]iew \d+|[A-Z]{3,}-\d)\b")


class Page(Browser):
    def __init__(self, work, pool):
        super().__init__(work)
        self.pool, self.pictures = pool, pool.programs.parent / "page-screenshots"
        self.pictures.mkdir(exist_ok=True)

    def vms(self):
        return {vm["name"]: vm for vm in self.pool.vms()}

    def look(self, name):
        """Takes a screenshot, and checks what it shows for accessibility."""
        self.driver.save_screenshot(str(self.pictures / f"{name}.png"))
        problems = self.script(AUDIT)
        expect(not problems, f"{name}: {problems}")
        if self.text("#hosts"):
            assert not JARGON.findall(self.text("main")), f"{name}: the overview uses the operator's words"

    def closes(self):
        wait(60, "the dialog closes", lambda: not self.script("return document.querySelector('dialog').open"))

    def busy_peer(self):
        """Another host than lab1 that runs VMs, and the names of these."""
        vms = self.vms().values()
        host = max(["lab2", "lab3"], key=lambda host: sum(vm.get("host") == host for vm in vms))
        return host, [vm["name"] for vm in vms if vm.get("host") == host]


@pytest.fixture(autouse=True, scope="module")
def group():
    """The daemons look for the package's group when they start."""
    is_new = run("groupadd", "--system", "holdfast", check=False).returncode == 0
    yield
    if is_new:
        run("groupdel", "holdfast")


@pytest.fixture
def visitor(pool, request):
    """A browser before the login. Its console must stay free of complaints."""
    # The lab keeps this folder to itself. On a real host, the socket's own permissions decide.
    (pool.root / "lab1/run").chmod(0o755)
    with private_machine(pool.programs, pool.root / "lab1/run", f"holdfastd --config {pool.configuration('lab1')}") as work, Page(work, pool) as page:
        # The page's accounts are those of lab1.
        (pool.work / "passwd").write_text(open("/etc/passwd").read())
        run("nsenter", "-m", "-t", pool.pid("lab1", "holdfast-manager"), "mount", "--bind", pool.work / "passwd", "/etc/passwd")
        yield page
        page.driver.save_screenshot(str(page.pictures / f"end-of-{request.node.name}.png"))
        assert not page.complaints()


@pytest.fixture
def page(visitor):
    """The overview of a healthy pool, as an administrator sees it."""
    visitor.log_in("ada")
    visitor.become_administrator()
    visitor.sees("#verdict h2", "Protected" if visitor.vms() else "No VM is protected yet", 120)
    return visitor


def host_row(name, card="hosts"):
    return f"#{card} tr[data-name='{name}']"


def test_access(visitor):
    """Without rights the page says so, the group holdfast may look, and sudo unlocks the buttons."""
    visitor.log_in("otto")
    visitor.sees("#verdict", "You may not see this pool")
    visitor.log_in("vera")
    visitor.sees("#verdict h2", "Protected")
    visitor.sees("nav", "Read-only")
    expect(not visitor.find("[aria-label='Maintenance: lab2']").is_enabled(), "vera can click Maintenance")
    visitor.click("What if: lab2 dies")
    visitor.sees("dialog", "would stay down")


def looks(page):
    """Both styles and a narrow window are legible."""
    for style in ["Dark", "Light"]:
        page.choose_style(style)
        wait(10, f"the style {style}", lambda: page.script("return document.documentElement.classList.contains('dark')") == (style == "Dark"))
        for tab, content in [("VMs", "#vms tbody"), ("History", "#history .timeline"), ("Rules", "#rules"), ("Details", "#events li"), ("Overview", "#hosts tbody")]:
            page.find(f"//nav/a[.='{tab}']", "xpath").click()
            page.find(content)
            page.look(f"{tab}-{style}".lower())
        page.driver.set_window_size(500, 1300)
        wait(10, "the narrow window", lambda: page.script("return window.innerWidth") <= 500)
        for tab, content in [("History", "#history .timeline"), ("Overview", "#hosts tbody")]:
            page.find(f"//nav/a[.='{tab}']", "xpath").click()
            page.find(content)
            page.look(f"narrow-{tab}-{style}".lower())
        page.driver.set_window_size(1500, 1300)


def keyboard(page):
    """The keyboard alone opens and closes a dialog, and the focus survives the redraws."""
    def focus():
        return page.driver.switch_to.active_element.get_attribute("aria-label")
    page.find("nav a").send_keys("")
    for _ in range(50):
        if focus() == "Why: lab2":
            break
        page.press(Keys.TAB)
    time.sleep(2)
    expect(focus() == "Why: lab2", f"the focus is on {focus()}")
    page.press(Keys.ENTER)
    page.sees("dialog", "lab2 is a member of the pool")
    page.press(Keys.ESCAPE)
    page.closes()
    expect(focus() == "Why: lab2", f"after the dialog, the focus is on {focus()}")


def test_looks_and_the_keyboard(page):
    keyboard(page)
    looks(page)


def priority(page, pool):
    """A changed priority reaches the pool record, under the user's name."""
    page.click("VMs")
    page.find("#vms")
    for label, word in [("Not protected", ""), ("Protected", "restart")]:
        page.click("Edit: vm-web")
        page.click(label)
        page.look("edit")
        page.click("Save")
        page.closes()
        page.sees("#vms tr[data-name='vm-web']", label)
        expect(page.vms()["vm-web"]["haRestartPriority"] == word, "the pool record has another priority")
    expect("ada asked: set ha-restart-priority=restart" in pool.holdfast("history", "vm-web").stdout, "the history does not name ada")
    page.click("Dismiss")
    page.click("Why: vm-web")
    page.sees("dialog", "Passed")
    page.look("why-vm")
    page.click("Close")
    page.find("#vm-search").send_keys("db")
    page.sees("#vms .pages", "1 VM")
    page.find("#vm-search").send_keys(Keys.BACKSPACE * 2)


def vm_actions(page):
    """A VM is stopped, started and migrated."""
    row = "#vms tr[data-name='vm-batch']"
    page.click("VMs")
    page.find("#vms")
    for action, state in [("Stop", "Off"), ("Start", "Running"), ("Migrate", "Running")]:
        before = page.vms()["vm-batch"].get("host")
        page.click(f"{action}: vm-batch")
        page.click(action)
        page.closes()
        wait(60, f"{action} changes its host", lambda: page.vms()["vm-batch"].get("host") != before)
        page.sees(row, state)
        page.click("Dismiss")


def off_and_on_by_the_advice(page):
    page.click("Turn off: high availability")
    page.click("Turn off")
    page.sees("#verdict", "High availability is off")
    page.click("Dismiss")
    page.click("Run: holdfast pool ha-enable")
    page.click("Run")
    page.sees("dialog pre", "high availability is on: lab1, lab2, lab3", 120)
    page.look("advice")
    page.click("Close")
    page.sees("#verdict h2", "Protected", 120)


def maintenance(page):
    """The dry run names the VMs and moves none. Then the host is emptied, leaves, and gets its VMs back."""
    host, names = page.busy_peer()
    page.click(f"Maintenance: {host}")
    page.sees("dialog table", names[0])
    page.look("dry-run")
    expect(page.vms()[names[0]]["host"] == host, "the dry run has moved a VM")
    page.click("Begin maintenance")
    page.find("dialog progress")
    page.look("progress")
    page.sees("dialog", "has left the pool", 120)
    expect(all(vm.get("host") != host for vm in page.vms().values()), f"{host} is not empty")
    page.click("Close")
    page.sees(host_row(host), "In maintenance")
    page.sees("#verdict", f"maintenance off {host}")
    page.look("maintenance")
    page.click(f"End maintenance: {host}")
    page.click("End maintenance")
    page.closes()
    page.sees(host_row(host), "OK", 120)
    wait(120, "the VMs come back", lambda: all(page.vms()[name]["note"] == f"runs on {host}" for name in names))
    page.click("Dismiss")


def test_the_buttons(page, pool):
    priority(page, pool)
    vm_actions(page)
    page.click("Overview")
    off_and_on_by_the_advice(page)
    maintenance(page)


def cables(page, pool):
    """A lost path to the storage and a link that fails in one direction are told apart."""
    pool.fault("cut-storage", "lab3")
    page.sees(host_row("lab3"), "Without storage")
    page.click("Details")
    page.sees(host_row("lab3", "heartbeats"), "vouched")
    pool.fault("restore-storage", "lab3")
    page.sees("#verdict h2", "Protected")
    pool.may_reset("lab1", "lab3")
    pool.fault("one-way", "lab3", "lab1")
    page.sees(host_row("lab3", "heartbeats"), "Not heard")
    page.sees(host_row("lab1", "heartbeats"), "not lab3")
    page.look("one-way")
    pool.fault("heal")
    page.sees("#verdict h2", "Protected", 120)


def hung_manager(page, pool):
    """A manager that hangs is reported, and does not stop the picture."""
    page.click("Details")
    pool.fault("stop-manager", "lab1", "--seconds", 10)
    page.sees("#verdict", "manager of this host does not answer")
    before = page.text("#own dd")
    wait(3, "the lease is still updated", lambda: page.text("#own dd") != before)


def a_disabled_pool(page, pool):
    """A disabled pool says that nothing is protected."""
    # In a disabled pool, a host without VMs has the phase "left" [LEAVE-2]. The page must show it like the others.
    for name in page.vms():
        pool.move(name, "lab3")
    pool.holdfast("pool", "ha-disable", "--yes")
    page.sees("#verdict", "High availability is off")
    wait(60, "lab2 has the phase left", lambda: pool.status("lab2")["phase"] == "left")
    time.sleep(3)
    for host in pool.hosts:
        page.sees(host_row(host), "Not armed")
    page.look("disabled")
    page.click("Details")
    page.sees("#own", "Not armed")
    pool.holdfast("pool", "ha-enable")
    page.sees("#verdict h2", "Protected", 120)


def dead_daemon(page, pool):
    """Without an answer from the daemon, the page shows no picture as if it were current."""
    pool.fault("power-off", "lab1")
    page.sees("#verdict", "Holdfast does not answer on this host")
    expect(not page.text("#hosts"), "the hosts are still shown")
    page.look("no-daemon")
    pool.fault("power-on", "lab1")
    page.sees(host_row("lab1"), "OK", 120)


def test_faults_are_shown(page, pool):
    cables(page, pool)
    hung_manager(page, pool)
    for step in a_disabled_pool, dead_daemon:
        pool.heal()
        page.click("Overview")
        step(page, pool)


@pytest.mark.pool(kind=EmptyPool, shared=False)
def test_one_click_protects(page, pool):
    guest = Guest(pool, "web").define("lab2")
    page.sees("#verdict", "Not protected: web")
    page.click("VMs")
    page.sees("#vms", "outside the pool")
    page.look("unprotected")
    page.click("Protect: web")
    page.sees("body", "web is protected")
    expect(guest.entry["haRestartPriority"] == "restart", "the pool record has it")
    page.sees("#verdict", "No VM is left unprotected")


@pytest.mark.pool(kind=EmptyPool, shared=False)
def test_a_local_disk_is_moved(page, pool):
    guest = LocalGuest(pool, "web", "lab2").define("lab2")
    pool.virsh("lab2", "start", "web")
    pool.protect(guest)
    page.click("VMs")
    page.sees("#vms", "is a local disk")
    page.click("Move disks: web")
    page.find("#disk-target").send_keys("/nowhere")
    page.click("Move disks")
    page.sees("dialog", "there is no directory /nowhere")
    page.look("move-disks")
    page.find("#disk-target").send_keys(Keys.BACKSPACE * 8, str(pool.shared))
    page.click("Move disks")
    page.closes()
    page.sees("#verdict", "No VM is left unprotected")
    assert guest.is_recorded("web-vdb")


@pytest.mark.pool(kind=EmptyPool, shared=False)
@pytest.mark.skipif(os.path.exists("/proc/drbd"), reason="the lab's hosts would use this machine's DRBD")
def test_a_mirror_shows_its_state(page, pool):
    """These hosts have no DRBD, so an import declares a file to be a mirror."""
    guest = LocalGuest(pool, "web", "lab2").define("lab2")
    pool.virsh("lab2", "start", "web")
    pool.protect(guest)
    pool.holdfast("pool", "export", file := pool.work / "backup.json")
    backup = json.loads(file.read_text())
    backup["mirrors"] = [{"path": min(backup["vms"][0]["needs"]["disks"]), "vm": "web", "device": "vdb", "origin": "lab2", "port": 214,
                          "layout": {"partner": "lab1", "volumeGroup": "holdfast-none"}, "bytes": 1 << 20, "initialBytes": 1 << 20,
                          "stage": {"ready": {}}}]
    file.write_text(json.dumps(backup))
    pool.holdfast("pool", "import", file, "--yes")
    page.click("VMs")
    page.sees("#vms", "Mirror of vdb on lab2 and lab1: degraded")
    page.look("mirror")


@pytest.mark.pool(shared=False)
def test_a_hundred_vms(page, pool):
    """Problems come first, a move shows its progress, and an action takes the selected VMs that the search shows."""
    def names():
        return page.script("return [...document.querySelectorAll('#vms tbody tr')].map(row => row.dataset.name)")
    local = LocalGuest(pool, "wiki", "lab2")
    (pool.shared / "old").mkdir()
    (pool.shared / "old/data").write_bytes(os.urandom(60 << 20))
    local.xml = local.xml.replace("</devices>", disk_xml(pool.shared / "old/data", "vdc") + "</devices>")
    pool.virsh("lab2", "start", local.define("lab2").uuid)
    pool.protect(local)
    add_crowd(pool, [f"app{number}" for number in range(1, 97)])
    page.click("VMs")
    page.sees("#vms .pages", "100 VMs")
    wait(60, "the VM at risk is first", lambda: names()[:3] == ["wiki", "app1", "app2"] and len(names()) == 100)
    link = page.find("[aria-label='Console: wiki']").get_attribute("href")
    assert re.fullmatch(r"https://lab2:\d+/machines#/vm\?name=wiki&connection=system", link)
    page.find("#vm-order").send_keys("Memory")
    wait(10, "the largest follow", lambda: names()[:4] == ["wiki", "vm-batch", "vm-db", "vm-web"])

    before = page.vms()
    page.find("[aria-label='Select vm-db']").click()
    page.find("#vm-search").send_keys("running w")
    wait(10, "the search applies", lambda: names() == ["wiki", "vm-web"])
    page.find("#vms thead input").click()
    local.ask("move-disk", "--to", pool.shared, "--bandwidth", 1, "--no-wait")
    wait(30, "the copy advances", lambda: page.script("return document.querySelector('#vms progress')?.value"))
    page.look("selection")
    page.click("Restart: selected VMs")
    page.click("Kill it at once")
    page.look("restart")
    page.click("Restart")
    page.sees("#notice", "accepted 1 of 2")
    page.sees("dialog tbody tr", "its disks are being moved")
    page.look("answers")
    page.click("Close")
    page.click("Dismiss")
    wait(60, "vm-web has restarted", lambda: page.vms()["vm-web"].get("orderID") not in (None, before["vm-web"]["orderID"]))
    assert page.vms()["vm-db"]["orderID"] == before["vm-db"]["orderID"]

    page.find("#vm-search").send_keys(Keys.BACKSPACE * 9)
    for style in "Dark", "Light":
        page.choose_style(style)
        for width in 500, 1500:
            page.driver.set_window_size(width, 1300)
            for tab, content in ("History", "#history .timeline"), ("VMs", "#vms tbody"):
                page.find(f"//nav/a[.='{tab}']", "xpath").click()
                page.find(content)
                page.look(f"hundred-{tab}-{style}-{width}".lower())


def rules_and_more_settings(page, pool):
    page.click("Rules")
    page.click("Add a rule")
    page.find("#rule-name").send_keys("split")
    page.find("#rule-vms").send_keys("vm-web, vm-db")
    page.look("rule")
    page.click("Save")
    page.closes()
    page.sees("#rules", "On different hosts")
    page.look("rules")
    page.click("Remove: split")
    page.click("Remove")
    page.sees("#rules", "The pool has no rule")
    page.click("VMs")
    page.click("Edit: vm-web")
    page.find("dialog summary").click()
    page.find("#set-on-host-shutdown").send_keys("wait")
    page.look("more-settings")
    page.click("Save")
    page.closes()
    assert page.vms()["vm-web"]["settings"]["on-host-shutdown"] == "wait"


def reboots(page):
    """A lab host cannot reboot, so the first one waits for that, and says why."""
    page.click("Reboot all hosts")
    page.sees("dialog table", "lab3")
    page.look("reboot-plan")
    page.click("Begin")
    page.sees("dialog", "lab2 cannot reboot", 120)
    page.look("reboot")
    page.click("Reboot no further host")
    page.sees("main > header", "Reboot all hosts")


def refusal(page):
    """A refused request shows the master's reason, and the dialog stays open for a better one."""
    page.click("Change: failures to tolerate")
    page.find("#failures").send_keys(Keys.BACKSPACE, "3", Keys.ENTER)
    page.sees("dialog [role=alert]", "3 host failures")
    page.look("refusal")
    page.find("#failures").send_keys(Keys.BACKSPACE, "1", Keys.ENTER)
    page.closes()
    page.sees("#promise", "1 failure configured")
    page.click("Dismiss")


@pytest.mark.pool(shared=False)
def test_changes_of_the_pool(page, pool):
    rules_and_more_settings(page, pool)
    page.click("Dismiss")
    page.click("Overview")
    refusal(page)
    reboots(page)


@pytest.mark.pool(shared=False)
def test_host_loss(page, pool):
    """The page shows a loss within 3 s, and the VMs restart where the what-if said."""
    host, names = page.busy_peer()
    page.click(f"What if: {host} dies")
    page.sees("dialog table", names[0])
    page.look("what-if")
    foretold = {name: page.text(f"dialog tr[data-name='{name}']").split("\t")[1:] for name in names}
    page.click("Close")
    # The page itself notes the time, so that the driver's delays do not count.
    page.script("""const row = document.querySelector(arguments[0]);
        new MutationObserver(() => { if (row.querySelector(".badge.bad")) window.seenAt ??= Date.now(); })
            .observe(row, { subtree: true, attributes: true, childList: true });""", host_row(host))
    pool.fault("power-off", host)
    died = time.time()
    seen = wait(30, "the page shows the loss", lambda: page.script("return window.seenAt")) / 1000 - died
    print(f"the loss of {host} was shown after {seen:.1f} s")
    expect(seen < 3, "that is more than 3 s")
    page.sees("#verdict", "Protection is reduced")
    page.look("silent")
    page.sees(host_row(host), "Off")
    page.sees("#incident", f"restarted on {foretold[names[0]][0]}")
    page.sees("#incident", f"{host} stopped answering at")
    wait(60, "the VMs run where the what-if said", lambda: all(
        page.vms()[name]["note"] == f"runs on {foretold[name][0]}" for name in names))
    print(f"the restarts were shown after {time.time() - died:.0f} s; the what-if said {foretold[names[-1]][2]}")
    page.look("dead")
    page.choose_style("Dark")
    page.look("dead-dark")
    page.choose_style("Light")
    page.click(f"Why: {host}")
    page.sees("dialog", "is fenced")
    page.look("why-host")
    page.click("Close")
    page.find("//nav/a[.='History']", "xpath").click()
    page.sees("#outages", f"{host} stopped answering; restarted on {foretold[names[0]][0]}")
    page.find(f"#history tr[data-name='{names[0]}'] rect.bad")
    page.find(f"#history tr[data-name='{host}'] rect.bad")
    page.find("#history .axis text")
    page.look("outage")
    pool.fault("power-on", host)
    page.sees("#verdict h2", "Protected", 120)
