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
id=systemd netns=hfsd host_count=2
. scripts/containers.sh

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

both_members() { is_member lab1 && is_member lab2 && [ "$(field lab1 poolState)" = active ]; }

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
    within 45 inside lab1 test ! -e "/proc/$former" && within 20 runs_on lab1 1 || return 1
    # The next step needs the new manager.
    within 30 all_take_vms
}
all_take_vms() { inside lab2 holdfast host list --json >"$work/hosts.json" && ! grep -q objection "$work/hosts.json"; }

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
write_plan
for number in 1 2; do ip netns add "$netns$number"; ip -n "$netns$number" link set lo up; done
ip -n ${netns}1 link add eth0 type veth peer name eth0 netns ${netns}2
for number in 1 2; do
    ip -n "$netns$number" addr add "10.89.0.$number/24" dev eth0
    ip -n "$netns$number" link set eth0 up
    make_host "$number"
done
start_hardware lab1
start_hardware lab2 nowayout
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
