"""Makes a lab's Ceph cluster and watches its images. LabCeph.swift holds this file, and runs it.

usage: cluster.py format|populate|watch FOLDER

It is in Python because ceph-common brings these bindings. So the lab links no library of Ceph, and shares no code with the
client that it tests. All of the cluster's timeouts are Ceph's defaults.
"""

import json
import os
import re
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import rados
import rbd

FOLDER = Path(sys.argv[2])
PLAN = json.loads((FOLDER / "plan.json").read_text())
NODES = PLAN["nodes"]
CONF = FOLDER / "etc/ceph.conf"
SECTOR = 512
EVERYTHING = {"mon": "allow *", "osd": "allow *", "mgr": "allow *"}


def run(*words):
    return subprocess.run(list(map(str, words)), check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def data(node, kind):
    return FOLDER / node["name"] / kind / f"ceph-{NODES.index(node) if kind == 'osd' else node['name']}"


def configuration(fsid):
    text = f"""[global]
fsid = {fsid}
mon_host = {" ".join(f"[v2:{node['address']}:{node['port']}]" for node in NODES)}
ms_bind_msgr1 = false
auth_allow_insecure_global_id_reclaim = false
log_file =
mon_cluster_log_to_file = false
mon_data_avail_crit = 0
mon_allow_pool_delete = true
osd_pool_default_size = {min(3, len(NODES))}
osd_pool_default_pg_autoscale_mode = off
# These save memory and processor time. The managers load no Python module.
mgr_module_path = {FOLDER}/modules
mgr_initial_modules =
osd_mclock_skip_benchmark = true
osd_op_num_shards = 1
osd_memory_target = 1G
[client]
keyring = {FOLDER}/etc/ceph.$name.keyring
# For the lab's own clients, which must be the first to notice that Ceph serves again.
[client.lab]
mon_client_ping_interval = 1
mon_client_ping_timeout = 3
mon_client_hunt_interval = 1
mon_client_hunt_interval_backoff = 1
objecter_tick_interval = 0.25
objecter_timeout = 0.25
"""
    for node in NODES:
        for kind in "mon", "mgr", "osd":
            text += f"[{kind}.{data(node, kind).name[5:]}]\n{kind}_data = {data(node, kind)}\n"
            text += f"keyring = {data(node, kind)}/keyring\nrun_dir = {FOLDER / node['name']}/run\n"
            text += "" if kind == "mon" else f"public_addr = {node['address']}\n"
        text += f"crush_location = root=default host={node['name']}\n"
    return text


def new_key(name, file, capabilities):
    """Writes a keyring, and adds its key to those that the monitors begin with."""
    key = run("ceph-authtool", "--gen-print-key")
    entry = f"[{name}]\nkey = {key}\n"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(entry)
    with open(FOLDER / "keyring", "a") as keyring:
        keyring.write(entry + "".join(f'caps {kind} = "{text}"\n' for kind, text in capabilities.items()))
    return key


def format_node(node):
    data(node, "mon").mkdir(parents=True)
    run("ceph-mon", "-c", CONF, "--mkfs", "-i", node["name"], "--monmap", FOLDER / "monmap", "--keyring", FOLDER / "keyring")
    (data(node, "osd") / "block").symlink_to(FOLDER / node["name"] / "device")
    run("ceph-osd", "-c", CONF, "--mkfs", "-i", NODES.index(node), "--osd-uuid", uuid.uuid4(), "--no-mon-config")


def format_all():
    """Writes the configuration, the keys and the daemons' stores. No daemon runs yet."""
    fsid = uuid.uuid4()
    (FOLDER / "modules").mkdir()
    new_key("mon.", FOLDER / "mon.keyring", {"mon": "allow *"})
    guests = {"mon": "profile rbd", "osd": "profile rbd pool=rbd", "mgr": "profile rbd pool=rbd"}
    for user, capabilities in {"admin": EVERYTHING, "lab": EVERYTHING, "libvirt": guests}.items():
        key = new_key(f"client.{user}", FOLDER / f"etc/ceph.client.{user}.keyring", capabilities)
        (FOLDER / f"{user}.key").write_text(key)
    for number, node in enumerate(NODES):
        new_key(f"osd.{number}", data(node, "osd") / "keyring", {"mon": "profile osd", "mgr": "profile osd", "osd": "allow *"})
        new_key(f"mgr.{node['name']}", data(node, "mgr") / "keyring", {"mon": "profile mgr", "osd": "allow *"})
    CONF.write_text(configuration(fsid))
    monitors = [word for node in NODES for word in ("--addv", node["name"], f"[v2:{node['address']}:{node['port']}]")]
    run("monmaptool", "--create", "--enable-all-features", "--fsid", fsid, *monitors, FOLDER / "monmap")
    list(ThreadPoolExecutor().map(format_node, NODES))


def connect():
    cluster = rados.Rados(conffile=str(CONF), rados_id="lab")
    cluster.connect()
    return cluster


def populate():
    """Registers the OSDs with the running monitors, and makes the pool and the guests' images."""
    cluster = connect()

    def command(prefix, **arguments):
        status, output, error = cluster.mon_command(json.dumps({"prefix": prefix, "format": "json", **arguments}), b"")
        if status:
            sys.exit(f"ceph {prefix}: {error}")
        return output

    for number, node in enumerate(NODES):
        command("osd new", uuid=(data(node, "osd") / "fsid").read_text().strip(), id=number)
    (FOLDER / "registered").touch()
    while not all(osd["up"] for osd in json.loads(command("osd dump"))["osds"]):
        time.sleep(0.5)
    command("osd pool create", pool="rbd", pg_num=8)
    command("osd pool application enable", pool="rbd", app="rbd")
    command("health mute", code="MGR_MODULE_ERROR", sticky=True)
    cluster.wait_for_latest_osdmap()
    with cluster.open_ioctx("rbd") as pool:
        rbd.RBD().pool_init(pool, False)
        for name in PLAN["images"]:
            rbd.RBD().create(pool, name, PLAN["imageBytes"])
    (FOLDER / "populated").touch()


def lab_time():
    """The same as LabClock.now."""
    boot, monotonic, raw = map(time.clock_gettime_ns, (time.CLOCK_BOOTTIME, time.CLOCK_MONOTONIC, time.CLOCK_MONOTONIC_RAW))
    return raw + max(0, boot - monotonic)


def follow(pool, name):
    """Copies an image to the checker's disk, and logs each changed sector as a write, in the order of the counters."""
    with rbd.Image(pool, name, read_only=True) as image:
        # Reading the object itself makes this no client of the image.
        first_object = f"{image.block_name_prefix()}.{0:016x}"
    copy = os.open(f"{PLAN['disks']}/{name}.disk", os.O_WRONLY)
    log = os.open(f"{PLAN['logs']}/{name}.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
    size = PLAN["imageBytes"]
    old = bytes(size)
    while True:
        time.sleep(0.25)
        try:
            new = pool.read(first_object, size).ljust(size, b"\0")
        except rados.ObjectNotFound:
            continue
        changed = [(new[at:at + SECTOR], at) for at in range(0, size, SECTOR) if new[at:at + SECTOR] != old[at:at + SECTOR]]
        for sector, at in sorted(changed):
            os.pwrite(copy, sector, at)
            now = lab_time()
            # A sector that is no record gives an unreadable line, and then the checker gives no verdict.
            host = b"".join(re.findall(rb" host=(\w+)", sector))
            os.write(log, b"%d %d %s %s.disk %d %s\n" % (now, now, host, name.encode(), at, sector.split(b"\n")[0]))
        old = new


def watch():
    while not (FOLDER / "populated").exists():
        time.sleep(0.5)
    pool = connect().open_ioctx("rbd")

    def follow_or_end(name):
        try:
            follow(pool, name)
        except Exception as error:
            print(f"cannot follow the image {name}: {error!r}", flush=True)
            os._exit(1)

    list(ThreadPoolExecutor(len(PLAN["images"])).map(follow_or_end, PLAN["images"]))


{"format": format_all, "populate": populate, "watch": watch}[sys.argv[1]]()
