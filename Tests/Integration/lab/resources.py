"""Things that a libvirt guest takes from its hosts, each with the ways in which one host can be wrong about it.

A resource sets itself up on all hosts and adds itself to a guest's definition. It returns its flaws by name; each is a
function that takes a host.
"""

import itertools
import os
import shutil
import socket
import uuid

from lab import run, within
from lab.guest import FileGuest, disk_xml

NUMBERS = itertools.count(1)
# Sockets that must stay open, and each pool's template for linked clones.
LISTENERS, BASES = [], {}
CARD = "<model type='virtio'/><rom enabled='no'/>"


def add(guest, devices="", top=""):
    guest.xml = guest.xml.replace("</devices>", devices + "</devices>").replace("<vcpu>", top + "<vcpu>")


def ip(pool, host, *commands):
    run(*pool.on_network(host), "ip", "-batch", "-", input="\n".join(commands) + "\n")


def new_folder(pool, parent=None):
    """Returns a folder, and the flaws that a mount on it gives."""
    folder = (parent or pool.shared) / f"f{next(NUMBERS)}"
    folder.mkdir()
    return folder, {"unmounted": lambda host: pool.inside(host, "mount", "-t", "tmpfs", "none", folder),
                    "read-only": lambda host: pool.inside(host, "mount", "--bind", "-o", "ro", folder, folder)}


def new_image(pool):
    folder, flaws = new_folder(pool)
    (folder / "image").write_bytes(bytes(512 * 1024))
    return folder / "image", flaws


def target(guest):
    return "vd" + "abcdefgh"[guest.xml.count("<disk ")]


def new_port(pool):
    """Returns a port, and the flaw that another program listens on it."""
    port = 6000 + next(NUMBERS)

    def take(host):
        pool.spawn(*pool.on_network(host), "python3", "-Sc", f"import socket, time; s = socket.create_server(('', {port})); time.sleep(900)")
        within(20, "it listens", lambda: run(*pool.on_network(host), "ss", "-Hltn", f"sport = {port}").stdout, every=0.1)
    return port, {"port taken": take}


def on_switch(pool, *commands):
    run(*pool.on_array, "ip", "-batch", "-", input="\n".join(commands) + "\n")


def make_lan(pool, bridge, uplink=None, mtu=1500):
    """Gives each host the bridge, with a cable to a switch for the guests. There, the cable's port is BRIDGE-HOST."""
    uplink = uplink or f"{bridge}u"
    on_switch(pool, f"link add {bridge} up mtu {mtu} type bridge")
    pool.undoings.append(lambda: on_switch(pool, f"link del {bridge}"))
    for host in pool.hosts:
        on_switch(pool, f"link add {bridge}-{host} up mtu {mtu} master {bridge} type veth peer name {uplink} netns hfl-{pool.name}-{host}")
        ip(pool, host, f"link add {bridge} up type bridge", f"link set {uplink} mtu {mtu} master {bridge} up")


def new_bridge(pool):
    make_lan(pool, name := f"br{next(NUMBERS)}")
    return name, {"no bridge": lambda host: ip(pool, host, f"link del {name}"),
                  "bridge down": lambda host: ip(pool, host, f"link set {name} down"),
                  "not a bridge": lambda host: ip(pool, host, f"link del {name}", f"link add {name} type veth peer name {name}p")}


def disk(guest):
    image, flaws = new_image(guest.pool)
    add(guest, disk_xml(image, target(guest)))
    return flaws


def overlay(guest):
    (base, flaws), top = new_image(guest.pool), guest.new_path()
    run("qemu-img", "create", "-f", "qcow2", "-b", base, "-F", "raw", top)
    add(guest, disk_xml(top, target(guest), "qcow2"))
    return flaws


def volume(guest):
    pool, (image, flaws) = guest.pool, new_image(guest.pool)
    name = image.parent.name
    for host in pool.hosts:
        pool.virsh(host, f"pool-define-as {name} dir --target {image.parent}; pool-start {name}")
    add(guest, f"<disk type='volume'><driver name='qemu' type='raw'/><source pool='{name}' volume='image'/><target dev='{target(guest)}'/></disk>")
    return {**flaws, "pool inactive": lambda host: pool.virsh(host, "pool-destroy", name),
            "no pool": lambda host: pool.virsh(host, f"pool-destroy {name}; pool-undefine {name}")}


def encrypted_disk(guest, private="no"):
    pool, key, image = guest.pool, uuid.uuid4(), guest.new_path()
    if not (sample := pool.work / "sample.luks").exists():
        # qemu-img times its hash, and gives up if that takes less than a tick of the processor's clock.
        within(60, "qemu-img encrypts a disk", lambda: run(
            "qemu-img", "create", "-f", "luks", "--object", "secret,id=k,data=present",
            "-o", "key-secret=k,iter-time=10,hash-alg=sha512", sample, "512k"))
    shutil.copy(sample, image)

    def define(host, value):
        pool.virsh(host, "secret-undefine", key, check=False)
        pool.virsh(host, "secret-define", "/dev/stdin", input=f"<secret private='{private}'><uuid>{key}</uuid></secret>")
        if value:
            pool.virsh(host, "secret-set-value", key, "--plain", "--file", "/dev/stdin", input=value)
    for host in pool.hosts:
        define(host, "present")
    add(guest, disk_xml(image, target(guest), extra=f"<encryption format='luks'><secret type='passphrase' uuid='{key}'/></encryption>"))
    return {"no secret": lambda host: pool.virsh(host, "secret-undefine", key),
            "empty secret": lambda host: define(host, None), "old secret": lambda host: define(host, "former")}


def bridge(guest):
    pool, (name, flaws) = guest.pool, new_bridge(guest.pool)
    add(guest, f"<interface type='bridge'><source bridge='{name}'/><target dev='t{name}'/>{CARD}</interface>")
    return {**flaws, "tap name taken": lambda host: ip(pool, host, f"link add t{name} type veth peer name t{name}p")}


def network(guest):
    pool, (name, flaws) = guest.pool, new_bridge(guest.pool)
    for host in pool.hosts:
        pool.virsh(host, f"net-define /dev/stdin; net-start n{name}", input=f"<network><name>n{name}</name>"
                   f"<forward mode='bridge'/><bridge name='{name}'/><portgroup name='office'/></network>")
    add(guest, f"<interface type='network'><source network='n{name}' portgroup='office'/>{CARD}</interface>")
    return {**flaws, "network inactive": lambda host: pool.virsh(host, "net-destroy", f"n{name}"),
            "no port group": lambda host: pool.virsh(host, "net-update", f"n{name}", "delete", "portgroup", "<portgroup name='office'/>")}


def console(guest):
    pool, (port, flaws) = guest.pool, new_port(guest.pool)
    address = f"10.99.{port // 250}.{port % 250 + 1}"
    for host in pool.hosts:
        ip(pool, host, f"address add {address}/32 dev lo")
    add(guest, f"<graphics type='vnc' port='{port}' autoport='no' listen='{address}'/>")
    return {**flaws, "no address": lambda host: ip(pool, host, f"address del {address}/32 dev lo")}


def serial_server(guest):
    port, flaws = new_port(guest.pool)
    add(guest, f"<serial type='tcp'><source mode='bind' host='127.0.0.1' service='{port}'/></serial>")
    return flaws


def file_user(devices="", top="", make=lambda path: path.write_bytes(b"x" * 512), is_shared=False):
    """A resource that is one file in a folder of the host; `{}` stands for its path."""
    def resource(guest):
        folder, flaws = new_folder(guest.pool, None if is_shared else guest.pool.work)
        make(folder / "file")
        add(guest, devices.format(folder / "file"), top.format(folder / "file"))
        return flaws
    return resource


def listen(path):
    LISTENERS.append(socket.create_server(str(path), family=socket.AF_UNIX))


def argument(guest):
    folder, flaws = new_folder(guest.pool, guest.pool.work)
    (folder / "file").write_text("{}")
    with_arguments(guest, "-fw_cfg", f"name=opt/b,file={folder}/file")
    return flaws


def with_arguments(guest, *arguments):
    items = "".join(f"<qemu:arg value='{argument}'/>" for argument in arguments)
    guest.xml = guest.xml.replace("<domain ", "<domain xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0' ").replace(
        "</domain>", f"<qemu:commandline>{items}</qemu:commandline></domain>")
    return guest


def transient_disk(guest):
    image, flaws = new_image(guest.pool)
    add(guest, disk_xml(image, target(guest), extra="<transient/>"))
    return flaws


def folder_on_shared_storage(guest):
    folder, flaws = new_folder(guest.pool)
    add(guest, f"<filesystem><source dir='{folder}'/><target dir='y'/></filesystem>")
    return flaws


def linked_clone(guest):
    """All guests that draw it build on one template, and share its flaws."""
    (base, flaws), top = BASES.setdefault(guest.pool, new_image(guest.pool)), guest.new_path()
    run("qemu-img", "create", "-f", "qcow2", "-b", base, "-F", "raw", top)
    add(guest, disk_xml(top, target(guest), "qcow2"))
    return flaws


RESOURCES = {
    **{one.__name__: one for one in (argument, transient_disk, folder_on_shared_storage, linked_clone)},
    **{one.__name__: one for one in (disk, overlay, volume, encrypted_disk, bridge, network, console, serial_server)},
    # Lab hosts would all see one local log, with the labels that a dead host's libvirt has left on it.
    "serial log": file_user("<serial type='file'><source path='{}'/></serial>", is_shared=True),
    "serial pipe": file_user("<serial type='pipe'><source path='{}'/></serial>", make=os.mkfifo),
    "serial client": file_user("<serial type='unix'><source mode='connect' path='{}'/></serial>", make=listen),
    "channel": file_user("<channel type='unix'><source mode='bind' path='{}'/><target type='virtio' name='a'/></channel>", make=str),
    "entropy": file_user("<rng model='virtio'><backend model='random'>{}</backend></rng>"),
    "shared directory": file_user("<filesystem><source dir='{}'/><target dir='x'/></filesystem>", make=os.mkdir),
    "firmware file": file_user(top="<sysinfo type='fwcfg'><entry name='opt/a' file='{}'/></sysinfo>"),
    "medium": file_user("<disk type='file' device='cdrom'><source file='{}'/><target dev='hdc'/></disk>"),
}


def guest_with(pool, name, *resources):
    """Returns a guest, and the flaws of its resources."""
    guest = FileGuest(pool, name)
    return guest, {key: flaw for resource in resources for key, flaw in resource(guest).items()}


def run_all(pool, host, guests):
    pool.protect(*(guest.define(host) for guest in guests))
    for guest in guests:
        pool.holdfast("vm", "start", guest.name, "--host", host, "--wait", "0")
    names = {guest.name for guest in guests}
    within(60 + 4 * len(guests), f"all run on {host}", every=2, condition=lambda: names <= {
        vm["name"] for vm in pool.vms() if vm["state"] == "running" and vm.get("home") == vm["host"] == host})


def lost_with(pool, host):
    """The VMs that `host what-if` does not promise."""
    return {loss["vm"] for loss in pool.ask("host", "what-if", host, check=False)["losses"]}
