"""What the README's quick start asks for: three Debian 13 hosts with libvirt, an NFS server, a VM and our packages.

Names and addresses are those of the README. The hosts are containers or emulated machines. They reach no Debian mirror, so
apt's cache is filled beforehand.
"""

import base64
import re
import shutil
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from lab import happens, run, within
from lab.commands import shared_mount
from lab.containers import Containers
from lab.counting_guest import boot_sector
from lab.debian import ceph_system, inside, install, install_holdfast, libvirt_system, machine_system, reach_mirror, remove, selinux_system
from lab.linux import kernel_folder
from lab.machines import SHELL, Bench, Machine, UserModeMachine, start_ganesha
from lab.nfs.server import ganesha

REPOSITORY = "/opt/holdfast-apt"


def make_template(system, root, packages):
    """Copies a system. The packages are then in /root and in REPOSITORY. A directory of programs is installed instead."""
    run("cp", "-a", system, root, timeout=1800)
    if (packages / "holdfastd").exists():
        install(root, "curl nftables")
        install_holdfast(packages, root)
        inside(root, "systemd-sysusers")
    else:
        shutil.copytree(packages, root / REPOSITORY[1:], ignore=shutil.ignore_patterns("*dbgsym*"))
        run("cp", "-l", *(root / REPOSITORY[1:]).glob("*.deb"), root / "root")
        reach_mirror(root)
        inside(root, "sh", "-c", "apt-get install -y --download-only /root/holdfast_*.deb")
    (root / "etc/resolv.conf").write_text("")
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n")
    (root / "etc/machine-id").write_text("")
    (root / "var/lib/dbus/machine-id").unlink(missing_ok=True)
    for timer in root.glob("etc/systemd/system/timers.target.wants/*"):
        timer.unlink()


def make_vm(host, name, disk=None, prepare=lambda: None):
    """`prepare` makes `disk` from /srv/NAME.img."""
    image = f"/srv/{name}.img"
    host.run("sh", "-c", f"echo {base64.b64encode(boot_sector(ticks=18)).decode()} | base64 -d >{image}"
                         f" && truncate -s 1M {image} && chown libvirt-qemu: {image}")
    prepare()
    host.run("virt-install", "--name", name, "--memory", 32, "--virt-type", "qemu", "--osinfo", "generic", "--import",
             "--machine", "pc", "--graphics", "none", "--network", "none", "--noautoconsole", "--autostart",
             "--disk", f"{disk or image},format=raw,bus=virtio,cache=none", timeout=1800)


class ContainerSite(Containers):
    """Watchdog and sysrq are the lab's stand-ins, /srv is a shared folder, and the NFS server is nfs-ganesha."""

    network, hostname, system = "10.0.0.", "host", staticmethod(libvirt_system)

    def start(self, packages, system=None):
        make_template((system or self.system)(), template := self.work / "template", packages)
        for name in "export", "disks":
            (self.work / name).mkdir()
        # A guest migrates only if its disk is on a file system that is known as shared.
        self.spawn(*shared_mount(self.work / "disks", self.shared))
        within(30, "bindfs is mounted", self.shared.is_mount)
        ganesha(self, self.work / "export", version=3, path="/export/holdfast", privileged=True)
        for host in self.hosts:
            host.make(template)
            host.boot()
        self.finish()
        return self

    def finish(self):
        make_vm(self.hosts[0], "web")


class CephSite(ContainerSite):
    """Debian's units run a monitor, a manager and an OSD on each host. The VM's disk is the image rbd/web."""

    system, secret = staticmethod(ceph_system), uuid.uuid4()
    SETTINGS = f"""[global]
        fsid = {uuid.uuid4()}
        mon_initial_members = host1 host2 host3
        mon_host = 10.0.0.1 10.0.0.2 10.0.0.3
        public_network = 10.0.0.0/24
        mon_data_avail_crit = 0
        bluestore_block_size = 2G
        osd_pool_default_pg_autoscale_mode = off
        osd_mclock_skip_benchmark = true
        osd_op_num_shards = 1
        mgr_module_path = /mnt
        mgr_initial_modules =
        """

    def everywhere(self, script):
        with ThreadPoolExecutor() as threads:
            list(threads.map(lambda host: host.run("bash", "-ec", script, timeout=600), self.hosts))

    def make_cluster(self):
        self.hosts[0].run("sh", "-ec", """ceph-authtool -C /srv/keyring -g -n mon. --cap mon 'allow *'
            ceph-authtool /srv/keyring -g -n client.admin --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *'""")
        self.everywhere(f"""echo '{self.SETTINGS}' >/etc/ceph/ceph.conf; cd /var/lib/ceph
            echo CEPH_USE_RANDOM_NONCE=1 >>/etc/default/ceph; cp /srv/keyring /etc/ceph/ceph.client.admin.keyring
            ceph-mon --mkfs -i $HOSTNAME --keyring /srv/keyring; chown -R ceph: . /var/log/ceph
            systemctl enable --now ceph-mon@$HOSTNAME
            ceph mon enable-msgr2; uuid=$(cat /proc/sys/kernel/random/uuid); id=$(ceph osd new $uuid)
            mkdir -p osd/ceph-$id mgr/ceph-$HOSTNAME
            ceph auth get-or-create osd.$id mon 'profile osd' mgr 'profile osd' osd 'allow *' >osd/ceph-$id/keyring
            ceph auth get-or-create mgr.$HOSTNAME mon 'profile mgr' osd 'allow *' >mgr/ceph-$HOSTNAME/keyring
            ceph-osd --mkfs -i $id --osd-uuid $uuid; chown -R ceph: . /var/log/ceph
            systemctl enable --now ceph-osd@$id ceph-mgr@$HOSTNAME""")
        self.hosts[0].run("sh", "-ec", "ceph osd pool create rbd 8; rbd pool init rbd; rbd import /srv/web.img web")
        self.everywhere(f"""
            ceph auth get-or-create client.libvirt mon 'profile rbd' osd 'profile rbd pool=rbd' mgr 'allow r' \
                >/etc/ceph/ceph.client.libvirt.keyring
            virsh secret-define <(echo '<secret><uuid>{self.secret}</uuid><usage type="ceph"><name>rbd</name></usage></secret>')
            virsh secret-set-value {self.secret} --file <(ceph auth get-key client.libvirt)""")

    def finish(self):
        monitors = "".join(f"xpath{number + 3}.set=./source/host[{number}]/@name={self.network}{number}," for number in (1, 2, 3))
        make_vm(self.hosts[0], "web", f"source.protocol=rbd,source.name=rbd/web,{monitors}xpath1.set=./auth/@username=libvirt,"
                f"xpath2.set=./auth/secret/@type=ceph,xpath3.set=./auth/secret/@uuid={self.secret}", self.make_cluster)


class DebianMachine(Machine):
    """It boots from its own disk, and has a watchdog card. A reset ends the emulator."""

    network, megabytes, boot_seconds, watchdog = "10.0.0.", 1536, 1800, "card"

    def __init__(self, site, name, number, *options):
        disk, boot = site.work / f"{name}.qcow2", machine_system() / "boot"
        run("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", site.work / "root.img", disk)
        self.hostname, self.kernel = name, next(boot.glob("vmlinuz-*"))
        self.arguments = (f"root=/dev/vda rw net.ifnames=0 mitigations=off nokaslr systemd.ssh_auto=no systemd.hostname={name} "
                          f"systemd.setenv=ADDRESS={self.network}{number} systemd.default_device_timeout_sec=900 "
                          "systemd.default_timeout_start_sec=900 systemd.journald.forward_to_console=1")
        super().__init__(site, name, number, next(boot.glob("initrd.img-*")), "-cpu", "qemu64", "-uuid", uuid.uuid4(),
                         "-drive", f"file={disk},if=virtio", "-device", "i6300esb", "-device", "virtio-rng-pci", *options)

    def make_key(self):
        self.shell("""ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key && systemctl reset-failed
            && systemctl restart ssh && sync -f /""", seconds=1200)


class MachineSite(Bench):
    """Nothing is a stand-in. A fourth machine serves the statefile and /srv with the kernel's NFS server."""

    needs = ("qemu-system-x86_64", "qemu-img", "debootstrap", "mke2fs")
    UNITS = {
        "lab-network": "Wants=network.target sys-subsystem-net-devices-eth0.device\nBefore=network.target\n"
                       "After=sys-subsystem-net-devices-eth0.device\n[Service]\nType=oneshot\nRemainAfterExit=yes\n"
                       "ExecStart=ip address replace ${ADDRESS}/24 dev eth0\nExecStart=ip link set eth0 up",
        "lab-shell": "After=multi-user.target\n[Service]\nExecStart=/bin/sh /etc/lab-shell"}
    system = staticmethod(machine_system)

    def make_image(self, packages):
        make_template(self.system(), root := self.work / "template", packages)
        (root / "etc/hostname").unlink()
        (root / "etc/lab-shell").write_text(SHELL)
        for name, text in self.UNITS.items():
            (root / f"etc/systemd/system/{name}.service").write_text(f"[Unit]\n{text}\n[Install]\nWantedBy=multi-user.target\n")
        inside(root, "systemctl", "enable", *self.UNITS)
        # Each of these would take an emulated machine a minute. libvirt's AppArmor profiles stay.
        inside(root, "sh", "-ec", """cd /var/cache/apt; ! ls archives/*.deb || dpkg -i archives/*.deb; rm -rf *.bin /var/lib/apt/lists/*
            grep -ls 'flags=(unconfined' /etc/apparmor.d/* | xargs -r rm; rm /usr/bin/qemu-system-i386
            systemctl mask getty.target ldconfig systemd-hwdb-update systemd-journal-catalog-update e2scrub_reap""")
        self.adapt(root)
        run("mke2fs", "-q", "-t", "ext4", "-d", root, self.work / "root.img", "6G", timeout=1800)
        remove(root)

    def adapt(self, root):
        inside(root, "systemctl", "disable", "nfs-server")

    def start(self, packages):
        self.make_image(packages)
        self.server = DebianMachine(self, "server", 10)
        self.hosts = [DebianMachine(self, f"host{number}", number) for number in (1, 2, 3)]
        self.server.shell("""for folder in /export/holdfast /export/disks; do mkdir -p $folder;
            echo "$folder 10.0.0.0/24(rw,sync,no_root_squash,no_subtree_check)" >>/etc/exports; done;
            systemctl start nfs-server""")
        for host in self.hosts:
            host.shell("echo 10.0.0.10:/export/disks /srv nfs defaults >>/etc/fstab; systemctl daemon-reload")
            within(300, "the disks are mounted", lambda: host.run("mount", "/srv"))
            host.make_key()
        make_vm(self.hosts[0], "web")
        return self

    def calm_down(self):
        """The first logins and checks after a join keep an emulated machine busy for minutes."""
        def is_calm(host):
            return float(re.search(r"avg10=(\S+)", host.shell("cat /proc/pressure/cpu"))[1]) < 40
        time.sleep(10)  # The average lags by so much.
        print("calm:", happens(300, lambda: all(map(is_calm, self.hosts)), every=10))


class SELinuxMachine(UserModeMachine):
    """Debian 13 with systemd on user-mode Linux, whose kernel enforces the policy. Its watchdog is softdog."""

    network, megabytes, boot_seconds, make_key = "10.0.0.", 1536, 900, DebianMachine.make_key

    def __init__(self, site, name, number):
        self.hostname = name
        self.arguments = (f"ubda={site.work}/{name}.cow,{site.work}/root.img root=/dev/ubda rw enforcing=1 audit=1 log_buf_len=4M "
                          "sysctl.kernel.printk_ratelimit=0 "
                          f"systemd.hostname={name} systemd.setenv=ADDRESS={self.network}{number} systemd.default_timeout_start_sec=900")
        super().__init__(site, name, number, site.work / "no-initrd")


class SELinuxSite(MachineSite):
    """Three hosts with Debian's reference policy. nfs-ganesha serves the statefile and /srv. No VM runs yet."""

    needs, system = (*Bench.needs, "debootstrap", "mke2fs"), staticmethod(selinux_system)

    def calm_down(self):
        """Their processors are not emulated."""

    def adapt(self, root):
        run("cp", "-a", kernel_folder("uml") / "lib/modules", root / "usr/lib")
        # The shell gets the context and the terminal of a login by root.
        (root / "etc/lab-login").write_text(SHELL)
        (root / "etc/lab-shell").write_text("chcon -t user_tty_device_t /dev/ttyS1\n"
                                            "exec runcon unconfined_u:unconfined_r:unconfined_t:s0-s0:c0.c1023 sh /etc/lab-login\n")
        (root / "etc/modules-load.d/lab.conf").write_text("softdog\n")
        (root / "etc/fstab").write_text("10.0.0.10:/disks/vms /srv nfs vers=4.1 0 0\n")
        # Otherwise each start takes 23 s on this kernel (findings/libvirt-asks-for-each-cpu-feature.sh).
        (root / "etc/libvirt/qemu.conf").write_text('capability_filters = ["cpu-unavailable-features"]\n')
        # These machines have no firmware that could give them a UUID.
        (root / "etc/libvirt/libvirtd.conf").write_text('host_uuid_source = "machine-id"\n')
        inside(root, "sh", "-ec", """depmod $(ls /usr/lib/modules)
            setfiles -F -e /proc /etc/selinux/default/contexts/files/file_contexts /; rm -f /.autorelabel""")

    def start(self, packages):
        self.make_image(packages)
        (self.work / "no-initrd").touch()
        run("ip", "-n", self.switch, "address", "add", "10.0.0.10/24", "dev", "br-mgmt")
        export = start_ganesha(self)
        for name in "holdfast", "vms":
            (export / name).mkdir()
        self.statefile = f"nfs://10.0.0.10{export}/holdfast"
        self.hosts = [SELinuxMachine(self, f"host{number}", number) for number in (1, 2, 3)]
        for host in self.hosts:
            host.make_key()
            # Only an emulated processor needs the second one.
            host.run("setsebool", "-P", "virt_use_nfs=on", "virt_use_execmem=on")
        return self
