# shellcheck shell=bash
# Runs the steps of a test, and prints the progress, the failures and a summary. The test scripts source this file.
#
# Add steps with `step`, then call `finish`. A failed step does not stop the later ones, so one run shows every failure.
# All output of a step goes to a file in SCRATCH-logs.
# HOLDFAST_TEST_UNTIL (seconds since 1970) is when the run must end. A step that has not ended by then fails.
# HOLDFAST_TEST_ONLY (a regular expression) selects steps by name.

steps_names=() steps_minutes=() steps_commands=() steps_yields=() steps_places=() steps_conditional=()
steps_optional=() steps_needs=()
steps_stage=0 steps_lane=0 steps_blocked=
steps_logs=${SCRATCH:-.build}-logs/$(basename "$0" .sh)
rm -rf "$steps_logs" && mkdir -p "$steps_logs" || exit 1
: >"$steps_logs/summary"

# step MINUTES NAME COMMAND [ARGUMENT...]: adds a step after the previous one. It fails when it takes longer than MINUTES,
# unless that is 0.
# While `steps_yield` is a number, steps run with the lowest priority, and MINUTES is multiplied by that number.
step() {
    [[ $2 =~ ${HOLDFAST_TEST_ONLY:-} ]] || return 0
    steps_minutes+=($(($1 * ${steps_yield:-1}))) steps_names+=("$2")
    steps_commands+=("$(printf '%q ' "${@:3}")") steps_yields+=("${steps_yield:-}") steps_optional+=("${is_optional:-}")
    steps_places+=("$steps_stage $steps_lane")
}

# meanwhile: the following steps run beside those since the last `afterwards`. There are three lanes.
meanwhile() { steps_lane=$((steps_lane + 1)); }

# afterwards: the following steps wait for all earlier ones.
afterwards() { steps_stage=$((steps_stage + 1)) steps_lane=0; }

# if_all_passed: the following steps are skipped if an earlier one has failed.
if_all_passed() { afterwards; steps_conditional[steps_stage]=yes; }

# needs_minutes MINUTES: like `afterwards`. If less time is left by then, the following steps get HOLDFAST_TEST_SHORT=yes,
# and the optional ones are skipped. A step that is not skipped has to pass.
needs_minutes() { afterwards; steps_needs[steps_stage]=$(($1 * 60)); }

# optional step ...: adds a step that is skipped if time is short.
optional() { is_optional=yes "$@"; }

# skip NAME REASON: records that a step does not run, and why.
skip() { echo "skipped  $1: $2" >>"$steps_logs/summary"; }

# cases MINUTES NAME PATH OPTION...: adds a step with cases of the integration suite.
cases() {
    step "$1" "$2" scripts/as-root.sh /usr/bin/python3 -B -m pytest --verbose --durations=10 "${@:3}"
}

steps_seconds_left() { echo $((${HOLDFAST_TEST_UNTIL:-9999999999} - $(date +%s))); }

steps_say() { printf '[%2d:%02d] %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$1"; }

# steps_excerpt LOG: prints the errors in the log of a failed step, and its end.
steps_excerpt() {
    local errors='error:|✘|^E  |^_{3,} .* _{3,}$'
    { head -n -50 "$1" | grep -aE "$errors" | awk '!seen[$0]++' | head -n 80; echo ...; tail -n 50 "$1"; } |
        cut -c1-600 | sed 's/^/    /'
}

# steps_run INDEX: runs one step, and records its result.
steps_run() {
    local name=${steps_names[$1]} limit=$((steps_minutes[$1] * 60)) began=$SECONDS status=0 pid log left yield=()
    log=$steps_logs/$(($1 + 1))-$(printf %s "$name" | tr -cs 'A-Za-z0-9' -).log
    left=$(steps_seconds_left)
    if [[ -n ${steps_optional[$1]} && -n $HOLDFAST_TEST_SHORT ]]; then skip "$name" "this run has no time left for it"; return; fi
    if [ -n "$steps_blocked" ]; then skip "$name" "an earlier step has failed"; return; fi
    [ "$left" -gt 0 ] || { echo "FAILED   $name: this run has no time left" >>"$steps_logs/summary"; return; }
    steps_say "step $(($1 + 1)) of ${#steps_names[@]}: $name"
    # With autogroups, `nice` counts only within a session.
    [ -z "${steps_yields[$1]}" ] || yield=(setsid sh -c 'echo 19 2>/dev/null >/proc/self/autogroup; exec nice -n 19 "$@"' sh)
    "${yield[@]}" timeout --kill-after=40 $((left < limit ? left : limit)) bash -c "${steps_commands[$1]}" </dev/null >"$log" 2>&1 &
    pid=$!
    # `timeout` has a process group of its own, which Ctrl-C does not reach.
    trap 'kill "$pid"; wait "$pid"; exit 130' INT TERM
    wait "$pid" || status=$?
    if [ "$status" -eq 0 ] && tail -n 1 "$log" | grep -qaE '^=+ [0-9]+ skipped'; then
        echo "skipped  $name: no case can run on this machine"
    elif [ "$status" -eq 0 ]; then
        echo "passed   $name ($((SECONDS - began)) s)"
    else
        echo "FAILED   $name (exit status $status after $((SECONDS - began)) s); see $log"
        { steps_say "FAILED: $name"; steps_excerpt "$log"; } >&2
    fi >>"$steps_logs/summary"
    # What pytest has skipped or left out, and its totals.
    grep -aE '^(SKIPPED \[|=+ .* in [0-9.]+s)' "$log" | cut -c1-300 | sed 's/^/           /' >>"$steps_logs/summary"
}

steps_run_lane() {
    local index
    for index in "${!steps_names[@]}"; do
        [ "${steps_places[index]}" != "$1 $2" ] || steps_run "$index"
    done
}

# finish: runs the steps, prints the summary and exits; with status 1 when a step failed.
finish() {
    local stage lanes lane status=0 expected
    expected=$(($(wc -l <"$steps_logs/summary") + ${#steps_names[@]}))
    for stage in $(seq 0 "$steps_stage"); do
        if [ -n "${steps_conditional[stage]:-}" ] && grep -q '^FAILED' "$steps_logs/summary"; then steps_blocked=yes; fi
        export HOLDFAST_TEST_SHORT=
        if [ "$(steps_seconds_left)" -lt "${steps_needs[stage]:-0}" ]; then HOLDFAST_TEST_SHORT=yes; fi
        lanes=()
        for lane in 0 1 2; do
            steps_run_lane "$stage" "$lane" &
            lanes+=($!)
        done
        trap 'kill "${lanes[@]}" 2>/dev/null; wait; exit 130' INT TERM
        wait
    done
    printf '\n--- summary after %d s; the full logs are in %s\n' "$SECONDS" "$steps_logs"
    cat "$steps_logs/summary"
    ! grep -q '^FAILED' "$steps_logs/summary" || status=1
    # A step that left no result has not passed.
    [ "$(grep -cE '^(passed|skipped|FAILED) ' "$steps_logs/summary")" -eq "$expected" ] || status=1
    exit "$status"
}
