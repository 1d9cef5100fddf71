"""Management boards for the lab's hosts. They listen on the lab's switch, and Debian's fence agents talk to them."""

import json
import shutil
import signal
from pathlib import Path

from lab import run, within

ADDRESS = "10.77.0.254"
SECRET = "open-sesame-71"
POWER = Path(__file__).resolve().with_name("power.py")
# The one system of sushy's fake driver.
SYSTEM = "27946b59-9e44-4fa7-8e91-f3527a1ef094"


def toml(value):
    """A value in TOML's notation, on one line."""
    if isinstance(value, dict):
        return "{" + ", ".join(f"{key} = {toml(inner)}" for key, inner in value.items()) + "}"
    return f"[{', '.join(map(toml, value))}]" if isinstance(value, list) else json.dumps(value)


class Board:
    """A board for one host. Its manner is honest, lies (always off), late, hangs, or wrong (another host's power)."""

    def __init__(self, pool, host, port):
        self.pool, self.host, self.port = pool, host, port
        self.folder = pool.work / f"board-{port}"
        self.folder.mkdir()
        self.file = self.folder / "board.json"
        self.process = None
        self.behave("honest")
        # A real board has its own processor. In the session of pytest, it would share one turn with all cases and their commands,
        # and answer so late that ipmitool repeats its requests (findings/slow-bmc-gets-each-command-twice.sh).
        self.process = pool.spawn("ip", "netns", "exec", pool.switch, *self.command(), start_new_session=True,
                                  stderr=(self.folder / "errors").open("w"))

    def wait_until_listening(self):
        within(90, f"the board of {self.host} listens",
               lambda: f":{self.port} " in run("ip", "netns", "exec", self.pool.switch, "ss", "-lntu").stdout)

    def behave(self, manner, switches=None):
        state = {"program": str(self.pool.programs / "holdfast-lab"), "lab": self.pool.name, "host": switches or self.host,
                 "manner": manner}
        self.file.with_suffix(".new").write_text(json.dumps(state))
        self.file.with_suffix(".new").replace(self.file)
        if self.process:
            self.process.send_signal(signal.SIGSTOP if manner == "hangs" else signal.SIGCONT)

    def agent(self, options=(), secret="secret", **keys):
        """An entry of `fencing.agent`."""
        return {"host": self.host, "program": self.program, "secret-files": {"password": str(self.pool.work / secret)},
                "options": {"ip": ADDRESS, "ipport": self.port, "username": "admin", **self.options, **dict(options)},
                **{key.replace("_", "-"): value for key, value in keys.items()}}


class IPMI(Board):
    """OpenIPMI's simulator."""
    program, options = "fence_ipmilan", {"lanplus": True, "cipher": 3}

    def command(self):
        (self.folder / "lan.conf").write_text(f"""name "{self.host}"
            set_working_mc 0x20
            startlan 1
            addr {ADDRESS} {self.port}
            priv_limit admin
            allowed_auths_admin md5
            guid {self.port:032x}
            endlan
            chassis_control "/usr/bin/python3 -IS {POWER} {self.file}"
            user 2 true "admin" "{SECRET}" admin 10 md5\n""")
        (self.folder / "commands").write_text("mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 1 1 0 0x80 0 0\nmc_enable 0x20\n")
        return "ipmi_sim", "-n", "-c", self.folder / "lan.conf", "-f", self.folder / "commands", "-s", self.folder


class Redfish(Board):
    """The emulator of sushy-tools, which does not check the password here."""
    program, options = "fence_redfish", {"ssl_insecure": True, "systems_uri": "/redfish/v1/Systems/" + SYSTEM}

    def command(self):
        key, certificate = self.folder / "key.pem", self.folder / "certificate.pem"
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=lab",
            "-keyout", key, "-out", certificate)
        settings = {"ADDRESS": ADDRESS, "PORT": self.port, "KEY": str(key), "CERTIFICATE": str(certificate),
                    "SUSHY_EMULATOR_FAKE_DRIVER": True, "SUSHY_EMULATOR_FEATURE_SET": "minimum",
                    "SUSHY_EMULATOR_STATE_DIR": str(self.folder)}
        (self.folder / "settings.py").write_text("".join(f"{name} = {value!r}\n" for name, value in settings.items()))
        # The first line of sushy's own program names the Python that has it.
        python = Path(shutil.which("sushy-emulator")).read_text().splitlines()[0].removeprefix("#!").split()
        return *python, "-I", POWER, self.file, "redfish", self.folder / "settings.py"
