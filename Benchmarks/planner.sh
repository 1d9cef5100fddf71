#!/usr/bin/env bash
# Times the failover planner by number of hosts, VMs and failures. The time includes reading the file.
#
# usage: Benchmarks/planner.sh BINARIES [FORMER]
#   FORMER   the programs of another commit; they plan each pool without its rules, in turn with BINARIES
set -euo pipefail

programs=${1:?usage: Benchmarks/planner.sh BINARIES}
former=${2-}
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

# pool HOSTS VMS FILL RULES FILE: random sizes of 1 to 16 GiB on hosts filled to FILL percent, in 8 racks.
# The rules are required and followed: two VMs together, three apart, two in different racks, one on eight hosts.
pool() {
    awk -v hosts="$1" -v machines="$2" -v fill="$3" -v rules="$4" 'BEGIN {
        srand(7); gib = 1073741824; total = 0
        for (m = 0; m < machines; m++) { size[m] = 1 + int(rand() * 16); total += size[m] }
        memory = int(total * 100 / fill / hosts) + 17
        printf "{\"hosts\":["
        for (h = 0; h < hosts; h++)
            printf "%s{\"id\":\"h%d\",\"rack\":\"r%d\",\"memory_total_bytes\":%.0f}",
            h ? "," : "", h, h % 8, memory * gib
        printf "],\"vms\":["
        for (m = 0; m < machines; m++) {
            for (h = m % hosts; used[h] + size[m] > memory; h = (h + 1) % hosts);
            used[h] += size[m]; home[m] = h
            printf "%s{\"id\":\"vm%d\",\"memory_bytes\":%.0f,\"resident_on\":\"h%d\",\"ha_restart_priority\":\"restart\"}",
                m ? "," : "", m, size[m] * gib, h
        }
        printf "],\"rules\":["
        for (r = 0; r < rules; r++) {
            m = 5 * r; list = ""
            if (r % 4 == 0) { kind = "together"; for (n = machines - 1 - r; home[n] != home[m] || (n in taken); n--); taken[n]; vms = m "\",\"vm" n }
            if (r % 4 == 1) { kind = "apart"; vms = m "\",\"vm" m + 1 "\",\"vm" m + 2 }
            if (r % 4 == 2) { kind = "racks-apart"; vms = m "\",\"vm" m + 1 }
            if (r % 4 == 3) {
                kind = "hosts"; vms = m
                for (n = 0; n < 8; n++) list = list (n ? "," : ",\"hosts\":{") "\"h" (home[m] + n) % hosts "\":0" (n == 7 ? "}" : "")
            }
            printf "%s{\"name\":\"r%d\",\"kind\":\"%s\",\"required\":true,\"vms\":[\"vm%s\"]%s}", r ? "," : "", r, kind, vms, list
        }
        printf "]}\n"
    }' >"$5"
}

# spent PROGRAMS FAILURES: CPU milliseconds, so that a busy machine gives the same figures.
spent() {
    local plan=("$1/holdfast-large-pool" plan "$2")
    # Earlier commits plan a file with the command line.
    [[ $("$1/holdfast" pool status --help) != *--from* ]] || plan=("$1/holdfast" pool status --from - --failures "$2" --json)
    { TIMEFORMAT='%U %S'; time "${plan[@]}" <"$folder/pool.json" >"$folder/answer" || [ $? = 3 ]; } 2>&1 |
        awk '{ print int(($1 + $2) * 1000) }'
}

median() { printf '%s\n' "$@" | sort -n | sed -n 3p; }

printf '| hosts | machines | filled | rules | failures | plan | most | CPU ms (median of 5) | former |\n|---|---|---|---|---|---|---|---|---|\n'
for case in "4 40 60 0 1" "8 120 70 0 1" "8 120 70 0 2" "16 400 80 0 2" "32 1000 85 0 2" "64 2000 85 0 1" "64 2000 85 0 2" \
    "64 2000 97 0 2" "64 2000 85 0 3" "64 2000 70 200 2" "64 2000 85 200 2"; do
    read -r hosts machines fill rules failures <<<"$case"
    pool "$hosts" "$machines" "$fill" "$rules" "$folder/pool.json"
    times=() before=()
    for _ in 1 2 3 4 5; do
        [ -z "$former" ] || before+=("$(spent "$former" "$failures")")
        times+=("$(spent "$programs" "$failures")")
    done
    read -r most plan < <(grep -oE '"(max_failures|plan_exists)" : [a-z0-9]*' "$folder/answer" | cut -d' ' -f3 | xargs)
    printf '| %s | %s | %s %% | %s | %s | %s | %s | %s | %s |\n' "$hosts" "$machines" "$fill" "$rules" "$failures" "$plan" "$most" \
        "$(median "${times[@]}")" "$(median "${before[@]}")"
done
