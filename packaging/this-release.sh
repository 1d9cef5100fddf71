#!/bin/sh
# Prints the name of the release that this system runs, such as debian13, ubuntu24.04 or debianunstable.
. /etc/os-release
echo "$ID${VERSION_ID:-unstable}"
