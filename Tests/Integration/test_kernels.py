"""Fencing on real kernels, with hosts that are emulated machines (`holdfast-lab vm`)."""

import pytest

from lab.linux import kernel_folder

pytestmark = [pytest.mark.kernel, pytest.mark.needs("qemu-system-x86_64", "busybox")]


@pytest.fixture
def trials(play):
    """Plays the named trials; without names, all."""
    def command(*options, names="", kernel="cloud", minutes=60):
        kernel_folder(kernel)
        # An emulated host takes seconds to start a program, so its watchdog needs a longer timeout.
        play("vm", "--profile", "conservative", "--kernel", kernel, *options, *(f"--trial={name}" for name in names.split()),
             minutes=minutes)
    return command


def test_short(trials):
    """A crashed daemon, sysrq, and softdog alone."""
    trials(names="daemon-killed sysrq watchdog-only", minutes=12)


@pytest.mark.slow
def test_softdog(trials):
    trials("--statefile", "iscsi")


@pytest.mark.slow
def test_watchdog_card(trials):
    """The full kernel has a driver for the i6300esb."""
    trials("--statefile", "nfs", "--hosts", 2, kernel="full", names="sysrq daemon-stopped cpu-starved kernel-panic watchdog-test")


@pytest.mark.slow
def test_watchdog_that_cannot_be_stopped(trials):
    trials("--hosts", 2, "--nowayout")
