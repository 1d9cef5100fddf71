"""The real Cockpit and the real Chromium, for the test and the benchmark of the page.

Cockpit needs accounts, and looks for pages and programs in fixed places. The caller therefore moves into a mount
namespace with its own /etc, /home and /usr/local/bin, and changes nothing on the machine. Cockpit listens on loopback only.
"""

import os
import secrets
import shutil
import signal
import socket
import subprocess
import tempfile
from contextlib import contextmanager, suppress
from pathlib import Path

from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By

from lab.commands import TREE, Failed, run, wait_for
from lab.namespaces import private_mounts

PASSWORD = secrets.token_hex(12)
# ada may use sudo, vera is in the group holdfast, and otto has no rights.
ACCOUNTS = {"ada": ["--groups", "sudo"], "vera": ["--groups", "holdfast"], "otto": []}


def wait(seconds, sentence, condition):
    """Polls often enough to measure with, and returns the condition's value."""
    return wait_for(seconds, sentence, condition, every=0.1, ignoring=[WebDriverException])


@contextmanager
def private_machine(programs, run_directory, daemon=None):
    """Installs the page and the accounts for this process only. `holdfast` talks to the sockets in `run_directory`.

    Root's commands run in the PID namespace of the process that matches `daemon`, so that the services see their login UID.
    """
    with tempfile.TemporaryDirectory(prefix="holdfast-page-", dir="/tmp") as folder, private_mounts():
        work = Path(folder)
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", work)
        run("cp", "-a", "/etc", work / "etc")
        for folder in ["bin", "home", "share/cockpit"]:
            (work / folder).mkdir(parents=True)
        shutil.copytree(TREE / "integrations/cockpit/holdfast", work / "share/cockpit/holdfast")
        shutil.copy(programs / "holdfast", work)
        enter = f'[ "$1" != feed ] && [ "$(id -u)" = 0 ] && pid=$(pgrep -of "{daemon}") && enter="nsenter --pid --target $pid"\n' * bool(daemon)
        (work / "bin/holdfast").write_text(f'#!/bin/sh\n{enter}HOLDFAST_RUN_DIRECTORY={run_directory} exec $enter {work}/holdfast "$@"\n')
        (work / "bin/holdfast").chmod(0o755)
        for folder, place in {"etc": "/etc", "bin": "/usr/local/bin", "share": "/usr/local/share"}.items():
            run("mount", "--bind", work / folder, place)
        # Cockpit would load its pages about systemd in the background, and they need a running systemd.
        Path("/etc/cockpit/systemd.override.json").write_text('{"preload": null}')
        # Debian 13's Cockpit would ask a systemd socket for its sessions.
        Path("/etc/cockpit/cockpit.conf").write_text("[basic]\ncommand = /usr/lib/cockpit/cockpit-session\n[negotiate]\naction = none\n")
        run("groupadd", "--force", "holdfast")
        for name, groups in ACCOUNTS.items():
            run("userdel", name, check=False)
            run("useradd", "--no-log-init", "--create-home", "--base-dir", work / "home", "--shell", "/bin/sh", *groups, name)
            run("chpasswd", input=f"{name}:{PASSWORD}\n")
        try:
            yield work
        finally:
            end_sessions(work)


def end_sessions(work):
    """Without logind, the dbus-daemon and the ssh-agent of a login outlive Cockpit."""
    for file in Path("/proc").glob("[0-9]*/environ"):
        with suppress(OSError):
            if f"HOME={work}/home/".encode() in file.read_bytes():
                os.kill(int(file.parent.name), signal.SIGTERM)


class Browser:
    """After `log_in`, all methods act on the page's frame."""

    def __init__(self, work, page="holdfast"):
        self.work, self.page = work, page

    def __enter__(self):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        self.address = f"http://127.0.0.1:{port}"
        self.server = subprocess.Popen(
            ["/usr/lib/cockpit/cockpit-ws", "--no-tls", "--address", "127.0.0.1", "--port", str(port)],
            env={"PATH": "/usr/local/bin:/usr/bin:/bin", "XDG_RUNTIME_DIR": str(self.work)},
            stdin=subprocess.DEVNULL, stderr=open(self.work / "cockpit.log", "w"))
        options = webdriver.ChromeOptions()
        for option in ["headless=new", "no-sandbox", "disable-gpu", "disable-dev-shm-usage", "no-proxy-server",
                       "window-size=1500,1300", f"user-data-dir={self.work}/chromium",
                       "host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]:
            options.add_argument(f"--{option}")
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        try:
            self.driver = webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)
        except BaseException:
            self.server.terminate()
            raise
        return self

    def __exit__(self, *_):
        try:
            self.driver.quit()
        finally:
            self.server.terminate()
            self.server.wait()

    def log_in(self, name):
        self.driver.get("about:blank")
        self.driver.execute_cdp_cmd("Network.clearBrowserCookies", {})
        self.driver.get(f"{self.address}/{self.page}")
        self.find("#login-user-input").send_keys(name)
        self.find("#login-password-input").send_keys(PASSWORD + "\n")
        self.enter_page()

    def enter_page(self):
        self.driver.switch_to.default_content()
        self.driver.switch_to.frame(self.find(f"iframe[name$='/{self.page}']"))

    def become_administrator(self):
        self.driver.switch_to.default_content()
        self.click("Limited access")
        self.find("[role=dialog] input[type=password]").send_keys(PASSWORD + "\n")
        self.sees("body", "Administrative access")
        self.enter_page()

    def choose_style(self, style):
        """Uses Cockpit's own session menu."""
        self.driver.switch_to.default_content()
        self.find("#toggle-menu").click()
        self.click(style)
        if self.script("return document.querySelector('#toggle-menu').getAttribute('aria-expanded')") == "true":
            self.find("#toggle-menu").click()
        self.enter_page()

    def script(self, text, *arguments):
        return self.driver.execute_script(text, *arguments)

    def find(self, selector, by=By.CSS_SELECTOR):
        def shown():
            return next((one for one in self.driver.find_elements(by, selector) if one.is_displayed()), None)
        return wait(60, f"the page has {selector}", shown)

    def text(self, selector):
        return self.script("return document.querySelector(arguments[0])?.innerText ?? ''", selector)

    def sees(self, selector, phrase, seconds=60):
        try:
            wait(seconds, f"{selector} says '{phrase}'", lambda: phrase in self.text(selector))
        except Failed as error:
            raise Failed(f"{error}; it says: {self.text(selector)}") from None

    def click(self, name):
        """Clicks the button, link or label with this name, once it is enabled."""
        named = f"[@aria-label='{name}' or (not(@aria-label) and starts-with(normalize-space(), '{name}'))]"
        # An open dialog covers the page, and may close during the wait.
        reachable = "[ancestor::dialog or not(//dialog[@open])]"
        enabled = "[not(@disabled) and not(@aria-disabled='true')]"
        self.find(f"//*[self::button or self::a or self::label]{named}{enabled}{reachable}", By.XPATH).click()

    def press(self, *keys):
        webdriver.ActionChains(self.driver).send_keys(*keys).perform()

    def complaints(self):
        """The console's errors and warnings since the last call.

        Some are Cockpit's own: the refusal that brings up the login form, its shell's fonts, and the lack of a D-Bus here.
        """
        lines = {entry["message"] for entry in self.driver.get_log("browser") if entry["level"] in ("SEVERE", "WARNING")}
        cockpits = "/cockpit/login ", "/shell/assets/fonts/", '"Could not connect: ', "sd_bus_default_system"
        return [line for line in lines if not any(phrase in line for phrase in cockpits)]
