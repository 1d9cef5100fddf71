#!/usr/bin/env bash
# Measures what the builds and the programs of several commits cost, each from a fresh clone. Prints a Markdown table.
#
# usage: Benchmarks/build.sh COMMIT...      (root; about an hour for each commit)
#
# Leave the machine alone meanwhile: processor time varies threefold with the load.
set -euo pipefail
shopt -s inherit_errexit
cd "$(dirname "$0")/.."
. Benchmarks/pool.sh
: "${1:?usage: Benchmarks/build.sh COMMIT...}"
scripts/install-deps.sh --packages >&2
folder=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$folder"' EXIT

# spent TARGET: the processor seconds of `make TARGET`.
spent() {
    local TIMEFORMAT='%U %S'
    { time make "$1" >"$folder/log" 2>&1; } 2>"$folder/time" || { tail -n 30 "$folder/log" >&2; return 1; }
    awk '{ printf "%d", $1 + $2 }' "$folder/time"
}

# resident: the MiB of one host's daemon and manager at rest, in the lab of the quick build.
resident() {
    cp -n .build-quick/release/{holdfast-lab,holdfast-lab-host,holdfast-lab-guest,libholdfast-lab-clock.so} .build/release/
    if [ -e Tests/Integration/try-pool ]; then
        pool_up .build/release
    else
        # In older commits, the lab makes the pool itself.
        trap '.build/release/holdfast-lab down --id "$lab_id" >&2' EXIT
        .build/release/holdfast-lab up --id "$lab_id" --driver libvirt --statefile nfs --profile default --gate >&2
    fi
    sleep 10
    local manager
    manager=$(pgrep --oldest -f "^[^ ]*/holdfast-manager .*$lab_folder/lab2/")
    echo $((($(resident_kib "$(daemon_pid lab2)") + $(resident_kib "$manager")) / 1024))
}

measure() {
    git clone --quiet . "$folder/tree"
    cd "$folder/tree"
    git checkout --quiet "$1"
    local build demo test installed memory
    build=$(spent build)
    demo=$(spent demo)
    test=$(spent test)
    packaging/build.sh deb .build/release .build/deb >&2
    installed=$(dpkg-deb --field .build/deb/holdfast_*.deb Installed-Size)
    memory=$(resident)
    echo "| $1 | $build | $demo | $test | $((installed / 1024)) | $memory |"
    rm -rf "$folder/tree"
}

machine
printf '\n| commit | make build, s | make demo, s | make test, s | installed MiB | resident MiB |\n|---|---|---|---|---|---|\n'
for commit; do (measure "$commit"); done
