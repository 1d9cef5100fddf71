package import LabPlatform

/// One host's libvirtd: its directories, configuration and start command.
///
/// This libvirtd runs in its own mount namespace, where the host's directories replace the machine's libvirt
/// directories. A libvirtd of the machine itself is not affected.
package struct LibvirtHome: Sendable {
    /// The host's name, by which two libvirtds tell each other apart.
    package let host: String
    /// Emptied by each boot of the host; holds sockets and runtime state.
    package let run: String
    /// Kept across boots.
    package let state: String
    /// The host's address for other hosts.
    package let address: String
    /// The control port.
    ///
    /// Migrations use libvirt's usual ports, or with `neighbours` the next fifty.
    package let port: Int
    /// The names of all hosts that share the address, for tests on the loopback device.
    ///
    /// libvirt refuses to migrate to a loopback address, but accepts a name that resolves to one.
    package var neighbours: [String] = []

    package init(host: String, run: String, state: String, address: String, port: Int = 16_509) {
        self.host = host
        self.run = run
        self.state = state
        self.address = address
        self.port = port
    }

    /// Where this host's manager reaches this libvirtd.
    package var uri: String { "qemu+unix:///system?socket=\(run)/libvirt-sock" }
    /// Where other hosts' libvirtd reach this libvirtd.
    package var migrationURI: String { "qemu+tcp://\(address):\(port)/system" }
    /// The directory with the pid files of this libvirtd's emulators.
    package var pidFiles: String { run + "/qemu" }
    /// The host's path to the shared disks, in the VMs' definitions.
    package static let images = "/var/lib/libvirt/images"
    /// The host's own boot images, in the VMs' definitions.
    package static let bootImages = "/var/lib/libvirt/boot"

    /// The program and arguments that start libvirtd in the foreground.
    package var command: (path: String, arguments: [String]) {
        ("/usr/bin/unshare", ["--mount", "--uts", "/bin/sh", run + "/start.sh"])
    }

    /// A command that runs `program` with the same view of /var/lib/libvirt as libvirtd, as on a real host.
    package func beside(_ program: [String]) -> (path: String, arguments: [String]) {
        (command.path, command.arguments + program)
    }

    /// What is missing on this machine, in words; nil when libvirt guests can run.
    package static var obstacle: String? {
        guard Processes.isRoot else { return "libvirtd in namespaces of its own needs root" }
        guard BootGuest.code.contains(where: { $0 != 0 }) else {
            return "the guest's boot sector needs an x86-64 machine"
        }
        let programs = ["/usr/sbin/libvirtd", "/usr/bin/qemu-system-x86_64", "/usr/bin/unshare"]
        guard let missing = programs.first(where: { !FileTree.isExecutable($0) }) else { return nil }
        return "\(missing) is missing: run scripts/install-deps.sh"
    }

    /// Writes directories and files.
    ///
    /// `shared` is mounted at `images`, and `boot` at `bootImages`.
    package func prepare(shared: String, boot: String) throws(LabError) {
        for name in ["etc", "lib", "log"] { try FileTree.makeDirectory("\(state)/\(name)") }
        for name in ["images", "boot"] { try FileTree.makeDirectory("\(state)/lib/\(name)") }
        try FileTree.makeDirectory(run)
        // libvirt needs half a minute to probe an emulator, so all hosts share the result.
        try FileTree.makeDirectory(LibvirtHome.cache)
        try FileTree.write(daemonConfiguration, to: state + "/etc/libvirtd.conf")
        try FileTree.write(emulatorConfiguration, to: state + "/etc/qemu.conf")
        try FileTree.write(script(shared: shared, boot: boot), to: run + "/start.sh")
    }

    private static let cache = "/var/cache/holdfast-lab/libvirt"

    private var daemonConfiguration: String {
        let digits = (0..<32).map { _ in String(Int.random(in: 0..<16), radix: 16) }.joined()
        return """
            unix_sock_dir = "/run/libvirt"
            auth_unix_rw = "none"
            listen_tls = 0
            listen_tcp = 1
            listen_addr = "\(address)"
            tcp_port = "\(port)"
            auth_tcp = "none"
            host_uuid = "\(digits)"
            log_level = 3
            log_outputs = "3:file:/var/log/libvirt/libvirtd.log"

            """
    }

    /// Debian's file sets nothing, so emulators run as `libvirt-qemu`, and libvirt changes the disks' owners.
    ///
    /// A lab host lacks virtlogd, systemd's cgroups and AppArmor's profiles. Below sudo in a container,
    /// libvirt 11.3 may not raise the limit on core files, and would start no guest. The filter saves half a
    /// second in each start (findings/libvirt-asks-for-each-cpu-feature.sh).
    private var emulatorConfiguration: String {
        """
        stdio_handler = "file"
        capability_filters = ["cpu-unavailable-features"]
        cgroup_controllers = []
        cgroup_device_acl = ["/dev/null", "/dev/full", "/dev/zero", "/dev/random", "/dev/urandom", "/dev/ptmx"]
        max_core = 0
        security_driver = "none"
        \(neighbours.isEmpty ? "migration_address = \"\(address)\"\nmigration_host = \"\(address)\"" : "")
        migration_port_min = \(neighbours.isEmpty ? 49152 : port + 1)
        migration_port_max = \(neighbours.isEmpty ? 49215 : port + 50)

        """
    }

    private func script(shared: String, boot: String) -> String {
        """
        # Written by the lab: libvirtd of \(host) in its own directories.
        set -e
        lay() { mount --mkdir --bind "$1" "$2"; }
        lay '\(run)' /run/libvirt
        lay '\(state)/lib' /var/lib/libvirt
        lay '\(state)/etc' /etc/libvirt
        lay '\(state)/log' /var/log/libvirt
        lay '\(LibvirtHome.cache)' /var/cache/libvirt
        lay '\(shared)' \(LibvirtHome.images)
        lay '\(boot)' \(LibvirtHome.bootImages)
        [ $# -eq 0 ] || exec "$@"
        unset LD_PRELOAD HOLDFAST_LAB_CLOCK
        # libvirtd needs a user that only its service package creates.
        for file in passwd group; do
            cp "/etc/$file" "/run/libvirt/$file"
            mount --bind "/run/libvirt/$file" "/etc/$file"
        done
        grep -q '^libvirt-qemu:' /etc/passwd ||
            echo 'libvirt-qemu:x:64055:64055::/var/lib/libvirt:/usr/sbin/nologin' >>/etc/passwd
        grep -q '^libvirt-qemu:' /etc/group || echo 'libvirt-qemu:x:64055:' >>/etc/group
        grep -q '^kvm:' /etc/group || echo 'kvm:x:64056:' >>/etc/group
        cp /etc/hosts /run/libvirt/hosts
        echo '\(address) \(neighbours.joined(separator: " "))' >>/run/libvirt/hosts
        mount --bind /run/libvirt/hosts /etc/hosts
        # The guests are emulated. With a /dev/kvm that only root may open, libvirt would probe QEMU again
        # at each call, and a start would take 20 s. cgroup_device_acl leaves the hidden device out.
        if [ -e /dev/kvm ]; then
            touch /run/libvirt/no-kvm
            mount --bind -o ro /run/libvirt/no-kvm /dev/kvm
        fi
        # The driver for node devices reads all of /sys at each boot. Debian 13 has it in another package.
        export LIBVIRT_DRIVER_DIR=/run/libvirt/drivers
        mkdir -p $LIBVIRT_DRIVER_DIR
        ln -sf /usr/lib/*/libvirt/connection-driver/*.so $LIBVIRT_DRIVER_DIR
        rm -f $LIBVIRT_DRIVER_DIR/*_nodedev.so
        hostname \(host)
        exec /usr/sbin/libvirtd --listen --config /etc/libvirt/libvirtd.conf --pid-file /run/libvirt/libvirtd.pid

        """
    }
}
