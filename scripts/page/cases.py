#!/usr/bin/python3
"""Drives the Cockpit page in Chromium against a lab of three hosts. The page runs on lab1.

usage: scripts/page/cases.py PROGRAMS [CASE...]      (root; without cases: all)
Screenshots go to PROGRAMS/../page-screenshots.
Exit status: 0 passed; 1 a VM ran twice; 2 any other failure, which a busy machine can cause.
"""

import json
import os
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
from browser import Broken, Browser, Failed, expect, private_machine, run, wait
from selenium.webdriver import Keys

LAB = os.environ.get("HOLDFAST_LAB_ID", "page")
ROOT = Path("/run/holdfast-lab") / LAB
AUDIT = Path(__file__).with_name("audit.js").read_text()


class Stage(Browser):
    def __init__(self, work, programs):
        super().__init__(work)
        self.programs, self.pictures = programs, programs.parent / "page-screenshots"
        self.pictures.mkdir(exist_ok=True)

    def fault(self, *words):
        run(self.programs / "holdfast-lab", "fault", *words, "--id", LAB)

    def holdfast(self, *words):
        return run(self.programs / "holdfast", *words, "--run-directory", ROOT / "lab1/run").stdout

    def vms(self):
        return {vm["name"]: vm for vm in json.loads(self.holdfast("vm", "list", "--json"))["vms"]}

    def look(self, name):
        """Takes a screenshot, and checks what it shows for accessibility."""
        self.driver.save_screenshot(str(self.pictures / f"{name}.png"))
        problems = self.script(AUDIT)
        expect(not problems, f"{name}: {problems}")

    def closes(self):
        wait(60, "the dialog closes", lambda: not self.script("return document.querySelector('dialog').open"))

    def busy_peer(self):
        """Another host than lab1 that runs VMs, and the names of these."""
        vms = self.vms().values()
        host = max(["lab2", "lab3"], key=lambda host: sum(vm.get("host") == host for vm in vms))
        return host, [vm["name"] for vm in vms if vm.get("host") == host]


def host_row(name):
    return f"#hosts tr[data-name='{name}']"


def access(page):
    """Without rights the page says so, the group holdfast may look, and sudo unlocks the buttons."""
    page.log_in("otto")
    page.sees("#verdict", "You may not see this pool")
    page.log_in("vera")
    page.sees("#verdict h2", "Protected")
    page.sees("nav", "Read-only")
    expect(not page.find("[aria-label='Maintenance: lab2']").is_enabled(), "vera can click Maintenance")
    page.click("What if: lab2 dies")
    page.sees("dialog", "would stay down")


def looks(page):
    """Both styles and a narrow window are legible."""
    for style in ["Dark", "Light"]:
        page.choose_style(style)
        wait(10, f"the style {style}", lambda: page.script("return document.documentElement.classList.contains('dark')") == (style == "Dark"))
        for tab, content in [("VMs", "#vms tbody"), ("Events", "#events li"), ("Overview", "#hosts tbody")]:
            page.find(f"//nav/a[.='{tab}']", "xpath").click()
            page.find(content)
            page.look(f"{tab}-{style}".lower())
    page.driver.set_window_size(500, 1300)
    wait(10, "the narrow window", lambda: page.script("return window.innerWidth") <= 500)
    page.look("narrow")
    page.driver.set_window_size(1500, 1300)


def keyboard(page):
    """The keyboard alone opens and closes a dialog, and the focus survives the redraws."""
    def focus():
        return page.driver.switch_to.active_element.get_attribute("aria-label")
    page.find("nav a").send_keys("")
    for _ in range(30):
        if focus() == "Why: lab2":
            break
        page.press(Keys.TAB)
    time.sleep(2)
    expect(focus() == "Why: lab2", f"the focus is on {focus()}")
    page.press(Keys.ENTER)
    page.sees("dialog", "lab2 is in the liveset")
    page.press(Keys.ESCAPE)
    page.closes()
    expect(focus() == "Why: lab2", f"after the dialog, the focus is on {focus()}")


def priority(page):
    """A changed priority reaches the pool record, under the user's name."""
    page.click("VMs")
    for label, word in [("Not protected", ""), ("Protected", "restart")]:
        page.click("Edit: vm-web")
        page.click(label)
        page.look("edit")
        page.click("Save")
        page.closes()
        page.sees("#vms tr[data-name='vm-web']", label)
        expect(page.vms()["vm-web"]["haRestartPriority"] == word, "the pool record has another priority")
    expect("ada" in page.holdfast("vm", "ledger", "vm-web"), "the ledger does not name ada")
    page.click("Dismiss")
    page.click("Why: vm-web")
    page.sees("dialog", "could take it")
    page.look("why-vm")
    page.click("Close")
    page.find("#vm-search").send_keys("db")
    page.sees("#vms .pages", "1 VM")
    page.find("#vm-search").send_keys(Keys.BACKSPACE * 2)


def vm_actions(page):
    """A VM is stopped, started and migrated."""
    row = "#vms tr[data-name='vm-batch']"
    page.click("VMs")
    for action, state in [("Stop", "Off"), ("Start", "Running"), ("Migrate", "Running")]:
        before = page.vms()["vm-batch"].get("host")
        page.click(f"{action}: vm-batch")
        page.click(action)
        page.closes()
        wait(60, f"{action} changes its host", lambda: page.vms()["vm-batch"].get("host") != before)
        page.sees(row, state)
        page.click("Dismiss")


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
    page.sees("#verdict", f"In maintenance: {host}")
    page.look("maintenance")
    page.click(f"End maintenance: {host}")
    page.click("End maintenance")
    page.closes()
    page.sees(host_row(host), "Member", 120)
    wait(120, "the VMs come back", lambda: all(page.vms()[name]["note"] == f"runs on {host}" for name in names))
    page.click("Dismiss")


def host_loss(page):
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
    page.fault("power-off", host)
    died = time.time()
    seen = wait(30, "the page shows the loss", lambda: page.script("return window.seenAt")) / 1000 - died
    print(f"  the loss of {host} was shown after {seen:.1f} s")
    expect(seen < 3, "that is more than 3 s")
    page.sees("#verdict", "Protection is reduced")
    page.look("silent")
    page.sees(host_row(host), "Dead")
    page.sees("#incident", f"{names[0]} on {foretold[names[0]][0]}")
    wait(60, "the VMs run where the what-if said", lambda: all(
        page.vms()[name]["note"] == f"runs on {foretold[name][0]}" for name in names))
    print(f"  the restarts were shown after {time.time() - died:.0f} s; the what-if said {foretold[names[-1]][2]}")
    page.look("dead")
    page.choose_style("Dark")
    page.look("dead-dark")
    page.choose_style("Light")
    page.click(f"Why: {host}")
    page.sees("dialog", "certified dead")
    page.look("why-host")
    page.click("Close")
    page.fault("power-on", host)


def cables(page):
    """A lost path to the storage and a link that fails in one direction are told apart."""
    page.fault("cut-storage", "lab3")
    page.sees(host_row("lab3"), "Storage lost")
    page.sees(host_row("lab3"), "vouched")
    page.fault("restore-storage", "lab3")
    page.sees("#verdict", "nothing is missing")
    page.fault("one-way", "lab3", "lab1")
    page.sees(host_row("lab3"), "Not heard")
    page.sees(host_row("lab1"), "not lab3")
    page.look("one-way")
    page.fault("heal")


def hung_manager(page):
    """A manager that hangs is reported, and does not stop the picture."""
    page.fault("stop-manager", "lab1", "--seconds", 10)
    page.sees("#verdict", "manager of this host does not answer")
    before = page.text("#own dd")
    wait(3, "the lease is still updated", lambda: page.text("#own dd") != before)


def rehearsal(page):
    """A disabled pool and a rehearsal both say that nothing is protected."""
    page.holdfast("pool", "ha-disable", "--yes")
    page.sees("#verdict", "High availability is off")
    page.sees(host_row("lab2"), "Not armed")
    page.look("disabled")
    page.holdfast("pool", "ha-enable", "--rehearse")
    page.sees("#verdict", "Rehearsal: nothing is armed")
    page.sees(host_row("lab2"), "Rehearsing")
    page.sees("#own", "Not armed")
    page.look("rehearsal")
    page.click("Show the verdict")
    page.sees("dialog", "0 false fences")
    page.look("rehearsal-verdict")
    page.click("Close")
    page.holdfast("pool", "ha-enable")
    page.sees("#verdict", "nothing is missing", 120)


def dead_daemon(page):
    """Without an answer from the daemon, the page shows no picture as if it were current."""
    page.fault("power-off", "lab1")
    page.sees("#verdict", "Holdfast does not answer on this host")
    expect(not page.text("#hosts"), "the hosts are still shown")
    page.look("no-daemon")
    page.fault("power-on", "lab1")
    page.sees(host_row("lab1"), "Member", 120)


CASES = [access, looks, keyboard, priority, vm_actions, refusal, maintenance, host_loss, cables, hung_manager, rehearsal,
         dead_daemon]


def play(page, cases):
    is_administrator = False
    for case in cases:
        began = time.monotonic()
        print(f"{case.__name__}: {case.__doc__}", flush=True)
        try:
            if case is not access:
                if not is_administrator:
                    page.log_in("ada")
                    page.become_administrator()
                    is_administrator = True
                page.click("Overview")
                page.sees("#verdict", "nothing is missing", 120)
            case(page)
        except Exception:
            page.driver.save_screenshot(str(page.pictures / "failure.png"))
            print(f"  see {page.pictures}/failure.png; the console: {page.complaints()}")
            raise
        complaints = page.complaints()
        expect(not complaints, f"the browser's console: {complaints}")
        print(f"  passed in {time.monotonic() - began:.0f} s", flush=True)


def main():
    names = sys.argv[2:]
    if len(sys.argv) < 2 or set(names) - {case.__name__ for case in CASES}:
        sys.exit(f"{__doc__}Cases: {' '.join(case.__name__ for case in CASES)}")
    programs = Path(sys.argv[1]).absolute()
    lab = programs / "holdfast-lab"
    with private_machine(programs, ROOT / "lab1/run") as work:
        try:
            run(lab, "up", "--id", LAB, "--profile", "default")
            # The lab keeps this folder to itself. On a real host, the socket's own permissions decide.
            (ROOT / "lab1/run").chmod(0o755)
            with Stage(work, programs) as page:
                play(page, [case for case in CASES if case.__name__ in names or not names])
        finally:
            check = run(lab, "check", "--id", LAB, check=False)
            run(lab, "down", "--id", LAB, check=False)
            if check.returncode == 1:
                raise Broken(check.stdout)


if __name__ == "__main__":
    try:
        main()
    except Exception as error:
        print(f"page: {type(error).__name__}: {error}", file=sys.stderr)
        sys.exit(1 if isinstance(error, Broken) else 2)
