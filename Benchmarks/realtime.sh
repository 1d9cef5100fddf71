# shellcheck shell=bash disable=SC2034
# Sets `realtime`, the command prefix for a measured program. Sourced by the other scripts.
realtime=()
if chrt -r 5 true 2>/dev/null; then realtime=(chrt -r 5); fi
