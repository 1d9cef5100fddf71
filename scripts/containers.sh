# Hosts with a booted systemd, in containers (systemd-nspawn). The lab emulates watchdog and sysrq, so nothing can
# reset this machine. scripts/systemd-test.sh and scripts/package-test.sh source this file.
#
# The caller sets `id`, `netns` (the prefix of the network namespaces), `host_count` and `binaries` (the folder with
# holdfast-lab-host). The hosts are lab1, lab2 and so on, and /srv is shared between them.

cache=${HOLDFAST_LAB_CACHE:-/var/cache/holdfast-lab}
base=$cache/systemd-root
work=/run/holdfast-lab/$id
pids=()
failed=0

fail() { printf '%s-test: %s\n' "$id" "$1" >&2; exit 2; }
[ "$(id -u)" -eq 0 ] || fail "needs root, for containers and network namespaces"
for program in debootstrap systemd-nspawn; do
    command -v "$program" >/dev/null || fail "no '$program': apt-get install debootstrap systemd-container"
done
groups=$(awk '$3 == "cgroup2" {print $2; exit}' /proc/self/mounts)
[ -n "$groups" ] || fail "no cgroup v2 is mounted"
group=$groups/holdfast-lab-$id
named=$(awk '$3 == "cgroup" && $4 ~ /name=systemd/ {print $2; exit}' /proc/self/mounts)

# --- setup and cleanup

# clean_up [KEEP]: ends everything; with an argument the folder stays, for looking at its logs.
clean_up() {
    [ ! -d "$group" ] || echo 1 >"$group/cgroup.kill" 2>/dev/null || true
    for pid in "${pids[@]}"; do kill -9 "$pid" 2>/dev/null || true; done
    sleep 0.5
    for number in $(seq 0 "$host_count"); do
        umount -l "$work/lab$number/dev" 2>/dev/null || true
        ip netns delete "$netns$number" 2>/dev/null || true
    done
    find "$group" -depth -type d -exec rmdir {} \; 2>/dev/null || true
    [ -z "$named" ] || find "$named/holdfast-$id-lab"? -depth -type d -exec rmdir {} \; 2>/dev/null || true
    [ -n "${1:-}" ] || rm -rf --one-file-system "$work"
}

# Hides the shell's messages about killed jobs.
at_exit() {
    exec 2>/dev/null
    clean_up "${KEEP:-}"
}

make_base() {
    [ -x "$base/lib/systemd/systemd" ] && return 0
    echo "$id-test: making the base system in $base (once, about two minutes)"
    rm -rf --one-file-system "$base.new"
    debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,iproute2,procps bookworm "$base.new" \
        >/dev/null || finish_base "$base.new" || fail "debootstrap failed: $base.new/debootstrap/debootstrap.log"
    rm -rf "$base.new/debootstrap" "$base.new"/var/cache/apt/archives/*.deb
    mv "$base.new" "$base"
}

# finish_base ROOT: installs the remaining packages if debootstrap fetched them and then failed. It calls dpkg
# with no packages when the pre-dependencies are already installed (seen with systemd 252.39).
finish_base() {
    local root=$1 packages status=0 real
    [ -f "$root/debootstrap/base" ] && [ -f "$root/debootstrap/debpaths" ] || return 1
    echo "$id-test: debootstrap gave up; installing what it fetched"
    packages=$(awk 'NR == FNR { for (i = 1; i <= NF; i++) wanted[$i]; next } $1 in wanted { print $2 }' \
        "$root/debootstrap/base" "$root/debootstrap/debpaths")
    mountpoint -q "$root/proc" || mount -t proc proc "$root/proc"
    # shellcheck disable=SC2086
    chroot "$root" env DEBIAN_FRONTEND=noninteractive dpkg --force-depends --force-confold --force-overwrite \
        --install $packages >/dev/null || status=$?
    umount "$root/proc"
    real=$root/sbin/start-stop-daemon.REAL
    [ ! -e "$real" ] || mv "$real" "$root/sbin/start-stop-daemon"
    rm -f "$root/usr/sbin/policy-rc.d"
    return "$status"
}

# write_plan: describes the hosts to their emulated hardware.
write_plan() {
    cat >"$work/lab.json" <<JSON
{"id": "$id", "mode": "netns", "driver": "process", "statefile": "file", "hostCount": $host_count,
 "profile": "default", "heartbeatNetworkCount": 1, "usesIPv6": false, "hasPingTarget": false,
 "bootDelayMilliseconds": 1000, "onStorageLoss": "stay", "onEvenPartition": "hold",
 "keepsLimits": true, "weights": [], "lateWriteMilliseconds": 0, "hostsHaveOwnClocks": false,
 "binaries": "$binaries", "directory": "$work", "cgroup": "$group", "isBare": false, "guests": []}
JSON
}

# start_hardware HOST [nowayout]: starts its watchdog and sysrq, which kill only the host's cgroup. With `nowayout`
# the watchdog cannot be stopped once it is armed.
start_hardware() {
    mkdir -p "$group/$1" "$work/$1/dev" "$work/$1/log"
    ([ -z "${2:-}" ] || echo "$2"; exec tail -f /dev/null --pid=$$) |
        "$binaries/holdfast-lab-host" hardware "$work" "$1" >"$work/$1/log/hardware.log" 2>&1 &
    pids+=($!)
    for _ in $(seq 100); do [ -e "$work/$1/dev/watchdog" ] && return 0; sleep 0.1; done
    fail "the hardware of $1 did not come up: $(cat "$work/$1/log/hardware.log")"
}

# guard_sysrq ROOT: containers share this machine's kernel. The stand-in is mounted over /proc/sysrq-trigger at boot,
# and the daemon does not start if it can see the real one.
guard_sysrq() {
    local units=$1/etc/systemd/system
    mkdir -p "$units/holdfastd.service.d"
    cat >"$units/lab-sysrq.service" <<'UNIT'
[Unit]
ConditionPathExists=/proc/sysrq-trigger
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/mount --bind /dev/holdfast-sysrq /proc/sysrq-trigger
UNIT
    cat >"$units/holdfastd.service.d/lab.conf" <<'UNIT'
[Unit]
Requires=lab-sysrq.service
After=lab-sysrq.service
[Service]
ExecStartPre=/usr/bin/test ! -e /proc/sysrq-trigger -o /proc/sysrq-trigger -ef /dev/holdfast-sysrq
UNIT
}

# boot HOST: boots its systemd and waits until it runs.
boot() {
    local host=$1 number=${1#lab}
    mkdir -p "$group/$host"
    guard_sysrq "$work/$host/root"
    [ -z "$named" ] || mkdir -p "$named/holdfast-$id-$host"
    cat /proc/sys/kernel/random/uuid >"$work/$host/boot_id"
    rm -f "$work/$host/end"
    (
        echo $BASHPID >"$group/$host/cgroup.procs"
        [ -z "$named" ] || echo $BASHPID >"$named/holdfast-$id-$host/cgroup.procs"
        status=0
        systemd-nspawn -q -D "$work/$host/root" --boot --register=no --keep-unit --machine="$host" \
            --network-namespace-path="/run/netns/$netns$number" --console=pipe \
            --capability=CAP_IPC_LOCK,CAP_SYS_NICE --bind="$work/shared:/srv" \
            --bind="$work/$host/dev/watchdog:/dev/watchdog" --bind="$work/$host/dev/sysrq:/dev/holdfast-sysrq" \
            --bind="$work/$host/boot_id:/run/boot_id" \
            </dev/null >>"$work/$host/log/console.log" 2>&1 || status=$?
        echo "$status" >"$work/$host/end"
    ) >/dev/null 2>&1 &
    disown
    for _ in $(seq 600); do
        # It exits with 1 if any unit failed. Those units are not Holdfast's.
        case $(inside "$host" systemctl is-system-running 2>/dev/null || true) in running | degraded) return 0 ;; esac
        sleep 0.1
    done
    fail "$host did not boot: $(tail -n 5 "$work/$host/log/console.log")"
}

# The first process of the container.
leader() { pgrep -f -- "-D $work/$1/root --boot " | head -n 1 | xargs -r -I{} pgrep -P {} -x systemd; }
inside() {
    local pid
    pid=$(leader "$1")
    [ -n "$pid" ] || return 1
    shift
    nsenter -t "$pid" -a -- env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 "$@"
}
status_of() { inside "$1" holdfast status --json 2>/dev/null || true; }
field() { status_of "$1" | sed -n "s/^  \"$2\" : \"\\{0,1\\}\\([^\",]*\\)\"\\{0,1\\},\\{0,1\\}\$/\\1/p"; }
is_member() { [ "$(field "$1" phase)" = member ]; }

# within SECONDS CONDITION...: waits until it holds.
within() {
    local deadline=$((SECONDS + $1))
    shift
    until "$@"; do
        [ "$SECONDS" -lt "$deadline" ] || return 1
        sleep 0.2
    done
}

# check NAME COMMAND...: one row of the table.
check() {
    local name=$1 start
    start=$(date +%s.%N)
    shift
    if "$@"; then mark="✓"; else mark="✗"; failed=1; fi
    printf '%s %-42s %5.1f s\n' "$mark" "$name" "$(echo "$(date +%s.%N) - $start" | bc -l 2>/dev/null || echo 0)"
}
