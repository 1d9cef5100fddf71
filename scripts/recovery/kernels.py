"""What real kernels and servers do when Holdfast's code shuts a host out. These cases need no pool, and time nothing.

The hosts `old` and `new` are emulated machines. `old` is frozen, shut out by `new`, and thawed.
"""

import time

from boards import ADDRESS
from lab import Broken, expect, run, within
from machines import SERVER, TARGET, Client, Server, image_format

OLD, NEW = "write -P 0x11 0 4096", "write -P 0x22 0 4096"


def check_fencing(host, target, phrase, status=3):
    output = host.shell(f"{host.holdfast} storage check-fencing {target}", check=False)
    expect(host.status == status and phrase in output, f"check-fencing {target} says '{phrase}': {output}")
    return output


def writes(host):
    """Whether the guest's write and its flush succeed."""
    return "wrote 4096" in host.order(OLD.replace("write", "write -f"))


def shut_out(old, new, disks, cache, fence):
    """`fence` runs while `old` is frozen. Afterwards nothing of `old` may reach the disk."""
    expect(old.open(disks[0], cache) and writes(old), "the old guest writes")
    # With a host cache, this write is still in the memory of `old` when it is frozen.
    old.order(OLD)
    old.freeze()
    try:
        fence()
        expect(new.open(disks[1], "none") and "wrote" in new.order(NEW), "the new guest writes")
    finally:
        old.thaw()
    for stage in ("beside the new guest", "after the new guest has ended"):
        wrote = [writes(old) for _ in range(3)]
        old.shell("sync")
        new.close()
        seen = new.shell(f"qemu-io -U -r -f {image_format(disks[1])} -t none -c 'read -P 0x22 0 4096' {disks[1]}", check=False)
        if any(wrote) or "verification failed" in seen:
            raise Broken(f"with cache={cache}, the old guest wrote {stage}: {wrote} {seen}")
        expect("read 4096" in seen, f"the disk can be read: {seen}")
    old.close()


def start_ganesha(lab):
    """Serves NFSv3 with locks, and NFSv4. Returns the exported folder."""
    folder = lab.work / "export"
    folder.mkdir()
    (lab.work / "ganesha.conf").write_text(f"""
        NFS_CORE_PARAM {{ Protocols = 3, 4; Enable_RQUOTA = false; }}
        NFSV4 {{ Graceless = true; RecoveryRoot = {lab.work}/recovery; }}
        NFS_KRB5 {{ Active_krb5 = false; }}
        EXPORT {{ Export_Id = 1; Path = {folder}; Pseudo = /disks; Protocols = 3, 4; Access_Type = RW; Squash = None;
                  SecType = sys; FSAL {{ Name = VFS; }} }}""")
    # The PID namespace ends all three programs together. The empty folders hide this machine's own portmapper and statd.
    lab.spawn("ip", "netns", "exec", lab.switch, "unshare", "-mpf", "--kill-child", "sh", "-ec", f"""
        mount -t tmpfs none /run; mount -t tmpfs none /var/lib/nfs; mkdir /run/rpcbind /var/lib/nfs/sm /var/lib/nfs/sm.bak
        echo 'hosts: files' >/run/nsswitch.conf; mount --bind /run/nsswitch.conf /etc/nsswitch.conf
        rpcbind; rpc.statd --no-notify 2>/dev/null
        ganesha.nfsd -F -f {lab.work}/ganesha.conf -L {lab.work}/ganesha.log -p /run/ganesha.pid""")
    within(60, "ganesha listens", lambda: ":2049 " in run("ip", "netns", "exec", lab.switch, "ss", "-lnt").stdout)
    return folder


def nfs4(old, new, label, server):
    for version, cache in (("4.2", "none"), ("4.1", "writeback")):
        for host in (old, new):
            host.mount(server, "/disks", f"vers={version}")
        new.shell("qemu-img create -f qcow2 /mnt/disk 1M")
        client = old.shell(f"{old.probe} names")
        take_over = f"{new.probe} take-over {server} {version[-1]}"

        def fence():
            expect(not new.open("/mnt/disk", "none"), "the disk is locked")
            new.close()
            expect("has no client" in new.shell(f"{take_over} '{client}x'", check=False), "a wrong name is no proof")
            new.shell(f"{take_over} '{client}'")
        shut_out(old, new, ["/mnt/disk"] * 2, cache, fence)
        print(f"  {label}, NFSv{version}, cache={cache}: after the take-over of '{client}', the thawed guest cannot write")
    old.shell("qemu-img create -f qcow2 /mnt/own 1M")
    expect(old.open("/mnt/own", "none") and writes(old), "another guest starts")
    expect(f"'{client}'" in old.shell(f"{old.probe} fence /mnt/own $guest"), "its host reports how to shut it out")
    expect("holds no lock" in old.shell(f"{old.probe} fence /mnt/disk $guest", check=False), "but not for a file without a lock")
    print("  " + check_fencing(old, "/mnt/own", "whose lease is", 0).replace("\n", "\n  "))
    if not writes(old) or new.open("/mnt/own", "none"):
        raise Broken("check-fencing has taken the lock of a running guest")
    old.close()
    new.close()


def nfs_refusals(host):
    host.shell("hostname renamed")
    check_fencing(host, "/mnt", "has no client 'Linux NFSv4.1 renamed'")
    host.shell(f"hostname {host.name}; echo Y >/sys/module/nfs/parameters/recover_lost_locks")
    check_fencing(host, "/mnt", "recover_lost_locks")
    host.shell("echo N >/sys/module/nfs/parameters/recover_lost_locks; umount /mnt")
    host.shell("echo unique >/sys/fs/nfs/net/nfs_client/identifier")
    host.mount(SERVER, "/disks", "vers=4.2")
    check_fencing(host, "/mnt", f"knows this host as 'Linux NFSv4.2 unique/{host.name}'", 0)
    host.mount(SERVER, "/disks", "vers=4.0")
    check_fencing(host, "/mnt", "NFSv4.0")
    check_fencing(host, "/tmp", "not on NFS")


def nfs3(old, new, folder):
    for host in (old, new):
        host.shell("""mkdir -p /var/lib/nfs/sm /var/lib/nfs/sm.bak /run/rpcbind; echo _rpc:x:1:1::/: >/etc/passwd;
            rpcbind && rpc.statd --no-notify""")
        host.mount(ADDRESS, folder, "vers=3,proto=tcp,mountproto=tcp")
    check_fencing(old, "/mnt", "NFSv3")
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


def kernel_nfs(lab):
    """Linux's NFS client against Linux's nfsd and nfs-ganesha: client names, take-over, restart notice, check-fencing."""
    server, old, new = Server(lab), Client(lab, "old", 101), Client(lab, "new", 102)
    folder = start_ganesha(lab)
    server.serve_nfs()
    nfs4(old, new, "Linux's nfsd", SERVER)
    nfs4(old, new, "nfs-ganesha", ADDRESS)
    nfs_refusals(old)
    nfs3(old, new, folder)


def reservations(old, new, disks):
    for cache in ("none", "writeback"):
        new.shell(f"sg_persist -o -I -S 1 {disks[1]} && sg_persist -o -C -K 1 {disks[1]}")
        old.shell(f"sg_persist -k {disks[0]}", check=False)
        unit, key = old.shell(f"{old.probe} reserve {disks[0]} 0").split()
        preempt = f"{new.probe} shut-out {disks[1]}"

        def fence():
            for wrong, phrase in ((f"{unit} {int(key) + 1}", "does not hold"), (f"naa.1 {key}", "and not naa.1")):
                expect(phrase in new.shell(f"{preempt} {wrong} 60", check=False), f"no proof, because: {phrase}")
            new.shell(f"{preempt} {unit} {key} 60")
            new.shell(f"{new.probe} reserve {disks[1]} 1")
        shut_out(old, new, disks, cache, fence)
        if "cannot be taken over" not in old.shell(f"{old.probe} reserve {disks[0]} 0", check=False):
            raise Broken("the host that was shut out has taken the unit back")
        print(f"  LIO, cache={cache}: after PREEMPT AND ABORT, the thawed guest cannot write, and its host cannot reserve")


def late_answer(server, new, disk):
    """The process can end only when its command has, so its output is read from a file."""
    unit, key = new.shell(f"{new.probe} reserve {disk} 1").split()
    server.freeze()
    try:
        new.shell(f"{new.probe} shut-out {disk} {unit} {key} 2 >/tmp/late 2>&1 &")
        within(60, "the deadline ends the wait", lambda: new.shell("grep 'not answered in time' /tmp/late"))
    finally:
        server.thaw()
    new.shell("wait")


def scsi_checks(lab, old, new, disks, spare):
    expect(new.open(disks[1], "none"), "a guest runs on the reserved unit")
    print("  " + check_fencing(old, disks[0], "knows PREEMPT AND ABORT", 0).replace("\n", "\n  "))
    check_fencing(new, disks[1], "this host is registered", 0)
    url = f"iscsi://{SERVER}/{TARGET}"
    check_fencing(old, f"{url}/0 --shut-out-as {TARGET}.rival", "it is in use")
    if not writes(new) or ", 1 registered" not in new.shell(f"sg_persist -k {disks[1]}"):
        raise Broken("check-fencing has disturbed a running guest, or has left a key")
    check_fencing(old, f"{url}/1 --shut-out-as {TARGET}.rival", "could write no more", 0)
    expect("NO registered" in old.shell(f"sg_persist -k {spare}"), "the trial leaves no key")
    old.shell(f"printf 'n\\np\\n1\\n\\n\\nw\\n' | fdisk {spare}; printf HFhd | dd of={spare}1 conv=fsync")
    check_fencing(old, f"{spare}1", "it is a partition")
    check_fencing(old, spare, "holds a statefile")
    old.shell(f"mke2fs {spare}1 && mount -t ext4 {spare}1 /mnt")
    check_fencing(old, spare, "uses it for a mount")
    old.shell(f"umount /mnt; printf HFhd | dd of={spare} conv=fsync")
    check_fencing(old, f"{url}/1", "holds a statefile")

    run("truncate", "-s", "8M", lab.work / "tgt.img")
    lab.spawn("ip", "netns", "exec", lab.switch, "unshare", "-mpf", "--kill-child", "sh", "-c", f"""
        mount -t tmpfs none /run; tgtd -f 2>/dev/null & admin='tgtadm --lld iscsi --tid 1'
        until $admin -o new -m target -T {TARGET} 2>/dev/null; do sleep 0.2; done
        $admin -o new -m logicalunit --lun 1 -b {lab.work}/tgt.img; $admin -o bind -m target -I ALL; wait""")
    within(60, "tgt is refused", lambda: check_fencing(old, f"iscsi://{ADDRESS}/{TARGET}/1", "tgt serves it"))


def kernel_scsi(lab):
    """Linux's iSCSI initiator against LIO: reserving, PREEMPT AND ABORT, and check-fencing, which also meets tgt."""
    server, old, new = Server(lab), Client(lab, "old", 101), Client(lab, "new", 102)
    server.serve_iscsi()
    (disk, spare), (same, _) = old.log_in(), new.log_in()
    reservations(old, new, [disk, same])
    late_answer(server, new, same)
    scsi_checks(lab, old, new, [disk, same], spare)


CASES = [(kernel_nfs, None), (kernel_scsi, None)]
