"""A stand-in for XAPI. It calls the cluster stack's scripts in XAPI's order, and believes every answer.

It has XAPI's mutex, polls and delays; `speed` in the database shortens the last two. It logs BROKEN when an answer would
mislead the real XAPI, or when two coordinators live at once.
"""

import contextlib
import ctypes
import fcntl
import http.server
import json
import os
import socketserver
import subprocess
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import liveset
import records
from shared import PORT, STACKS, Refused, address_of, call, database, note, run_inside, snapshot, uuid_of, xhad_conf

# A supporter serves a local session there. It forwards other calls to the coordinator.
LOCAL_PORT = "127.0.0.1", 80
folder = Path(sys.argv[1])
lab, me, root = folder.parent, folder.name, folder / "root"
hosts = snapshot(lab)["hosts"]
names = {uuid_of(host): host for host in hosts}
configuration = {"cluster-stack-default": "xhad", "ha_monitor_interval": "20"}
for fragment in root.glob("etc/xapi.conf.d/*"):
    configuration.update(line.split(" = ") for line in fragment.read_text().splitlines() if " = " in line)
script_mutex, tick_mutex = threading.Lock(), threading.Lock()
wake, monitoring, ready = threading.Event(), threading.Event(), threading.Event()
coordinator_lock = open(lab / "coordinator.lock", "w")
restarts = {"paused_until": 0}
armed, pool_conf = folder / "ha.armed", folder / "pool.conf"
coordinator = pool_conf.read_text() if pool_conf.exists() else "lab1"


def pause(seconds):
    wake.wait(seconds / snapshot(lab)["speed"])
    wake.clear()


def script(name, *words, allowed=(0,)):
    with script_mutex:
        code, text = run_inside(folder, f"{STACKS}/{(folder / 'stack').read_text()}/{name}", *words)
    if code or name != "ha_query_liveset":
        note(folder, "script", f"{' '.join([name, *words])} -> {code} {text.strip()}")
    if code not in range(20):
        note(folder, "BROKEN", f"{name} ended with {code}")
    if code not in allowed:
        raise Refused(f"{name} exited with {code}: {text}")
    return code, text


def query():
    """Returns None for exit code 14."""
    code, text = script("ha_query_liveset", allowed=(0, 14))
    if code:
        return None
    return {key: [names.get(value, value) for value in values] for key, values in liveset.read(text, names, uuid_of(me)).items()}


def propose():
    if script("ha_propose_master", allowed=(0, 14))[1] != "TRUE\n":
        return False
    try:
        fcntl.flock(coordinator_lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        note(folder, "BROKEN", "this host got TRUE while another coordinator lives")
    return True


def on_coordinator_failure():
    while not propose():
        if not (answer := query()):
            return
        if masters := answer["master"]:
            if masters == [me]:
                note(folder, "BROKEN", "this host would become its own supporter")
            return change_role(masters[0])
        pause(5)
    note(folder, "message", f"POOL_MASTER_TRANSITION: {me} becomes the coordinator")
    change_role(me)


def change_role(host):
    (folder / "pool.new").write_text(host)
    (folder / "pool.new").rename(pool_conf)
    time.sleep(10 / snapshot(lab)["speed"])
    os._exit(0)


def fail_start(name, host):
    """One failure pauses all restarts for 120 s."""
    note(folder, "message", f"HA_PROTECTED_VM_RESTART_FAILED: {name} on {host}")
    restarts["paused_until"] = time.monotonic() + 120


def restart_vms(live, has_grown):
    """Any live and enabled host will do, even one without storage. A protected VM on a disabled host counts as failed.
    A best-effort VM starts only if its host has just died, or if the liveset has grown."""
    with database(lab) as pool:
        for host in set(pool["live"]) - set(live):
            note(folder, "message", f"HA_HOST_FAILED: {host} is not in the liveset")
        pool["live"] = live
        lost = [name for name, vm in pool["vms"].items() if vm["host"] not in (None, *live)]
        for name in lost:
            pool["vms"][name]["host"] = None
    disabled = pool.get("disabled", [])
    for name, vm in pool["vms"].items():
        homes = [other["host"] for other in snapshot(lab)["vms"].values()]
        is_due = not vm.get("best_effort") or name in lost or has_grown
        is_due = is_due and vm["protected"] and time.monotonic() > restarts["paused_until"]
        targets = sorted(set(live) - set(disabled), key=lambda host: (homes.count(host), host))
        for host in targets if is_due and vm["host"] in (None, *disabled) else []:
            if vm["host"] or (lab / host / "run/no-storage").exists():
                fail_start(name, host)
                break
            with contextlib.suppress(OSError, Refused):
                call(host, "vm-start", name, timeout=5)
                break


def monitor():
    """A starting coordinator restarts nothing until every live host is enabled, for up to 30 minutes. Then it sleeps once more."""
    is_waiting, last_live, wait_end = True, [], time.monotonic() + 1800
    while monitoring.wait():
        with tick_mutex:
            try:
                if not monitoring.is_set():
                    continue
                if not (answer := query()):
                    if not snapshot(lab).get("is_disabling") and not (folder / "run/disarming").exists():
                        raise Refused("exit code 14, although nobody disabled HA")
                    monitoring.clear()
                elif coordinator == me:
                    if not is_waiting:
                        restart_vms(answer["liveness"], len(answer["liveness"]) > len(last_live))
                        last_live = answer["liveness"]
                    is_waiting = is_waiting and time.monotonic() < wait_end and not set(answer["liveness"]) <= set(snapshot(lab)["enabled"])
                elif answer["master"] != [coordinator]:
                    on_coordinator_failure()
            except Exception as error:
                note(folder, "BROKEN", f"the monitor stops for good: {error!r}")
                monitoring.clear()
        pause(float(configuration["ha_monitor_interval"]))


def on_server_restart():
    while armed.exists():
        code = script("ha_start_daemon", allowed=range(20))[0]
        if code == 11:
            armed.unlink()
        elif code in (0, 15):
            if coordinator == me and not propose():
                on_coordinator_failure()
            break
        else:
            pause(10)
    with database(lab) as pool:
        if coordinator == me:
            # Hosts enable themselves about 10 s after the coordinator's start.
            pool.update(coordinator=me, enabled=[], ha=pool["ha"] and armed.exists(), enabling_at=time.monotonic() + 10 / pool["speed"])
        for name, vm in pool["vms"].items():
            if vm["host"] == me and not (folder / "run/guests" / name).exists():
                vm["host"] = None
    if armed.exists():
        monitoring.set()
    ready.set()


def everywhere(method, *parameters):
    with ThreadPoolExecutor(len(hosts)) as threads:
        list(threads.map(lambda host: call(host, method, *parameters), snapshot(lab)["live"]))


class API:
    """The calls, named after xe's commands where there is one. Dots and dashes in a call's name become underscores."""

    def pool_ha_enable(timeout=60, changes=None):
        if snapshot(lab)["ha"]:
            raise Refused("HA_IS_ENABLED")
        with database(lab) as pool:
            pool.update(is_disabling=False, live=hosts)
        stack = configuration["cluster-stack-default"]
        given = stack, str(uuid.uuid4()), int(timeout), changes or {}
        API.preconfigure(*given)
        # The lab has no xhad, so XAPI only records that it runs.
        if stack != "xhad":
            script("ha_set_pool_state", "init")
        try:
            everywhere("preconfigure", *given)
            if stack != "xhad":
                everywhere("join")
        except Refused:
            API.pool_ha_disable()
            raise
        with database(lab) as pool:
            pool.update(ha=True, stack=stack)

    def preconfigure(stack, generation, timeout, changes):
        if stack != "xhad" and not (root / STACKS[1:] / stack).is_dir():
            raise Refused(f"cluster stack {stack} not installed")
        (folder / "stack").write_text(stack)
        (root / "etc/xensource/xhad.conf").write_text(xhad_conf(generation, hosts, me, timeout, changes))

    def join():
        script("ha_start_daemon")
        armed.touch()
        (folder / "run/disarming").unlink(missing_ok=True)
        if coordinator == me and not propose():
            raise Refused("the coordinator did not get the master lock")
        while (answer := query())["master"] != [coordinator]:
            if coordinator not in answer["statefile_access"]:
                raise Refused("HA_FAILED_TO_FORM_LIVESET")
            pause(5)
        monitoring.set()

    def pool_ha_disable():
        with database(lab) as pool:
            pool["is_disabling"] = True
        answer = query()
        if answer and me in answer["statefile_access"] and script("ha_set_pool_state", "invalid", allowed=range(20))[0] == 0:
            API.stop()
            everywhere("wait_for_shutdown")
        else:
            everywhere("disarm")
            everywhere("stop", True)
        everywhere("release")
        with database(lab) as pool:
            pool["ha"] = False

    def wait_for_shutdown():
        while query():
            pause(5)

    def disarm():
        (folder / "run/disarming").touch()
        script("ha_disarm_fencing", allowed=(0, 14))

    def stop(may_fail=False):
        with tick_mutex:
            monitoring.clear()
        script("ha_stop_daemon", allowed=range(20) if may_fail else (0,))

    def release():
        with tick_mutex:
            monitoring.clear()
        armed.unlink(missing_ok=True)

    def host_prepare_for_poweroff():
        if any(vm["host"] == me for vm in snapshot(lab)["vms"].values()):
            raise Refused("HOST_IN_USE")
        ready.clear()
        (folder / "run/stopping").touch()
        API.disarm()
        API.stop()
        # The host is going down, so this XAPI does not act again.
        fcntl.flock(coordinator_lock, fcntl.LOCK_UN)
        script("ha_set_excluded")

    def host_emergency_ha_disable(soft=False):
        API.disarm()
        API.stop(may_fail=True)
        script("ha_set_excluded", allowed=range(20))
        if not soft:
            armed.unlink(missing_ok=True)

    def vm_start(name):
        guest = Path(json.loads((lab / "lab.json").read_text())["binaries"]) / "holdfast-lab-guest"
        with database(lab) as pool:
            if not ready.is_set() or me not in pool["live"] or pool["vms"][name]["host"]:
                raise Refused("HOST_NOT_LIVE or VM_BAD_POWER_STATE")
            pool["vms"][name].update(host=me, protected=True)
        # The shell leaves the guest to the host's first process, and writes its pid even if this XAPI is killed.
        subprocess.run(["sh", "-c", '"$0" "$1" "$2" & echo $! >"$2/run/guests/$1"', guest, name, folder], check=True)
        note(folder, "start", f"{name} runs on {me}")

    def vm_shutdown(name):
        pid = int((folder / "run/guests" / name).read_text())
        os.kill(pid, 15)
        while Path(f"/proc/{pid}").exists():
            time.sleep(0.05)
        (folder / "run/guests" / name).unlink()
        with database(lab) as pool:
            pool["vms"][name].update(host=None, protected=False)

    def vm_set_best_effort(name):
        with database(lab) as pool:
            pool["vms"][name]["best_effort"] = True

    def vm_list():
        return {name: vm["host"] for name, vm in snapshot(lab)["vms"].items()}

    def toolstack_restart():
        ready.clear()
        (folder / "run/restart").touch()

    def state():
        return {"is_ready": ready.is_set(), "coordinator": coordinator, "is_monitoring": monitoring.is_set()}

    def session_login_with_password(_password, _version, _originator):
        return "session"

    def session_slave_local_login_with_password(_password):
        return "local"

    def session_logout():
        pass

    session_local_logout = session_logout

    def host_get_by_uuid(uuid):
        return names[uuid]

    def host_get_servertime(host):
        """XAPI forwards this call to the host."""
        return time.strftime("%Y%m%dT%H:%M:%SZ") if host == me else call(host, "host.get_servertime", host)

    def host_disable(host):
        """That lasts until the host's next toolstack restart."""
        with database(lab) as pool:
            if pool["ha"] and len(set(pool["live"]) - {*pool.get("disabled", []), host}) <= pool.get("tolerate", 1):
                raise Refused("HA_OPERATION_WOULD_BREAK_FAILOVER_PLAN")
            pool["disabled"] = sorted({*pool.get("disabled", []), host})
            pool["enabled"] = [other for other in pool["enabled"] if other != host]
        (lab / host / "run/disabled").touch()

    def host_enable(host):
        (lab / host / "run/disabled").unlink(missing_ok=True)
        with database(lab) as pool:
            pool["disabled"] = [other for other in pool.get("disabled", []) if other != host]
            pool["enabled"] = sorted({*pool["enabled"], host})

    def host_get_enabled(host):
        return host in snapshot(lab)["enabled"]

    def pool_ha_prevent_restarts_for(seconds):
        note(folder, "wake", str(seconds))
        wake.set()

    def pool_add_to_other_config(_pool, key, value):
        with database(lab) as pool:
            if key in pool["other_config"]:
                raise Refused("MAP_DUPLICATE_KEY")
            pool["other_config"][key] = value

    def pool_remove_from_other_config(_pool, key):
        with database(lab) as pool:
            pool["other_config"].pop(key, None)

    def message_create(name, priority, kind, subject, body):
        """Messages are files on the coordinator's own disk. The next coordinator does not have them."""
        if priority not in range(1, 6) or subject not in {"Host": names, "Pool": [uuid_of("pool")]}[kind]:
            raise Refused("UUID_INVALID or INVALID_VALUE")
        with open(folder / "messages", "a") as messages:
            messages.write(json.dumps(dict(name=name, obj_uuid=subject, body=body)) + "\n")
        note(folder, "message", f"{name}: {body}")
        return "message"

    def message_get(_kind, subject, since):
        time.strptime(since, "%Y%m%dT%H:%M:%SZ")
        lines = (folder / "messages").read_text().splitlines() if (folder / "messages").exists() else []
        return {str(number): one for number, one in enumerate(map(json.loads, lines)) if one["obj_uuid"] == subject}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        method, (session, *parameters) = request["method"], request["params"]
        try:
            is_local = self.server.server_address == LOCAL_PORT
            if session != ("root" if "login" in method else "local" if is_local else "session"):
                raise Refused("SESSION_INVALID")
            if method.startswith(("pool.ha_prevent", "message.")) and coordinator != me and not is_local:
                reply = {"result": call(coordinator, method, *parameters, timeout=5)}
            elif method.endswith(".get_all_records"):
                if coordinator != me and (lab / coordinator / "run/sick").exists():
                    raise Refused("the coordinator does not answer")
                reply = {"result": records.tables(snapshot(lab))[method.split(".")[0]]}
            else:
                reply = {"result": getattr(API, method.replace(".", "_").replace("-", "_"))(*parameters)}
        except Exception as error:
            reply = {"error": {"code": 1, "message": str(error) if isinstance(error, Refused) else f"wrong call or argument: {error!r}", "data": []}}
        body = json.dumps({"jsonrpc": "2.0", "id": request["id"], **reply}).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))


(folder / "run/disabled").unlink(missing_ok=True)
ctypes.CDLL(None).prctl(15, b"other" if (folder / "run/renamed").exists() else b"xapi")
(root / "var/lib/xcp/xapi").unlink(missing_ok=True)
socketserver.TCPServer.allow_reuse_address = True
for work in (socketserver.ThreadingUnixStreamServer(str(root / "var/lib/xcp/xapi"), Handler).serve_forever,
             socketserver.ThreadingTCPServer((address_of(me), PORT), Handler).serve_forever,
             socketserver.ThreadingTCPServer(LOCAL_PORT, Handler).serve_forever, on_server_restart, monitor):
    threading.Thread(target=work, daemon=True).start()
while True:
    time.sleep(0.25)
    if not (folder / "run/sick").exists():
        (folder / "run/ping").unlink(missing_ok=True)
    if ready.is_set() and (seen := snapshot(lab))["coordinator"] == coordinator and me not in seen["enabled"] \
            and not (folder / "run/disabled").exists():
        with database(lab) as changed:
            changed["disabled"] = [other for other in changed.get("disabled", []) if other != me]
            changed["enabled"] += [me] if time.monotonic() > changed.get("enabling_at", 0) else []
