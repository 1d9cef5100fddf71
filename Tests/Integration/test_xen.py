"""The XCP-ng bundle on a real Xen."""

import os
import re
import uuid

import pytest

from lab import expect
from lab.xapi import liveset
from lab.xapi.pool import CONFIGURATION
from lab.xapi.shared import uuid_of
from lab.xapi.xen import JOINED, XEN, Console, W

pytestmark = [pytest.mark.xapi, pytest.mark.kernel, pytest.mark.needs("qemu-nbd", "qemu-system-x86_64"),
              pytest.mark.skipif(not (XEN / "ready").exists(), reason="Xen is missing; run scripts/install-vm-deps.sh --xen")]


def test_disable(bundle):
    """The host outlasts the end of its toolstack's cgroup and a crash of its daemon. It is not reset after a disable."""
    # In an emulator on a busy machine, a new daemon needs a longer watchdog timeout to resume.
    slow = 3 * W
    console = Console(bundle, rf"""
        echo $$ >/sys/fs/cgroup/cgroup.procs
        echo 1 >/sys/fs/cgroup/toolstack/cgroup.kill
        kill -KILL $(pidof holdfastd)
        sleep {2 * slow}
        script ha_query_liveset
        for link in /proc/$(pidof holdfastd)/fd/*; do
            [ "$(readlink $link)" != /dev/nbd0 ] || grep flags "${{link%/fd/*}}/fdinfo/${{link##*/}}"
        done
        for device in /sys/class/watchdog/*; do echo "$(cat $device/identity) is $(cat $device/state)"; done
        script ha_set_pool_state invalid
        script ha_stop_daemon
        sleep {2 * slow}
        script ha_start_daemon""", HeartbeatTimeout=12 * slow)
    console.scripts_ended("ha_query_liveset -> 0", "ha_set_pool_state invalid -> 0", "ha_stop_daemon -> 0", "ha_start_daemon -> 11")
    console.shows("xen_wdt is active")
    console.shows("Software Watchdog is inactive")
    answer = liveset.read(re.search(r"<\?xml.*</ha_liveset_info>", console.text, re.S)[0], [uuid_of("lab1")], uuid_of("lab1"))
    expect(answer["master"] == answer["statefile_access"] == [uuid_of("lab1")], f"the host is master: {answer}")
    flags, wanted = [int(text, 8) for text in re.findall(r"flags:\s*(\d+)", console.text)], os.O_DIRECT | os.O_SYNC
    expect(flags and all(one & wanted == wanted for one in flags), f"NBD is open with O_DIRECT and O_SYNC: {flags}")


def test_watchdog(bundle):
    """Xen resets a host whose daemon is stopped."""
    console = Console(bundle, f"echo the fault begins; kill -STOP $(pidof holdfastd); sleep {3 * W}")
    console.scripts_ended()
    delay = console.shows("watchdog rebooting machine") - console.shows("the fault begins")
    expect(delay < W + 1, f"Xen resets the host within {W + 1} s, not after {delay:.1f} s")
    print(f"  Xen reset the host after {delay:.1f} s; W is {W} s")


def test_nowayout(bundle):
    """A watchdog that cannot be stopped is fed while HA is off, and guards the host again afterwards."""
    console = Console(bundle, f"""
        script ha_set_pool_state invalid
        script ha_stop_daemon
        sleep {3 * W}
        sed -i 's/<GenerationUUID>[^<]*/<GenerationUUID>{uuid.uuid4()}/' {CONFIGURATION}
        script ha_set_pool_state init
        script ha_start_daemon
        kill -STOP $(pidof holdfastd)
        sleep {3 * W}""", kernel="xen_wdt.nowayout=1")
    console.scripts_ended("ha_set_pool_state invalid -> 0", "ha_stop_daemon -> 0", *JOINED[:2])
    console.shows("cannot be stopped (nowayout): process")
    console.shows("watchdog rebooting machine")


def test_sysrq(bundle):
    """A host that fences itself does not wait for the watchdog."""
    console = Console(bundle, "touch /sick; sleep 60", '[xapi]\non-failure = "fence"\n', XapiHealthCheckInterval=2, XapiRestartAttempts=0)
    console.scripts_ended()
    console.shows("sysrq: Resetting")
    console.shows("Dom0 shutdown: rebooting machine")


def test_guest(bundle):
    """A disarmed host can leave only when Xen has no guest on it. A stand-in for systemctl reports the shutdown."""
    console = Console(bundle, """
        xl create -p -e /dev/null 'name="guest"' 'type="pv"' 'kernel="/vmlinuz"' memory=128
        script ha_disarm_fencing
        script ha_stop_daemon
        script ha_set_excluded
        xl destroy guest
        printf '#!/bin/sh\\necho stopping' >/usr/bin/systemctl; chmod +x /usr/bin/systemctl
        script ha_set_excluded
        holdfast-cluster-stack dumpstatefile""")
    console.scripts_ended("ha_disarm_fencing -> 0", "ha_stop_daemon -> 0", "ha_set_excluded -> 17", "ha_set_excluded -> 0")
    console.shows("Xen lists the domains [1]")
    console.shows('"phase" : "left"')
