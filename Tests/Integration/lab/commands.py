"""Runs commands, and waits for conditions.

Every failure is final: no case is repeated. A wait takes `Failed` for "not yet", but never `Broken` or a plain `assert`.
"""

import os
import subprocess
import time
from pathlib import Path

TREE = Path(__file__).resolve().parents[3]


class Failed(AssertionError):
    """Something has not happened."""


class Broken(Exception):
    """A VM ran twice or lost data, a host was reset without need, or a secret got out."""


def run(*words, check=True, timeout=400, **options):
    """Runs a command to its end. `stdout` of the result also has the error output, unless `stderr` says otherwise."""
    words = [str(word) for word in words]
    options = {"stderr": subprocess.STDOUT, **({} if "input" in options else {"stdin": subprocess.DEVNULL}), **options}
    try:
        result = subprocess.run(words, stdout=subprocess.PIPE, text=True, errors="replace", timeout=timeout, **options)
    except subprocess.TimeoutExpired as error:
        raise Failed(f"{' '.join(words)}: no end after {timeout} s: {error.stdout}") from None
    if check and result.returncode:
        raise Failed(f"{' '.join(words)}: exit status {result.returncode}: {result.stdout}{result.stderr or ''}")
    return result


def shared_mount(source, target, *options, kind="glusterfs"):
    """The command that shows a folder as a file system that libvirt takes for shared. bindfs 1.18 uses its own name as the type.

    Like NFS, it has no place for the attributes in which libvirt would remember a file's owner.
    """
    return "bash", "-c", f'exec -a {kind} bindfs -f --xattr-none -o subtype={kind} "$@"', "bash", *options, source, target


def expect(condition, sentence):
    """An `assert` that may also stand in the condition of a wait."""
    __tracebackhide__ = True
    if not condition:
        raise Failed(sentence)


def wait_for(seconds, sentence, condition, every=None, ignoring=()):
    """Waits until the condition gives a true value, and returns it. `Failed` and `ignoring` count as false.

    Without `every`, a condition that takes much processor time is tried less often.
    """
    __tracebackhide__ = True
    deadline, problem = time.monotonic() + seconds, ""
    while True:
        used = sum(os.times()[:4])
        try:
            if value := condition():
                return value
        except (Failed, *ignoring) as error:
            problem = f" ({error})"
        if (left := deadline - time.monotonic()) <= 0:
            raise Failed(f"not within {seconds} s: {sentence}{problem}")
        time.sleep(min(left, every or min(2, 0.3 + 20 * (sum(os.times()[:4]) - used))))


def within(seconds, sentence, condition, **options):
    """Waits until the condition holds, and returns how long that took."""
    __tracebackhide__ = True
    begun = time.monotonic()
    wait_for(seconds, sentence, condition, **options)
    return time.monotonic() - begun


def happens(seconds, condition, **options):
    """Whether the condition comes to hold. A case notes its messages in this way, and judges behaviour first."""
    try:
        wait_for(seconds, "", condition, **options)
    except Failed:
        return False
    return True
