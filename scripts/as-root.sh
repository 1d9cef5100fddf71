#!/usr/bin/env bash
# Runs a command through sudo, if that is needed and asks for no password; otherwise as this user.
#
# usage: scripts/as-root.sh COMMAND [ARGUMENT...]
if [ "$(id -u)" -ne 0 ] && sudo -n true 2>/dev/null; then exec sudo -n "$@"; fi
exec "$@"
