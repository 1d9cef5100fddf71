#!/usr/bin/env bash
# Tests the units under a booted systemd on two container hosts (systemd-nspawn): start, crash, upgrades, a
# stalled journal and a reboot. The lab emulates watchdog and sysrq, so nothing can reset this machine.
#
# usage: scripts/systemd-test.sh BINARIES      (root)
#   BINARIES   the folder with the release build
#
# The base system is made once with debootstrap and kept in the cache ($HOLDFAST_LAB_CACHE or /var/cache/holdfast-lab).
# Exit status: 0 every step passed; 1 one did not; 2 the test could not be set up.
set -euo pipefail
cd "$(dirname "$0")/.."

binaries=$(realpath "${1:?usage: scripts/systemd-test.sh BINARIES}")
cache=${HOLDFAST_LAB_CACHE:-/var/cache/holdfast-lab}
base=$cache/systemd-root
id=systemd
work=/run/holdfast-lab/$id
netns=hfsd
pids=()
failed=0

fail() { printf 'systemd-test: %s\n' "$1" >&2; exit 2; }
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
    for host in lab1 lab2; do umount -l "$work/$host/dev" 2>/dev/null || true; done
    for number in 1 2; do ip netns delete "$netns$number" 2>/dev/null || true; done
    find "$group" -depth -type d -exec rmdir {} \; 2>/dev/null || true
    [ -z "$named" ] || rmdir "$named/holdfast-$id-lab"? 2>/dev/null || true
    [ -n "${1:-}" ] || rm -rf --one-file-system "$work"
}

# Hides the shell's messages about killed jobs.
at_exit() {
    exec 2>/dev/null
    clean_up "${KEEP:-}"
}

make_base() {
    [ -x "$base/lib/systemd/systemd" ] && return 0
    echo "systemd-test: making the base system in $base (once, about two minutes)"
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
    echo "systemd-test: debootstrap gave up; installing what it fetched"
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

# make_host NUMBER: creates a root file system with Holdfast, its libraries and its configuration.
make_host() {
    local host=lab$1 peer=lab$((3 - $1)) root=$work/lab$1/root
    mkdir -p "$work/$host/dev" "$work/$host/log"
    cp -a "$base" "$root"
    scripts/install.sh install "$binaries" "$root" /usr /etc >/dev/null
    local program library
    for program in holdfastd holdfast-manager holdfast; do
        for library in $(ldd "$binaries/$program" | grep -oE '/[^ ]+'); do
            [ -e "$root$library" ] || install -D "$library" "$root$library"
        done
    done
    install -m 600 "$work/pool.key" "$root/etc/holdfast/pool.key"
    printf '%s\n' "$host" >"$root/etc/hostname"
    rm -f "$root/etc/machine-id"
    ln -sf /dev/null "$root/etc/systemd/system/systemd-firstboot.service"
    cat >"$root/etc/holdfast/holdfast.toml" <<TOML
[host]
name = "$host"
# A container shows the boot id of its machine. This file changes with each boot of the container.
boot-id-file = "/run/boot_id"
[pool]
key-file = "/etc/holdfast/pool.key"
[timing]
profile = "default"
[[heartbeat.network]]
name = "mgmt"
bind = "10.89.0.$1"
interfaces = ["eth0"]
[heartbeat.network.peers]
$peer = "10.89.0.$((3 - $1))"
[statefile]
path = "/srv/statefile"
[fencing]
watchdog = "/dev/watchdog"
sysrq = "/dev/holdfast-sysrq"
[manager]
driver = "process"
memory = "1 GiB"
TOML
    local unit
    mkdir -p "$root/etc/systemd/system/multi-user.target.wants"
    for unit in holdfastd holdfast-manager holdfast-leave; do
        ln -sf "/usr/lib/systemd/system/$unit.service" "$root/etc/systemd/system/multi-user.target.wants/"
    done
}

# start_hardware HOST: starts its watchdog and sysrq, which kill only the host's cgroup. The watchdog of lab2
# cannot be stopped once it is armed.
start_hardware() {
    ([ "$1" != lab2 ] || echo nowayout; exec tail -f /dev/null --pid=$$) |
        "$binaries/holdfast-lab-host" hardware "$work" "$1" >"$work/$1/log/hardware.log" 2>&1 &
    pids+=($!)
    for _ in $(seq 100); do [ -e "$work/$1/dev/watchdog" ] && return 0; sleep 0.1; done
    fail "the hardware of $1 did not come up: $(cat "$work/$1/log/hardware.log")"
}

# boot HOST: boots its systemd and waits until it runs.
boot() {
    local host=$1 number=${1#lab}
    mkdir -p "$group/$host"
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
    for _ in $(seq 600); do
        # It exits with 1 if any unit failed. Those units are not Holdfast's.
        case $(inside "$host" systemctl is-system-running 2>/dev/null || true) in running | degraded) return 0 ;; esac
        sleep 0.1
    done
    fail "$host did not boot: $(tail -n 5 "$work/$host/log/console.log")"
}

# The first process of the container.
leader() { pgrep -f -- "--machine=$1 " | head -n 1 | xargs -r -I{} pgrep -P {} -x systemd; }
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
both_members() { is_member lab1 && is_member lab2 && [ "$(field lab1 poolState)" = active ]; }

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
    local name=$1 began
    began=$(date +%s.%N)
    shift
    if "$@"; then mark="✓"; else mark="✗"; failed=1; fi
    printf '%s %-34s %5.1f s\n' "$mark" "$name" "$(echo "$(date +%s.%N) - $began" | bc -l 2>/dev/null || echo 0)"
}

# --- the steps

units_start() { within 90 both_members; }
sleep_is_refused() { inside lab1 grep -q '^AllowSuspend=no' /run/systemd/sleep.conf.d/99-holdfast.conf; }
status_text() { inside lab1 systemctl show -p StatusText holdfastd | grep -q 'member'; }

crash_restart() {
    local number pid
    number=$(status_of lab1 | grep -A3 '"incarnation"' | grep number)
    pid=$(inside lab1 systemctl show -p MainPID --value holdfastd)
    sleep 2
    inside lab1 systemctl kill -s KILL --kill-whom=main holdfastd
    within 10 is_member lab1 || return 1
    [ "$(inside lab1 systemctl show -p MainPID --value holdfastd)" != "$pid" ] || return 1
    [ "$(status_of lab1 | grep -A3 '"incarnation"' | grep number)" = "$number" ] || return 1
    status_of lab1 | grep -q '"wasInherited" : true' || { echo "  the watchdog was not taken up from the fd store"; return 1; }
    sleep 9
    [ ! -e "$work/lab1/end" ] && is_member lab1
}

# machine HOST NAME: prints the PID of the VM on that host, or nothing if it does not run there.
machine() { inside "$1" pgrep -f "^/bin/sleep 100000$2\$" | head -n 1; }
runs_on() { [ -n "$(machine "$1" "$2")" ]; }
# vm_state NAME: what the pool has on record.
vm_state() { inside lab1 holdfast vm list | awk -v name="$1" '$1 == name {print $2}'; }

machines_run() {
    local number
    for number in 1 2; do
        inside lab1 holdfast vm register "web$number" --memory 64MiB --host "lab$number" --ha-restart-priority restart \
            --by systemd-test -- /bin/sleep "100000$number" >/dev/null || return 1
    done
    within 30 runs_on lab1 1 && within 30 runs_on lab2 2
}

units_are_clean() {
    local unit told
    for unit in holdfastd holdfast-manager holdfast-leave holdfast-evacuate; do
        # The container has no manual pages.
        told=$(inside lab1 systemd-analyze verify --man=no "/usr/lib/systemd/system/$unit.service" 2>&1) || return 1
        [ -z "$told" ] || { printf '%s\n' "$told"; return 1; }
        inside lab1 systemd-analyze security --no-pager "$unit" | sed -n 's/^.*\(Overall exposure.*\)$/  \1/p'
    done
}

# A package upgrade: replaces the files of a running daemon, then restarts it while a VM runs.
upgrade() {
    local number epoch round guest
    number=$(status_of lab1 | grep -A3 '"incarnation"' | grep number)
    epoch=$(field lab1 epoch)
    guest=$(machine lab1 1)
    for round in $(seq "${UPGRADES:-20}"); do
        if [ "$round" = 1 ]; then
            scripts/install.sh install "$binaries" "$work/lab1/root" /usr /etc >/dev/null || return 1
            inside lab1 systemctl daemon-reload || return 1
            inside lab1 systemd-sysusers || return 1
        fi
        inside lab1 systemctl restart holdfastd || return 1
        within 10 is_member lab1 || { echo "  not a member after restart $round"; return 1; }
        [ "$(status_of lab1 | grep -A3 '"incarnation"' | grep number)" = "$number" ] || return 1
        [ "$(field lab1 epoch)" = "$epoch" ] || { echo "  the view changed"; return 1; }
        [ "$(machine lab1 1)" = "$guest" ] || { echo "  the machine did not outlive restart $round"; return 1; }
        sleep 1
    done
    status_of lab1 | grep -q '"wasInherited" : true' && [ ! -e "$work/lab1/end" ]
}

# told GROUP WORDS COMMAND...: whether the command prints WORDS on lab1 when run as user nobody in GROUP.
told() {
    local group=$1 words=$2 text
    shift 2
    text=$(inside lab1 setpriv --reuid=65534 --regid="$group" --clear-groups "$@" 2>&1 || true)
    grep -q "$words" <<<"$text" || { printf '  %s\n' "$group: $text"; return 1; }
}

group_may_look() {
    told holdfast lab1 holdfast status && told holdfast web1 holdfast vm list &&
        told holdfast 'has read-only access' holdfast host fence lab2 --yes --by systemd-test &&
        told nogroup 'run it again with sudo' holdfast status
}

# spell PROFILE: sets the profile in the configuration of lab1.
spell() { sed -i "s/^profile = .*/profile = \"$1\"/" "$work/lab1/root/etc/holdfast/holdfast.toml"; }

# Restarts with a broken configuration, then restarts all units at once. The VM and a daemon keep running.
restart_is_careful() {
    local pid guest
    guest=$(machine lab1 1)
    pid=$(inside lab1 systemctl show -p MainPID --value holdfastd)
    spell defualt
    inside lab1 systemctl --no-block restart holdfastd
    sleep 10
    is_member lab1 && [ ! -e "$work/lab1/end" ] || { echo "  a mistake in the configuration cost the host"; return 1; }
    inside lab1 systemctl show -p StatusText holdfastd | grep -q 'the restart waits' || return 1
    spell default
    within 20 restarted "$pid" || { echo "  the restart does not go on"; return 1; }
    # The unit that leaves the pool refuses a restart, so the command as a whole fails.
    inside lab1 systemctl restart 'holdfast*' 2>/dev/null || true
    within 20 is_member lab1 && [ "$(machine lab1 1)" = "$guest" ]
}
restarted() { is_member lab1 && [ "$(inside lab1 systemctl show -p MainPID --value holdfastd)" != "$1" ]; }

# Three manual starts beside a running daemon and one crash are not repeated crashes, so the host is not
# fenced.
starts_by_hand() {
    for _ in 1 2 3; do
        ! inside lab1 holdfastd >/dev/null 2>&1 || return 1
    done
    crash_restart
}

# An operator cancels a pending restart, then fixes the file. The daemon must stay: nothing would restart it.
restart_taken_back() {
    spell defualt
    inside lab1 systemctl --no-block restart holdfastd
    sleep 3
    inside lab1 systemctl --no-block stop holdfastd
    sleep 3
    spell default
    sleep 10
    is_member lab1 && runs_on lab1 1 && ! grep -q "event reset" "$work/lab1/log/hardware.log"
}

# Runs last. A host that cannot leave because its manager is gone fences itself, and its VM starts elsewhere.
leave_or_fence() {
    inside lab1 systemctl stop holdfast-manager || return 1
    inside lab1 holdfast host leave --evacuate --wait 5 --or-fence --by systemd-test || true
    within 10 grep -q "event reset" "$work/lab1/log/hardware.log" || { echo "  lab1 was not fenced"; return 1; }
    within 60 runs_on lab2 1
}

catalog() {
    inside lab1 journalctl --update-catalog || return 1
    local text
    text=$(inside lab1 journalctl -x -u holdfastd --no-pager)
    grep -q 'What to do:' <<<"$text" || { tail -n 5 <<<"$text"; return 1; }
}

journal_fields() {
    local text field
    text=$(inside lab1 journalctl -u holdfastd -o export --no-pager)
    for field in 'HOST=lab1' 'EPOCH=[0-9]+' 'LIVESET=.*lab2' 'LEASE_MS=[0-9]+' 'REASON=.+' 'MESSAGE_ID=[0-9a-f]{32}'; do
        grep -qE "^$field" <<<"$text" || { echo "  no $field"; return 1; }
    done
}

journal_stands_still() {
    inside lab1 systemctl kill -s STOP systemd-journald
    sleep 25
    is_member lab1 || { inside lab1 systemctl kill -s CONT systemd-journald; return 1; }
    inside lab1 systemctl kill -s CONT systemd-journald
    [ ! -e "$work/lab1/end" ]
}

reboot_leaves() {
    inside lab2 systemctl --no-block reboot
    within 60 test -e "$work/lab2/end" || { echo "  lab2 does not go down"; return 1; }
    [ "$(cat "$work/lab2/end")" = 133 ] || { echo "  lab2 ended with $(cat "$work/lab2/end"), not by a reboot"; return 1; }
    ! grep -q "event reset" "$work/lab2/log/hardware.log" || { echo "  it was reset by its watchdog"; return 1; }
    local events
    events=$(inside lab1 journalctl -u holdfastd --no-pager -o cat)
    grep -qE 'lab2 incarnation [0-9]+ \(left' <<<"$events" || { grep lab2 <<<"$events" | tail -n 4; return 1; }
    within 20 runs_on lab1 2 || { echo "  web2 is $(vm_state web2)"; return 1; }
    boot lab2
    within 90 both_members || return 1
    inside lab2 journalctl -u holdfast-evacuate --no-pager -o cat | grep 'web2 migrates to lab1'
}

hung_manager() {
    local former
    former=$(inside lab1 systemctl show -p MainPID --value holdfast-manager)
    # An idle manager must outlive its WatchdogSec.
    sleep 35
    inside lab1 kill -STOP "$former" || return 1
    within 45 inside lab1 test ! -e "/proc/$former" && within 20 runs_on lab1 1
}

was_reset() { [ -e "$work/lab2/end" ] || grep -q "event reset" "$work/lab2/log/hardware.log"; }
# feeder: the process that feeds lab2's watchdog while no daemon runs.
feeder() { inside lab2 pgrep -f -- --feed-watchdog; }

# W is 4 s.
nowayout_is_fed() {
    inside lab2 systemctl stop holdfastd || return 1
    feeder >/dev/null || { echo "  nothing was left behind to feed the watchdog"; return 1; }
    sleep 12
    ! was_reset || { echo "  lab2 was reset"; return 1; }
    inside lab2 systemctl start holdfastd
    within 60 both_members || return 1
    ! feeder >/dev/null || { echo "  a member's watchdog is fed by somebody else"; return 1; }
}

trap at_exit EXIT
clean_up 2>/dev/null
make_base
mkdir -p "$work/shared"
od -An -N32 -tx1 /dev/urandom | tr -d ' \n' >"$work/pool.key"; echo >>"$work/pool.key"; chmod 600 "$work/pool.key"
truncate -s 16M "$work/shared/statefile"
"$binaries/holdfast" statefile format "$work/shared/statefile" --host lab1 --host lab2 --profile default \
    --key-file "$work/pool.key" >/dev/null
cat >"$work/lab.json" <<JSON
{"id": "$id", "mode": "netns", "driver": "process", "statefile": "file", "hostCount": 2,
 "profile": "default", "heartbeatNetworkCount": 1, "usesIPv6": false, "hasPingTarget": false,
 "bootDelayMilliseconds": 1000, "onStorageLoss": "stay", "onEvenPartition": "hold",
 "keepsLimits": true, "weights": [], "lateWriteMilliseconds": 0, "hostsHaveOwnClocks": false,
 "binaries": "$binaries", "directory": "$work", "cgroup": "$group", "guests": []}
JSON
for number in 1 2; do ip netns add "$netns$number"; ip -n "$netns$number" link set lo up; done
ip -n ${netns}1 link add eth0 type veth peer name eth0 netns ${netns}2
for number in 1 2; do
    ip -n "$netns$number" addr add "10.89.0.$number/24" dev eth0
    ip -n "$netns$number" link set eth0 up
    make_host "$number"
    mkdir -p "$group/lab$number"
    start_hardware "lab$number"
done
boot lab1
boot lab2
check "the units start, the pool forms" units_start
check "status text" within 10 status_text
check "no sleep while armed" sleep_is_refused
check "systemd-analyze verify, security" units_are_clean
check "a machine on each host" machines_run
check "crash: the same member" crash_restart
check "${UPGRADES:-20} upgrades, a machine running" upgrade
check "a restart waits until it is safe" restart_is_careful
check "starts by hand are no crashes" starts_by_hand
check "the group holdfast may look" group_may_look
check "journalctl -x explains" catalog
check "journal fields" journal_fields
check "a stopped journald stops nobody" journal_stands_still
check "a manager that hangs is restarted" hung_manager
check "systemctl reboot moves its VM and leaves" reboot_leaves
check "nowayout: fed while the daemon is stopped" nowayout_is_fed
check "a restart that is taken back" restart_taken_back
check "who cannot leave is fenced" leave_or_fence
exit "$failed"
