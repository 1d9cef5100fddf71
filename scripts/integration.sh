#!/usr/bin/env bash
# Runs the integration suite or the soak on the release build, part by part (docs/internals/lab.md).
#
# usage: scripts/integration.sh soak|"not soak" MARKERS [OPTION OF PYTEST...]      (make integration, make soak)
#   PART   the only part to run; default: all of them
#   LANES  the most cases that any part runs side by side; default 16
# Exit status: 0 a case ran, and none failed; otherwise 1.
set -euo pipefail
cd "$(dirname "$0")/.."
scratch=${SCRATCH:-.build} chosen="($1)${2:+ and ($2)}" options=("${@:3}") most=${LANES:-16}

# The name of each part, how many of its cases run side by side, and their markers.
if [ "$1" = soak ]; then
    parts=(
        "labs $most not (long or longest or kernel or ceph or alone)"
        "long-labs $most long and not (kernel or alone)"
        "predictions 1 long and alone and not kernel"
        "storms 4 longest and not kernel"
        "ceph 2 ceph"
        "kernels 1 (kernel and not (long or longest or packages)) or (alone and not (kernel or long))"
        "mirrors 2 kernel and long"
        "mirror-storm 1 kernel and longest"
        "packages 1 kernel and packages"
    )
else
    parts=("alone 1 alone" "kernels 4 kernel and not alone" "labs $most not (kernel or alone)")
fi
if [[ -n ${PART:-} && " ${parts[*]%% *} " != *" $PART "* ]]; then
    echo "There is no part '$PART', so nothing ran. The parts are: ${parts[*]%% *}." >&2
    exit 1
fi

scripts/prepare-cases.sh "$2"
scripts/install-deps.sh --xapi
packaging/xcp/build.sh "$scratch/release" "$scratch/xcp"
PATH=$PATH:$(realpath -m "$scratch/sushy/bin")
[ ! -d "$scratch/packages/debian13" ] || options=(--packages="$(realpath "$scratch/packages/debian13")" "${options[@]}")
mkdir -p "$scratch-logs"

results=
for part in "${parts[@]}"; do
    read -r name lanes markers <<<"$part"
    [ "${PART:-$name}" = "$name" ] || continue
    status=0
    /usr/bin/python3 -B -m pytest Tests/Integration --verbose --programs="$scratch/release" --bundle="$scratch/xcp" \
        --junitxml="$scratch-logs/$name.xml" -n $((lanes < most ? lanes : most)) \
        --dist loadgroup -m "$chosen and ($markers)" "${options[@]}" || status=$?
    # With 5, no case was chosen.
    [ "$status" -eq 5 ] || results+=$status
done
[[ $results =~ ^0+$ ]]
