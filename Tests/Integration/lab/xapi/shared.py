"""What the hosts' stand-ins and the tests share: the pool database, xhad.conf, the event log and JSON-RPC."""

import contextlib
import fcntl
import http.client
import json
import socket
import subprocess
import tempfile
import time
import uuid

STACKS = "/usr/libexec/xapi/cluster-stack"
PORT = 8080


class Refused(Exception):
    """An error of XAPI's API."""


def uuid_of(name):
    return str(uuid.uuid5(uuid.NAMESPACE_DNS, name))


def address_of(host):
    return f"10.77.0.{host[3:]}"


def elements(**values):
    return "".join(f"<{name}>{value}</{name}>\n" for name, value in values.items())


def xhad_conf(generation, hosts, own, timeout, changes):
    parameters = dict(
        HeartbeatInterval=min((timeout + 10) // 10, 3), HeartbeatTimeout=timeout, StateFileInterval=max(2, timeout // 20),
        StateFileTimeout=timeout, HeartbeatWatchdogTimeout=timeout, StateFileWatchdogTimeout=timeout + 15,
        BootJoinTimeout=timeout + 60, EnableJoinTimeout=timeout + 60, XapiHealthCheckInterval=60, XapiHealthCheckTimeout=120,
        XapiRestartAttempts=1, XapiRestartTimeout=300, XapiLicenseCheckTimeout=30) | changes
    table = "".join(elements(host=elements(HostID=uuid_of(host), IPaddress=address_of(host))) for host in hosts)
    common = elements(GenerationUUID=generation, UDPport=694) + table + elements(parameters=elements(**parameters))
    local = elements(localhost=elements(HostID=uuid_of(own), HeartbeatInterface="mgmt", HeartbeatPhysicalInterface="mgmt",
                                        StateFile="/etc/xensource/static-vdis/0/disk"))
    body = elements(**{"common-config": common, "local-config": local})
    return f'<?xml version="1.0" encoding="utf-8"?>\n<xhad-config version="1.0">\n{body}</xhad-config>\n'


@contextlib.contextmanager
def database(lab):
    """Opens the pool database for a change. One file stands for XAPI's database and its redo log."""
    with open(lab / "xapi.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        content = snapshot(lab)
        yield content
        (lab / "xapi.new").write_text(json.dumps(content))
        (lab / "xapi.new").rename(lab / "xapi.json")


def snapshot(lab):
    if (lab / "xapi.json").exists():
        return json.loads((lab / "xapi.json").read_text())
    plan = json.loads((lab / "lab.json").read_text())
    hosts = [f"lab{number + 1}" for number in range(plan["hostCount"])]
    return {"ha": False, "coordinator": "lab1", "hosts": hosts, "live": hosts, "enabled": hosts, "speed": 1,
            "stack": "", "other_config": {},
            "vms": {guest["name"]: {"host": None, "protected": False} for guest in plan["guests"]}}


def note(folder, kind, text=""):
    with open(folder.parent / "xapi.log", "a") as log:
        log.write(json.dumps({"at": time.monotonic(), "host": folder.name, "kind": kind, "text": text}) + "\n")


def run_inside(folder, *words):
    """Runs a program in the host's root folder as XAPI does: only PATH, its own session, files for its output."""
    with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors, open("/dev/null", "w") as nothing:
        code = subprocess.call(["/usr/sbin/chroot", folder / "root", *words], env={"PATH": "/bin"}, stdin=nothing,
                               stdout=output, stderr=errors, start_new_session=True, restore_signals=False)
        output.seek(0)
        errors.seek(0)
        return code, output.read() + errors.read()


def call(place, method, *parameters, timeout=600):
    """Calls an XAPI: by a host's name over the management network, or by its folder over the local socket."""
    with contextlib.closing(http.client.HTTPConnection("xapi")) as connection:
        if isinstance(place, str):
            connection.sock = socket.create_connection((address_of(place), PORT), 2)
        else:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.connect(str(place / "root/var/lib/xcp/xapi"))
        connection.sock.settimeout(timeout)
        connection.request("POST", "/jsonrpc", json.dumps({"id": 1, "method": method, "params": ["session", *parameters]}))
        reply = json.load(connection.getresponse())
    if "error" in reply:
        raise Refused(reply["error"]["message"])
    return reply["result"]
