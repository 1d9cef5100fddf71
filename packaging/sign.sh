#!/usr/bin/env bash
# Makes a signed repository of each directory in PACKAGES, and signed checksums. It builds nothing, and runs nothing from PACKAGES.
#
# usage: packaging/sign.sh PACKAGES OUTPUT      (make packages; packaging/key.sh says who signs)
set -euo pipefail
usage="usage: packaging/sign.sh PACKAGES OUTPUT"
packages=${1:?$usage} output=${2:?$usage}
. "$(dirname "$0")/key.sh"

# A link could bring a file of this machine, such as the key, into a repository.
if [ -n "$(find "$packages" -mindepth 1 ! -type f ! -type d)" ]; then
    echo "$packages holds a link or a special file; nothing was signed. Build the packages again" >&2
    exit 1
fi
for directory in "$packages"/*/; do
    kind=$(basename "$directory")
    case $kind in
        debian* | ubuntu*) format=apt ;;
        *) format=yum ;;
    esac
    "$(dirname "$0")/repository.sh" "$format" "$directory" "$output/$kind"
done

cd "$output"
# The names have no directories, because people download single files.
find . \( -name '*.deb' -o -name '*.rpm' \) -exec sha256sum {} + | sed 's|  .*/|  |' | sort -k 2 >SHA256SUMS
sign --armor --detach-sign SHA256SUMS
echo "packages: all is in $output; docs/how-to/packages.md says how to install it"
