"""What real kernels and servers do when Holdfast's code shuts a host out. These cases need no pool, and time nothing.

The hosts `old` and `new` run user-mode Linux. `old` is frozen, shut out by `new`, and thawed.
"""

import time

import pytest

from lab import Broken, expect, run, within
from lab.boards import ADDRESS
from lab.machines import SERVER, Bench, Client, Server, start_ganesha

pytestmark = [pytest.mark.kernel, pytest.mark.pool(kind=Bench)]

OLD, NEW = "write -P 0x11 0 4096", "write -P 0x22 0 4096"


def writes(host):
    """Whether the guest's write and its flush succeed."""
    return "wrote 4096" in host.order(OLD.replace("write", "write -f"))


def shut_out(old, new, disk, cache, fence):
    """`fence` runs while `old` is frozen. Afterwards nothing of `old` may reach the disk."""
    expect(old.open(disk, cache) and writes(old), "the old guest writes")
    # With a host cache, this write is still in the memory of `old` when it is frozen.
    old.order(OLD)
    old.freeze()
    try:
        fence()
        expect(new.open(disk, "none") and "wrote" in new.order(NEW), "the new guest writes")
    finally:
        old.thaw()
    for stage in ("beside the new guest", "after the new guest has ended"):
        wrote = [writes(old) for _ in range(3)]
        old.shell("sync")
        new.close()
        seen = new.shell(f"qemu-io -U -r -f qcow2 -t none -c 'read -P 0x22 0 4096' {disk}", check=False)
        if any(wrote) or "verification failed" in seen:
            raise Broken(f"with cache={cache}, the old guest wrote {stage}: {wrote} {seen}")
        expect("read 4096" in seen, f"the disk can be read: {seen}")
    old.close()


def nfs4(old, new, label, server):
    for version, cache in (("4.2", "none"), ("4.1", "writeback")):
        for host in (old, new):
            host.mount(server, "/disks", f"vers={version}")
        new.shell("qemu-img create -f qcow2 /mnt/disk 1M")
        new.shell(f"{new.probe} contract /mnt/disk FileBackend /mnt/none")
        client = old.shell(f"{old.probe} names")
        take_over = f"{new.probe} take-over {server} {version[-1]}"

        def fence():
            # If Linux's nfsd has given `old` a delegation, an open waits for the lease's end. The take-over must end that too.
            said = new.shell("timeout -s KILL 8 qemu-io -f qcow2 -t none -c quit /mnt/disk", check=False)
            expect('"write" lock' in said or new.status == 137, f"the disk is locked: {said}")
            new.shell(f"{take_over} '{client}'")
        shut_out(old, new, "/mnt/disk", cache, fence)
        print(f"  {label}, NFSv{version}, cache={cache}: after the take-over of '{client}', the thawed guest cannot write")
    old.shell("qemu-img create -f qcow2 /mnt/own 1M")


def nfs3(old, new, folder):
    for host in (old, new):
        host.shell("""mkdir -p /var/lib/nfs/sm /var/lib/nfs/sm.bak /run/rpcbind; echo _rpc:x:1:1::/: >/etc/passwd;
            rpcbind && rpc.statd --no-notify""")
        host.mount(ADDRESS, folder, "vers=3,proto=tcp,mountproto=tcp")
    name, address = old.shell(f"{old.probe} names").split()
    expect(old.open("/mnt/disk", "none") and new.open("/mnt/own", "none"), "both guests start")

    def is_locked(file):
        return f":{(folder / file).stat().st_ino} " in run("sh", "-c", "cat /proc/locks").stdout
    expect(is_locked("disk") and is_locked("own"), "the server holds the locks of both hosts")
    old.freeze()
    new.shell(f"{new.probe} notify {ADDRESS} {name} {address}")
    within(30, "the lock of the dead host is gone", lambda: not is_locked("disk"))
    time.sleep(2)
    if not is_locked("own"):
        raise Broken("the notice has freed the locks of the host that sent it")
    new.close()
    expect(new.open("/mnt/disk", "none") and writes(new), "the new guest writes")
    print("  nfs-ganesha, NFSv3: the notice frees the lock of the dead host, and not that of its sender")
    # The reason for the borrowed address.
    new.shell(f"{new.probe} notify {ADDRESS} {name} {new.address}")
    within(30, "a notice from a host's own address frees that host's locks", lambda: not is_locked("disk"))


def test_kernel_nfs(pool):
    """Linux's NFS client against Linux's nfsd and nfs-ganesha: client names, take-over, restart notice."""
    server, old, new = Server(pool), Client(pool, "old", 101), Client(pool, "new", 102)
    folder = start_ganesha(pool)
    server.serve_nfs()
    nfs4(old, new, "Linux's nfsd", SERVER)
    nfs4(old, new, "nfs-ganesha", ADDRESS)
    nfs3(old, new, folder)
