"""Small emulated machines with Debian's kernel: NFS and iSCSI clients, and a server with nfsd and LIO."""

import itertools
import re
import shutil
import subprocess
import time

from lab import Failed, run, within
from linux import linux_kernel, make_initrd

NETWORK = "10.77.0."
SERVER = NETWORK + "200"
TARGET = "iqn.2026-01.invalid.holdfast:lio"
# The loop runs one command for each line of the second serial port, and ends its output with the exit status.
SHELL = """export PATH=/usr/sbin:/usr/bin:/sbin:/bin LD_LIBRARY_PATH=/usr/lib/x86_64-linux-gnu
    ip link set lo up; ip link set eth0 up; exec </dev/ttyS1 >/dev/ttyS1 2>&1; stty raw -echo; echo @ready
    while read -r number line; do eval "$line" </dev/null; echo "@$number=$?@"; done"""


def pack(lab, name, modules, programs, packages):
    folder = lab.work / name
    if not folder.exists():
        folder.mkdir()
        make_initrd(folder, SHELL, "virtio_net crc32c_generic " + modules, programs, packages)
        shutil.rmtree(folder / "initrd")
    return folder / "initrd.img"


def image_format(path):
    """Files are qcow2, because qemu-io lets others write to a raw image."""
    return "raw" if path.startswith("/dev/") else "qcow2"


class Machine:
    """A machine on the bridge br-mgmt of the lab's switch."""

    def __init__(self, lab, name, number, initrd):
        self.lab, self.name, self.address, self.tap = lab, name, f"{NETWORK}{number}", f"tap{number}"
        self.log, self.numbers, self.is_ready = lab.work / f"{name}.shell", itertools.count(), False
        self.log.write_text("")
        run("ip", "-n", lab.switch, "tuntap", "add", self.tap, "mode", "tap")
        run("ip", "-n", lab.switch, "link", "set", self.tap, "master", "br-mgmt", "up")
        self.process = lab.spawn(
            "ip", "netns", "exec", lab.switch, "qemu-system-x86_64", "-accel", "tcg", "-cpu", "max", "-m", "512",
            "-nodefaults", "-display", "none", "-no-reboot", "-kernel", linux_kernel(), "-initrd", initrd,
            "-append", "console=ttyS0 quiet panic=-1 cryptomgr.notests", "-serial", f"file:{lab.work}/{name}.console",
            "-chardev", f"stdio,id=line,logfile={self.log}", "-serial", "chardev:line",
            "-nic", f"tap,ifname={self.tap},script=no,downscript=no,model=virtio,mac=02:77:00:00:01:{number:02x}",
            stdin=subprocess.PIPE, bufsize=0)

    def text(self):
        return self.log.read_text(errors="replace")

    def shell(self, command, check=True, seconds=240):
        """Runs a command and returns its output; `status` is then its exit status."""
        if not self.is_ready:
            within(400, f"{self.name} boots", lambda: "@ready" in self.text())
            self.is_ready = True
            self.shell(f"hostname {self.name}; ip address add {self.address}/24 dev eth0; mkdir -p /etc /var/run /var/lock")
        number, start, deadline = next(self.numbers), len(self.text()), time.monotonic() + seconds
        self.process.stdin.write(f"{number} {' '.join(command.split())}\n".encode())
        while not (end := re.search(f"@{number}=(\\d+)@\n", self.text()[start:])):
            if time.monotonic() > deadline:
                raise Failed(f"{self.name} does not finish '{command}': {self.text()[start:]}")
            time.sleep(0.05)
        output, self.status = end.string[:end.start()].strip(), int(end[1])
        if check and self.status:
            raise Failed(f"{self.name}: '{command}' exits with {self.status}: {output}")
        return output

    def freeze(self):
        self.process.send_signal(19)

    def thaw(self):
        self.process.send_signal(18)


class Client(Machine):
    """A host with the kernel's NFS client and iSCSI initiator, qemu-io as its guest, and Holdfast's programs."""

    def __init__(self, lab, name, number):
        self.holdfast, self.probe = lab.programs / "holdfast", lab.programs / "holdfast-storage-probe"
        programs = ["/usr/bin/qemu-io", "/usr/bin/qemu-img", "/sbin/iscsistart", "/usr/bin/sg_persist", "/sbin/rpcbind", "/sbin/rpc.statd",
                    self.holdfast, self.probe]
        super().__init__(lab, name, number, pack(lab, "client", "nfsv3 nfsv4 iscsi_tcp sd_mod", programs,
                                                 "open-iscsi libopeniscsiusr libisns0 libtirpc-common netbase"))

    def mount(self, server, path, options):
        self.shell("umount /mnt", check=False)
        self.shell(f"mount -t nfs -o {options},addr={server},clientaddr={self.address} {server}:{path} /mnt")

    def log_in(self):
        """Attaches LIO's units, and returns their devices by number."""
        self.shell(f"iscsistart -i {TARGET}.{self.name} -t {TARGET} -g 1 -a {SERVER}")
        within(60, "the disks appear", lambda: self.shell("ls /dev/sda /dev/sdb"))
        return ["/dev/" + self.shell(f"ls /sys/class/scsi_disk/*:{lun}/device/block") for lun in range(2)]

    def open(self, path, cache):
        """Starts the guest, and returns whether it got its disk."""
        self.shell("rm -f /tmp/orders; mkfifo /tmp/orders; exec 7<>/tmp/orders; : >/tmp/guest")
        self.shell(f"qemu-io -f {image_format(path)} -t {cache} {path} </tmp/orders >>/tmp/guest 2>&1 & guest=$!")
        within(120, "qemu-io starts", lambda: self.shell("grep qemu-io /tmp/guest"))
        return "qemu-io>" in self.shell("cat /tmp/guest")

    def order(self, command):
        """Gives the guest a command, and returns what it prints."""
        self.shell(f": >/tmp/guest; echo '{command}' >&7")
        within(200, f"qemu-io finishes '{command}'", lambda: self.shell("grep 'qemu-io>' /tmp/guest"))
        return self.shell("cat /tmp/guest")

    def close(self):
        self.shell("kill -9 $guest; wait $guest; exec 7>&-", check=False)


class Server(Machine):
    """Linux's nfsd, which exports /disks, and LIO with two units."""

    def __init__(self, lab):
        programs = ["/usr/sbin/rpc.nfsd", "/usr/sbin/rpc.mountd", "/usr/sbin/exportfs"]
        super().__init__(lab, "server", 200, pack(lab, "server", "nfsd iscsi_target_mod target_core_file", programs,
                                                  "nfs-kernel-server libtirpc-common netbase"))

    def serve_nfs(self):
        self.shell("""mkdir -p /export /var/lib/nfs/v4recovery; touch /var/lib/nfs/etab /var/lib/nfs/rmtab;
            mount -t tmpfs none /export; mkdir /export/disks; mount -t nfsd none /proc/fs/nfsd;
            echo '/export *(rw,fsid=0,insecure,no_root_squash,no_subtree_check)' >/etc/exports;
            exportfs -a && rpc.mountd -N 3 && rpc.nfsd -N 3 -G 10 4""")
        self.shell("echo Y >/proc/fs/nfsd/v4_end_grace", check=False)

    def serve_iscsi(self):
        # LIO keeps lasting registrations below /var/target or /etc/target.
        self.shell(f"""mkdir -p /var/target/pr /etc/target/pr; mount -t configfs none /sys/kernel/config;
            lio=/sys/kernel/config/target; group=$lio/iscsi/{TARGET}/tpgt_1; mkdir -p $group""")
        for lun in range(2):
            self.shell(f"""unit=$lio/core/fileio_0/unit{lun}; mkdir -p $unit $group/lun/lun_{lun} &&
                echo fd_dev_name=/tmp/unit{lun},fd_dev_size=8388608 >$unit/control && echo 1 >$unit/enable &&
                echo {str(lun + 1) * 16} >$unit/wwn/vpd_unit_serial && ln -s $unit $group/lun/lun_{lun}/unit""")
        self.shell(f"""cd $group/attrib && echo 0 >authentication && echo 0 >demo_mode_write_protect &&
            echo 1 >generate_node_acls && echo 1 >cache_dynamic_acls && mkdir $group/np/{SERVER}:3260 &&
            echo 1 >$group/enable && cd /""")


class Bench:
    """A switch for machines without a pool."""

    def __init__(self, lab):
        self.lab = lab

    def __enter__(self):
        self.lab.work.mkdir(parents=True, mode=0o700)
        switch = self.lab.switch
        run("ip", "netns", "add", switch)
        run("ip", "-n", switch, "-batch", "-", input=f"""link set lo up
            link add br-mgmt address 02:77:00:00:00:fe up type bridge
            address add {NETWORK}254/24 dev br-mgmt\n""")
        return self.lab

    def __exit__(self, *_):
        for child in self.lab.children:
            child.kill()
            child.wait()
        run("ip", "netns", "delete", self.lab.switch)
        shutil.rmtree(self.lab.work)
