"""Small machines with Debian's kernel, under QEMU or as user-mode Linux: NFS clients, and a server with nfsd."""

import itertools
import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
from contextlib import ExitStack, contextmanager, suppress

from lab import Failed, expect, run, within
from lab.base import Lab
from lab.linux import linux_kernel, make_initrd

NETWORK = "10.77.0."
SERVER = NETWORK + "200"
# Lanes begin at different processors.
PROCESSORS = itertools.islice(itertools.cycle(os.sched_getaffinity(0)), int(os.environ.get("PYTEST_XDIST_WORKER", "gw0")[2:]), None)
# The loop runs one command for each line of the second serial port, and ends its output with the exit status.
SHELL = """export PATH=/usr/sbin:/usr/bin:/sbin:/bin LD_LIBRARY_PATH=/usr/lib/x86_64-linux-gnu
    ip link set lo up; ip link set eth0 up; exec </dev/ttyS1 >/dev/ttyS1 2>&1; stty raw -echo; echo @ready
    while read -r number line; do eval "$line" </dev/null; echo "@$number=$?@"; done"""


def pack(pool, name, modules, programs, packages, kernel="cloud"):
    folder = pool.work / name
    if not folder.exists():
        folder.mkdir()
        make_initrd(folder, SHELL, f"{'' if kernel == 'uml' else 'virtio_net'} crc32c_generic {modules}", programs, packages, kernel)
        shutil.rmtree(folder / "initrd")
    return folder / "initrd.img"


class Machine:
    """A machine on the bridge br-mgmt of the lab's switch."""

    network, megabytes, boot_seconds, kernel, arguments = NETWORK, 512, 400, None, ""

    def __init__(self, pool, name, number, initrd, *options):
        self.pool, self.name, self.address, self.tap = pool, name, f"{self.network}{number}", f"tap{number}"
        self.log, self.numbers = pool.work / f"{name}.shell", itertools.count()
        self.console_file = pool.work / f"{name}.console"
        run("ip", "-n", pool.switch, "tuntap", "add", self.tap, "mode", "tap")
        run("ip", "-n", pool.switch, "link", "set", self.tap, "master", "br-mgmt", "up")
        # The kernel holds the archive while it unpacks it, and gives its root file system half of the rest.
        megabytes = self.megabytes + 3 * os.path.getsize(initrd) // 2**20
        self.command = ["ip", "netns", "exec", pool.switch, *self.words(initrd, megabytes, f"02:77:00:00:01:{number:02x}"), *options]
        self.power_on()

    def words(self, initrd, megabytes, mac):
        return [
            "qemu-system-x86_64", "-accel", "tcg", "-cpu", "max", "-m", megabytes,
            "-nodefaults", "-display", "none", "-no-reboot", "-kernel", self.kernel or linux_kernel(), "-initrd", initrd,
            "-append", f"console=ttyS0 quiet panic=-1 cryptomgr.notests {self.arguments}",
            "-serial", f"file:{self.console_file}",
            "-chardev", f"stdio,id=line,logfile={self.log}", "-serial", "chardev:line",
            "-nic", f"tap,ifname={self.tap},script=no,downscript=no,model=virtio,mac={mac}"]

    def power_on(self):
        self.log.write_text("")
        # The kernel shares the processors among sessions. And user-mode Linux signals its whole process group when it ends.
        self.process, self.is_ready = self.pool.spawn(*self.command, stdin=subprocess.PIPE, bufsize=0, start_new_session=True), False

    def power_off(self):
        self.process.kill()
        self.process.wait()

    @contextmanager
    def preferred(self, nice=-5):
        """If this kernel has autogroups, -5 gives it three times the share of another machine meanwhile, and -10 nine times."""
        def set_nice(value):
            with suppress(FileNotFoundError), open(f"/proc/{self.process.pid}/autogroup", "w") as file:
                file.write(str(value))

        set_nice(nice)
        yield
        set_nice(0)

    def is_on(self):
        return self.process.poll() is None

    def text(self):
        return self.log.read_text(errors="replace")

    def shell(self, command, check=True, seconds=240):
        """Runs a command and returns its output; `status` is then its exit status."""
        if not self.is_ready:
            within(self.boot_seconds, f"{self.name} boots", lambda: "@ready" in self.text() or not self.is_on())
            expect(self.is_on(), f"{self.name} stays on while it boots")
            self.is_ready = True
            self.shell(f"hostname {self.name}; ip address add {self.address}/24 dev eth0; mkdir -p /etc /var/run /var/lock")
        number, start, deadline = next(self.numbers), len(self.text()), time.monotonic() + seconds
        self.process.stdin.write(f"{number} {' '.join(command.split())}\n".encode())
        while not (end := re.search(f"@{number}=(\\d+)@\n", self.text()[start:])):
            if time.monotonic() > deadline or not self.is_on():
                why = f"within {seconds} s" if self.is_on() else "because it is off"
                raise Failed(f"{self.name} does not finish '{command}' {why}: {self.text()[start:]}")
            time.sleep(0.05)
        output, self.status = end.string[:end.start()].strip(), int(end[1])
        if check and self.status:
            raise Failed(f"{self.name}: '{command}' exits with {self.status}: {output}")
        return output

    def run(self, *words, check=True, timeout=1200):
        """Like `run` of a container host."""
        script = shlex.join(["env", "LANG=C.UTF-8", "HOME=/root", "DEBIAN_FRONTEND=noninteractive", *map(str, words)])
        output = self.shell(script, check, timeout)
        return subprocess.CompletedProcess(words, self.status, output)

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)

    def thaw(self):
        self.process.send_signal(signal.SIGCONT)


class UserModeMachine(Machine):
    """Linux as a process, on a `Bench`. It cannot have the gate, because its nftables lack the family `inet`."""

    def words(self, initrd, megabytes, mac):
        # To reboot, it executes its own name. The name `true` makes a reset end it, as it ends QEMU.
        # Its consoles must be pipes, which it can poll.
        # Its processes only run in turn. On one processor they need a fifth less time, and on a busy machine half.
        return ["taskset", "-c", next(PROCESSORS), "bash", "-c", f'exec -a true "$@" 3> >(cat >{self.log}) &> >(cat >{self.console_file})', "bash",
                linux_kernel("uml"), f"mem={megabytes}M", f"initrd={initrd}", f"uml_dir={self.pool.work}", "quiet",
                "con=null", "con0=null,fd:1", "ssl=null", "ssl1=fd:0,fd:3", f"eth0=tuntap,{self.tap},{mac}",
                # Its own watchdog driver needs a helper outside, and would take /dev/watchdog from softdog.
                "initcall_blacklist=harddog_miscdev_init", *self.arguments.split()]

    def power_on(self):
        super().power_on()
        # It consists of several processes.
        self.pool.endings.callback(self.power_off)

    def power_off(self):
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


class Client(UserModeMachine):
    """A host with the kernel's NFS client, qemu-io as its guest, and Holdfast's programs."""

    def __init__(self, pool, name, number):
        self.holdfast, self.probe = pool.programs / "holdfast", pool.programs / "holdfast-storage-probe"
        programs = ["/usr/bin/qemu-io", "/usr/bin/qemu-img", "/sbin/rpcbind", "/sbin/rpc.statd", self.holdfast, self.probe]
        super().__init__(pool, name, number, pack(pool, "client", "nfsv3 nfsv4", programs, "libtirpc-common netbase", "uml"))

    def mount(self, server, path, options):
        self.shell("umount /mnt", check=False)
        self.shell(f"mount -t nfs -o {options},addr={server},clientaddr={self.address} {server}:{path} /mnt")

    def open(self, path, cache):
        """Starts the guest, and returns whether it got its disk. That is qcow2, because qemu-io shares a raw image."""
        self.shell("rm -f /tmp/orders; mkfifo /tmp/orders; exec 7<>/tmp/orders; : >/tmp/guest")
        self.shell(f"qemu-io -f qcow2 -t {cache} {path} </tmp/orders >>/tmp/guest 2>&1 & guest=$!")
        # Less than a lease, whose end would free the disk anyway.
        within(40, "qemu-io starts", lambda: self.shell("grep qemu-io /tmp/guest"))
        return "qemu-io>" in self.shell("cat /tmp/guest")

    def order(self, command):
        """Gives the guest a command, and returns what it prints."""
        self.shell(f": >/tmp/guest; echo '{command}' >&7")
        within(200, f"qemu-io finishes '{command}'", lambda: self.shell("grep 'qemu-io>' /tmp/guest"))
        return self.shell("cat /tmp/guest")

    def close(self):
        self.shell("kill -9 $guest; wait $guest; exec 7>&-", check=False)


class Server(UserModeMachine):
    """Linux's nfsd, which exports /disks."""

    def __init__(self, pool):
        programs = ["/usr/sbin/rpc.nfsd", "/usr/sbin/rpc.mountd", "/usr/sbin/exportfs"]
        super().__init__(pool, "server", 200, pack(pool, "server", "nfsd", programs,
                                                  "nfs-kernel-server libtirpc-common netbase", "uml"))

    def serve_nfs(self):
        self.shell("""mkdir -p /export /var/lib/nfs/v4recovery; touch /var/lib/nfs/etab /var/lib/nfs/rmtab;
            mount -t tmpfs none /export; mkdir /export/disks; mount -t nfsd none /proc/fs/nfsd;
            echo '/export *(rw,fsid=0,insecure,no_root_squash,no_subtree_check)' >/etc/exports;
            exportfs -a && rpc.mountd -N 3 && rpc.nfsd -N 3 -G 10 4""")
        self.shell("echo Y >/proc/fs/nfsd/v4_end_grace", check=False)


class Bench(Lab):
    """A switch for machines, without a lab or a pool."""

    needs = ("qemu-system-x86_64", "qemu-io", "ganesha.nfsd", "rpcbind", "rpc.statd")

    def __enter__(self):
        self.endings, self.logged_guests = ExitStack(), []
        self.work.mkdir(parents=True, mode=0o700)
        run("ip", "netns", "add", self.switch)
        run("ip", "-n", self.switch, "-batch", "-", input=f"""link set lo up
            link add br-mgmt address 02:77:00:00:00:fe up type bridge
            address add {NETWORK}254/24 dev br-mgmt\n""")
        return self

    def __exit__(self, kind=None, *_):
        try:
            if kind or self.has_failed:
                # The console also has the last lines of a machine that was reset.
                for console in sorted(self.work.glob("*.console")):
                    print(console.name, *console.read_text(errors="replace").splitlines()[-150:], sep="\n")
            for guest in self.logged_guests:
                guest.counters()
        finally:
            self.endings.close()
            self.take_down()
            run("ip", "netns", "delete", self.switch, check=False)


def folder_in_memory(pool, name):
    """A server's disk that does not wait for this machine's other writers. It is ext4, because nfs-ganesha 6.5 exports no tmpfs."""
    with tempfile.NamedTemporaryFile(dir="/dev/shm") as image:
        run("mke2fs", "-q", "-t", "ext4", "-b", 4096, image.name, "256M")
        run("mount", "--mkdir", "-o", "loop", image.name, folder := pool.work / name)
    (folder / "lost+found").rmdir()
    return folder


def start_ganesha(pool):
    """Serves NFSv3 with locks, and NFSv4. Returns the exported folder."""
    folder = folder_in_memory(pool, "export")
    (pool.work / "ganesha.conf").write_text(f"""
        NFS_CORE_PARAM {{ Protocols = 3, 4; Enable_RQUOTA = false; Allow_Set_Io_Flusher_Fail = true; }}
        NFSV4 {{ Graceless = true; RecoveryRoot = {pool.work}/recovery; }}
        NFS_KRB5 {{ Active_krb5 = false; }}
        EXPORT {{ Export_Id = 1; Path = {folder}; Pseudo = /disks; Protocols = 3, 4; Access_Type = RW; Squash = None;
                  SecType = sys; FSAL {{ Name = VFS; }} }}""")
    # The PID namespace ends all three programs together. The empty folders hide this machine's own portmapper and statd.
    pool.spawn("ip", "netns", "exec", pool.switch, "unshare", "-mpf", "--kill-child", "sh", "-ec", f"""
        mount -t tmpfs none /run; mount -t tmpfs none /var/lib/nfs; mkdir /run/rpcbind /var/lib/nfs/sm /var/lib/nfs/sm.bak
        echo 'hosts: files' >/run/nsswitch.conf; mount --bind /run/nsswitch.conf /etc/nsswitch.conf
        rpcbind; rpc.statd --no-notify 2>/dev/null
        ganesha.nfsd -F -f {pool.work}/ganesha.conf -L {pool.work}/ganesha.log -p /run/ganesha.pid""")
    within(60, "ganesha listens", lambda: ":2049 " in run("ip", "netns", "exec", pool.switch, "ss", "-lnt").stdout)
    return folder
