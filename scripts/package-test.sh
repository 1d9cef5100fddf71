#!/usr/bin/env bash
# Tests the Debian packages on three container hosts with a booted systemd and a bare Debian: from `apt install` to a
# VM that survives the power loss of its host, then upgrade, removal and purge. The statefile is on a real tgt.
#
# usage: scripts/package-test.sh REPOSITORY      (root; make test-packages)
#   REPOSITORY   the folder that `make apt-repo` made
#   KEEP=1       keeps the hosts' files and logs in /run/holdfast-lab/packages
#
# The hosts cannot reach a Debian mirror, so apt's cache is filled with the dependencies beforehand.
# Exit status: 0 every step passed; 1 one did not; 2 the test could not be set up.
set -euo pipefail
cd "$(dirname "$0")/.."

repository=$(realpath "${1:?usage: scripts/package-test.sh REPOSITORY}")
id=packages netns=hfpk host_count=3
. scripts/containers.sh
binaries=$work/lab/usr/lib/holdfast
hosts=(lab1 lab2 lab3)
target=iqn.2026-01.invalid.holdfast:packages
statefile=iscsi://10.90.0.10/$target/1
declare -A typed

# --- setup

# make_template: a bare Debian that knows the repository, and has Debian's packages for Holdfast in apt's cache.
make_template() {
    local root=$work/template
    cp -a "$base" "$root"
    cp -a "$repository" "$root/opt/holdfast-apt"
    install -D -m 644 "$repository/holdfast.gpg" "$root/etc/apt/keyrings/holdfast.gpg"
    echo 'deb [signed-by=/etc/apt/keyrings/holdfast.gpg] file:/opt/holdfast-apt ./' >"$root/etc/apt/sources.list.d/holdfast.list"
    apt-config dump | grep -E '^Acquire::(Check-(Date|Valid-Until)|https?::Proxy) ' >"$root/etc/apt/apt.conf.d/90machine" || true
    cp /etc/resolv.conf /etc/hosts "$root/etc/"
    chroot "$root" sh -c 'apt-get update --error-on=any && apt-get install -y --download-only holdfast holdfast-lab' \
        >"$work/template.log" 2>&1 || fail "apt failed: $(tail -n 5 "$work/template.log")"
    rm -f "$root/etc/machine-id" "$root/var/lib/dbus/machine-id"
    ln -sf /dev/null "$root/etc/systemd/system/systemd-firstboot.service"
}

# make_upgrade: the same package with a higher version.
make_upgrade() {
    dpkg-deb --raw-extract "$repository"/holdfast_*.deb "$work/upgrade"
    sed -i 's/^Version: .*/&+upgrade/' "$work/upgrade/DEBIAN/control"
    dpkg-deb -Znone --build "$work/upgrade" "$work/shared/upgrade.deb" >/dev/null
}

# make_network: a switch with the storage server in namespace 0, and one port for each host.
make_network() {
    local number
    ip netns add "${netns}0"
    ip -n "${netns}0" link add switch up type bridge
    ip -n "${netns}0" addr add 10.90.0.10/24 dev switch
    for number in 1 2 3; do
        ip netns add "$netns$number"
        ip -n "${netns}0" link add "lab$number" up master switch type veth peer name eth0 netns "$netns$number"
        ip -n "$netns$number" addr add "10.90.0.$number/24" dev eth0
        ip -n "$netns$number" link set lo up
        ip -n "$netns$number" link set eth0 up
    done
}

tgt() { tgtadm --control-port 1890 --lld iscsi "$@"; }
start_storage() {
    truncate -s 256M "$work/lun"
    mkdir -p /var/run/tgtd
    ip netns exec "${netns}0" tgtd --foreground --control-port 1890 --iscsi portal=10.90.0.10:3260 >"$work/tgtd.log" 2>&1 &
    pids+=($!)
    within 10 tgt --mode target --op new --tid 1 --targetname "$target" 2>/dev/null || fail "tgtd did not start"
    tgt --mode logicalunit --op new --tid 1 --lun 1 --backing-store "$work/lun"
    tgt --mode target --op bind --tid 1 --initiator-address ALL
}

make_host() {
    local root=$work/$1/root
    mkdir -p "$work/$1"
    cp -a "$work/template" "$root"
    echo "$1" >"$root/etc/hostname"
    start_hardware "$@"
    boot "$1"
    files "$1" >"$work/$1/files-before"
}

# --- tools

# run HOST COMMAND...: runs it, and keeps what it prints in $work/HOST/said. A failure shows that text.
run() { attempt "$@" || { tail -n 15 "$work/$1/said" | sed "s/^/  $1: /"; return 1; }; }
attempt() {
    local status=0
    inside "$1" env DEBIAN_FRONTEND=noninteractive "${@:2}" </dev/null >"$work/$1/said" 2>&1 || status=$?
    { echo "\$ ${*:2}"; cat "$work/$1/said"; } >>"$work/$1/log/commands.log"
    return "$status"
}
# operator HOST COMMAND...: a command that counts as typed by the operator.
operator() { typed[$1]=$((${typed[$1]:-0} + 1)); run "$@"; }
said() { grep -q -- "$2" "$work/$1/said" || { echo "  $1 did not say '$2':"; tail -n 8 "$work/$1/said"; return 1; }; }
holds() { "${@:2}" || { echo "  not true: $1"; return 1; }; }

# files HOST: every path, except logs, caches and the records of apt and systemd.
files() {
    (cd "$work/$1/root" && find . | LC_ALL=C sort) |
        grep -vE '^\./(var/(log|cache|tmp|backups|lib/(apt|dpkg|systemd/(timers|catalog)))|tmp|run)(/|$)|^\./etc/[a-z]+-$'
}
# purge_is_clean HOST: purges Holdfast with all that apt brought, and compares the files with those of the bare host.
purge_is_clean() {
    run "$1" apt-get autoremove -y --purge -o APT::AutoRemove::RecommendsImportant=0 -o APT::AutoRemove::SuggestsImportant=0 \
        '~c' || return 1
    files "$1" | diff "$work/$1/files-before" - >"$work/$1/left" || { head -n 20 "$work/$1/left"; return 1; }
}
nothing_runs() { [ -z "$(inside "$1" systemctl list-units --plain --no-legend --state=active,activating 'holdfast*')" ]; }
was_reset() { grep -q "event reset" "$work/$1/log/hardware.log"; }
is_installed() { [ "$(inside "$1" dpkg-query -W -f '${db:Status-Status}' holdfast)" = installed ]; }
main_pid() { inside "$1" systemctl show -p MainPID --value "$2"; }
runs_installed() { inside "$1" test "/proc/$(main_pid "$1" "$2")/exe" -ef "/usr/sbin/$2"; }
pool_is_whole() { for host in "${hosts[@]}"; do inside "$host" holdfast status >/dev/null 2>&1 || return 1; done; }

# The VM appends its host's name and its own PID to a shared disk. Two copies would mix their lines.
guest='while :; do echo "$(cat /etc/hostname) $$" >>/srv/disk; sleep 0.2; done'
runs() { uniq "$work/shared/disk" 2>/dev/null | wc -l; }
has_run() { [ "$(runs)" -eq "$1" ]; }
vm_host() { tail -n 1 "$work/shared/disk" | cut -d' ' -f1; }
vm_writes() {
    local before
    before=$(wc -l <"$work/shared/disk")
    sleep 2
    [ "$(wc -l <"$work/shared/disk")" -gt "$before" ]
}
vm_is_untouched() { holds "the VM writes" vm_writes && holds "the VM has run twice in all, not $(runs) times" has_run 2; }

# --- the steps

unconfigured_life() {
    run lab3 apt-get install -y holdfast holdfast-lab && said lab3 "nothing runs yet" || return 1
    holds "nothing runs" nothing_runs lab3 || return 1
    holds "nothing is enabled" test -z "$(find "$work/lab3/root/etc/systemd" -type l -name 'holdfast*')" || return 1
    run lab3 getent group holdfast && run lab3 holdfast-lab --version && run lab3 holdfast-sim --version || return 1
    run lab3 sh -c '! ldd -r /usr/lib/holdfast/*.so 2>&1 | grep -E "not found|undefined"' || return 1
    run lab3 apt-get remove -y holdfast-lab && run lab3 apt-get install -y /srv/upgrade.deb || return 1
    holds "nothing runs after an upgrade" nothing_runs lab3 || return 1
    run lab3 apt-get remove -y holdfast && purge_is_clean lab3
}

# The further hosts get the line that the first one printed.
form_pool() {
    local host join
    operator lab1 apt-get install -y holdfast && operator lab1 holdfast pool create --statefile "$statefile" --yes || return 1
    said lab1 "one-portal" && said lab1 "holdfast pool join .* --token" || return 1
    join=$(grep -o "holdfast pool join .* --token.*" "$work/lab1/said")
    for host in lab2 lab3; do
        operator "$host" apt-get install -y holdfast && operator "$host" sh -c "$join --yes" || return 1
    done
    holds "the pool is whole" within 60 pool_is_whole
}

protect_vm() {
    operator lab1 holdfast vm register web --memory 64MiB --ha-restart-priority restart -- /bin/sh -c "$guest" &&
        within 30 has_run 1
}

power_loss() {
    lost=$(vm_host)
    ip -n "${netns}0" link set "$lost" down
    echo 1 >"$group/$lost/cgroup.kill"
    within 90 has_run 2 && [ "$(vm_host)" != "$lost" ] && vm_is_untouched
}

is_within_limits() {
    echo "  $((SECONDS - began)) s; commands: ${typed[lab1]} on lab1, ${typed[lab2]} on lab2, ${typed[lab3]} on lab3"
    [ $((SECONDS - began)) -lt 300 ] && [ "${typed[lab1]}" -le 4 ] && [ "${typed[lab2]}" -le 2 ] && [ "${typed[lab3]}" -le 2 ]
}

power_returns() {
    ip -n "${netns}0" link set "$lost" up
    boot "$lost"
    within 120 pool_is_whole || run "$lost" holdfast status || return 1
    for host in "${hosts[@]}"; do : >"$work/$host/log/hardware.log"; done
    vm_is_untouched
}

# finds CODE WORDS: the audit exits with 3, and has such a finding.
finds() {
    attempt lab1 holdfast pool check || [ $? -eq 3 ] || return 1
    said lab1 " $1\$" && said lab1 "$2"
}

audit() {
    local status=0
    finds one-cable "lab1, lab2, lab3: all heartbeats and the statefile use port eth0" && said lab1 " one-portal" || return 1
    holds "the MTU is fine" eval '! grep -q "mtu\|no-answer" "$work/lab1/said"' || return 1
    # A switch port that drops large packets, which no host can see in its own settings.
    ip netns exec "${netns}0" nft -f - <<<'table bridge narrow {
        chain forward { type filter hook forward priority 0; oifname lab3 ip length > 1400 drop; }; }'
    # Audits within two seconds share their measurements.
    sleep 2
    finds small-mtu "lab1, lab2: packets of 1480 bytes do not reach lab3" || status=1
    ip netns exec "${netns}0" nft delete table bridge narrow
    return "$status"
}

upgrade_each() {
    local host epoch
    epoch=$(field lab1 epoch)
    for host in "${hosts[@]}"; do
        run "$host" apt-get install -y /srv/upgrade.deb && said "$host" "the daemon has restarted" || return 1
        holds "$host runs the new daemon" runs_installed "$host" holdfastd || return 1
        holds "$host runs the new manager" within 5 runs_installed "$host" holdfast-manager || return 1
        holds "the pool is whole" within 30 pool_is_whole || return 1
    done
    holds "the view is the same" test "$(field lab1 epoch)" = "$epoch" && vm_is_untouched
}

# The new daemon would not start. apt ends, and the old daemon and manager keep working.
upgrade_waits() {
    local host file
    host=$(vm_host)
    file=$work/$host/root/etc/holdfast/holdfast.toml
    echo 'misspelt = 1' >>"$file"
    run "$host" dpkg --install /srv/upgrade.deb && said "$host" "the old daemon keeps running" || return 1
    holds "the pool is whole" within 30 pool_is_whole || return 1
    sed -i '$d' "$file"
    holds "the restart goes on" within 30 runs_installed "$host" holdfastd && vm_is_untouched || return 1
    holds "the pool is whole" within 30 pool_is_whole
}

removal_is_refused() {
    local host since=$SECONDS
    host=$(vm_host)
    # A failed autoremove makes apt forget which packages it had installed by itself.
    cp "$work/$host/root/var/lib/apt/extended_states" "$work/marks"
    ! attempt "$host" apt-get autoremove -y --purge holdfast && said "$host" "VMs run on $host" || return 1
    cp "$work/marks" "$work/$host/root/var/lib/apt/extended_states"
    holds "the refusal takes less than 10 s" test $((SECONDS - since)) -lt 10 || return 1
    is_installed "$host" && run "$host" apt-get check && holds "the pool is whole" within 30 pool_is_whole && vm_is_untouched
}

# purge HOST: removes and purges the package, and waits three times as long as an armed watchdog would need.
purge() {
    run "$1" apt-get remove -y holdfast && said "$1" "has left" && said "$1" "${2:-is disarmed}" || return 1
    holds "nothing runs" nothing_runs "$1" || return 1
    holds "a removal keeps the configuration" test -e "$work/$1/root/etc/holdfast/holdfast.toml" || return 1
    purge_is_clean "$1" || return 1
    sleep 12
    ! was_reset "$1" || { echo "  $1 was reset"; return 1; }
}

purge_all() {
    local host
    run lab1 holdfast vm stop web && within 90 eval '! vm_writes' || return 1
    within 20 eval '[ "$(field "$(vm_host)" hasGuests)" = false ]'
    purge lab3 nowayout && inside lab3 test -e /run/holdfast/watchdog-feeder || return 1
    for host in lab2 lab1; do purge "$host" && inside "$host" test ! -e /run/holdfast || return 1; done
}

trap at_exit EXIT
clean_up 2>/dev/null
make_base
mkdir -p "$work/shared"
dpkg-deb --extract "$repository"/holdfast-lab_*.deb "$work/lab"
make_template
make_upgrade
make_network
start_storage
write_plan
make_host lab1
make_host lab2
make_host lab3 nowayout

# A step that the later ones need.
must() { local before=$failed; failed=0; check "$@"; [ "$failed" = 0 ] || exit 1; failed=$before; }
check "install, upgrade, purge: no pool" unconfigured_life
began=$SECONDS
must "three hosts form a pool" form_pool
must "a VM is protected" protect_vm
must "it survives a power loss" power_loss
check "few commands, under 5 minutes" is_within_limits
must "the host comes back" power_returns
check "pool check finds the weak spots" audit
check "upgrade, host after host" upgrade_each
check "an upgrade waits until it is safe" upgrade_waits
check "removal with a VM is refused" removal_is_refused
check "purge leaves no file, nothing armed" purge_all
exit "$failed"
