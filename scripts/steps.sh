# Runs the steps of a test, shows the progress and prints a summary. The test scripts and .ci/run source this file.
#
# Add steps with `step`, then call `finish`. A failed step does not stop the later ones, so one run shows every failure.
# HOLDFAST_TEST_UNTIL (seconds since 1970) skips each step whose time limit would end later than that.
# HOLDFAST_TEST_ONLY (a regular expression) selects steps by name.

steps_names=() steps_minutes=() steps_commands=() steps_report=()

# step MINUTES NAME COMMAND [ARGUMENT...]: adds a step. It fails when it takes longer than MINUTES.
# The command exits with status 75 when it cannot run on this machine, after it has printed the reason.
step() {
    [[ $2 =~ ${HOLDFAST_TEST_ONLY:-} ]] || return 0
    steps_minutes+=("$1") steps_names+=("$2") steps_commands+=("$(printf '%q ' "${@:3}")")
}

# skip NAME REASON: records that a step does not run, and why.
skip() { steps_report+=("skipped  $1: $2"); }

# once_more_if_late COMMAND [ARGUMENT...]: repeats a lab command that exits with status 2 (a timeout), which a busy
# machine can cause. The lab always asks its checker first, so a VM that ran twice gives status 1 and is never repeated.
once_more_if_late() {
    local status=0
    "$@" || status=$?
    [ "$status" -eq 2 ] || return "$status"
    printf '\n--- timed out at load %s; trying once more: %s\n' "$(cut -d' ' -f1-3 /proc/loadavg)" "$*"
    "$@"
}
export -f once_more_if_late

steps_progress() {
    printf '=== [step %d of %d, %d:%02d elapsed] %s%s\n' \
        $(($1 + 1)) "${#steps_names[@]}" $((SECONDS / 60)) $((SECONDS % 60)) "${2:-}" "${steps_names[$1]}"
}

# steps_run INDEX: runs one step and prints a progress line every 30 s. Returns the step's exit status.
steps_run() {
    local pid next=$((SECONDS + 30))
    steps_progress "$1"
    timeout --kill-after=20 "${steps_minutes[$1]}m" bash -c "${steps_commands[$1]}" </dev/null &
    pid=$!
    # `timeout` has a process group of its own, which Ctrl-C does not reach.
    trap 'kill "$pid"; wait "$pid"; exit 130' INT TERM
    while kill -0 "$pid" 2>/dev/null; do
        sleep 0.2
        [ "$SECONDS" -lt "$next" ] || { steps_progress "$1" "still running: "; next=$((SECONDS + 30)); }
    done
    wait "$pid"
}

# finish: runs the steps, prints the summary and exits; with status 1 when a step failed.
finish() {
    local index name minutes left began status passed=0 failed=0
    for index in "${!steps_names[@]}"; do
        name=${steps_names[index]} minutes=${steps_minutes[index]} began=$SECONDS status=0
        left=$(((${HOLDFAST_TEST_UNTIL:-9999999999} - $(date +%s)) / 60))
        if [ "$left" -lt "$minutes" ]; then
            skip "$name" "it can take $minutes minutes, and this run has $left left; run it by hand"
            continue
        fi
        steps_run "$index" || status=$?
        case $status in
        0) steps_report+=("passed   $name ($((SECONDS - began)) s)") passed=$((passed + 1)) ;;
        75) skip "$name" "it cannot run on this machine; its output above says why" ;;
        *) steps_report+=("FAILED   $name (exit status $status after $((SECONDS - began)) s)") failed=$((failed + 1)) ;;
        esac
    done
    printf '\n--- summary after %d s\n' "$SECONDS"
    printf '%s\n' "${steps_report[@]}"
    printf 'steps: %d passed, %d failed, %d skipped\n' "$passed" "$failed" $((${#steps_report[@]} - passed - failed))
    exit $((failed > 0))
}
