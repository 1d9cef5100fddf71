"""Short storms of `holdfast-lab` itself, in its three ways to make hosts."""

import pytest

from lab import TREE, run

WITHOUT_ROOT = TREE / "scripts/without-root.sh"


@pytest.mark.quick
def test_two_faults(play):
    play("storm", "--profile", "default", "--faults", 2, "--seed", 1)


def test_two_faults_in_changes_of_the_pool(play):
    play("storm", "--changes", "--profile", "default", "--faults", 2, "--seed", 1)


def test_two_faults_without_root(play, programs):
    if run(WITHOUT_ROOT, "test", "-x", programs / "holdfast-lab", check=False).returncode:
        pytest.skip(f"an ordinary user cannot use {programs} or /dev/fuse")
    play("storm", "--mode", "loopback", "--profile", "default", "--faults", 2, "--seed", 3, prefix=[WITHOUT_ROOT])


@pytest.mark.libvirt
def test_one_fault_with_libvirt(play):
    play("storm", "--driver", "libvirt", "--hosts", 2, "--profile", "default", "--faults", 1, "--seed", 1, "--timeout", 300)
