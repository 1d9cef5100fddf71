#!/usr/bin/env bash
# On bindfs, a file that is replaced by a rename can be missing for a reader.
#
# Versions: bindfs 1.14.7 with libfuse 2.9.9 (Debian 12).
# Behaviour: one process replaces a file again and again by rename(2), and another opens it by name. In the directory below
#   the mount, every open succeeds. Through the mount, some fail with ENOENT: 180 of 1,069 in one run. No other error occurs.
# Holdfast: the lab's shared directory is a bindfs mount, so a case reads a file that is being replaced from the directory
#   below it (Tests/Integration/test_guest_data.py).
# Needs: root, Debian 12, /dev/fuse.
set -euo pipefail

seen='below: errors of open: none
mounted: errors of open: ENOENT'

. "$(dirname "$0")/lib/frame.bash"
install_debs bindfs=1.14.7-1 libfuse2=2.9.9-6+b1

cat >race.py <<'END'
import errno, os, pathlib, sys, time
directory, end, errors = pathlib.Path(sys.argv[1]), time.monotonic() + 5, set()
(directory / "state").write_text("first")
if not os.fork():
    while time.monotonic() < end:
        (directory / "next").write_text("later")
        (directory / "next").rename(directory / "state")
        time.sleep(0.002)
    os._exit(0)
while time.monotonic() < end:
    try:
        (directory / "state").open().close()
    except OSError as error:
        errors.add(errno.errorcode[error.errno])
    time.sleep(0.001)
os.wait()
print(f"{directory}: errors of open:", *sorted(errors) or ["none"])
END

play() {
    mkdir below mounted
    bindfs below mounted
    python3 race.py below
    python3 race.py mounted
}
compare
