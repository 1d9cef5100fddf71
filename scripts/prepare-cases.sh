#!/usr/bin/env bash
# Installs and fetches what cases of the integration suite need, beyond `make deps`.
#
# usage: scripts/prepare-cases.sh [MARKER]      (root; a marker of Tests/Integration/pytest.ini; default: all cases)
set -euo pipefail
cd "$(dirname "$0")/.."

case ${1:-} in
    quick) groups=(lab) kernels=() ;;
    page) groups=(servers page) kernels=() ;;
    packages) groups=(packages package-tests servers tools) kernels=() ;;
    ceph) groups=(servers ceph) kernels=() ;;
    xapi) groups=(servers xapi) kernels=(--xen) ;;
    ci) groups=(docs servers xapi recovery monitoring) kernels=(--short) ;;
    *) groups=(servers ceph xapi recovery monitoring page packages package-tests gluster tools) kernels=("" --xen) ;;
esac
for group in "${groups[@]}"; do scripts/install-deps.sh "--$group"; done
# The cases that lack a kernel are skipped, and say so.
for kind in "${kernels[@]}"; do scripts/install-vm-deps.sh $kind || true; done
# Debian does not have the emulator of a Redfish board.
sushy=${SCRATCH:-.build}/sushy
if [[ " ${groups[*]} " = *" recovery "* && ! -x $sushy/bin/sushy-emulator ]]; then
    python3 -m venv "$sushy"
    "$sushy/bin/pip" install --quiet sushy-tools==2.2.0
fi
