#!/usr/bin/env bash
# Builds the Debian or RPM packages from ready programs.
#
# usage: packaging/build.sh deb|rpm BINARIES OUTPUT      (make packages)
#
# It works on a copy of the source tree, because the package tools write into that tree and next to it.
set -euo pipefail
usage="usage: packaging/build.sh deb|rpm BINARIES OUTPUT"
kind=${1:?$usage} binaries=$(realpath -s "${2:?$usage}") output=$(realpath -m "${3:?$usage}")
cd "$(dirname "$0")/.."
fail() { printf '%s: %s\n' "$kind" "$1" >&2; exit 2; }

[ -x "$binaries/holdfast" ] || fail "no $binaries/holdfast; run 'make build' first"
! ldd "$binaries/holdfast" | grep -q libswiftCore ||
    fail "$binaries/holdfast needs the Swift toolchain at run time; link it with --static-swift-stdlib, as 'make build' does"
version=$("$binaries/holdfast" --version)
[ "$version" = "$(dpkg-parsechangelog -l packaging/debian/changelog -S Version)" ] || fail "the programs are version $version; add it to packaging/debian/changelog"

tree=$output/holdfast-$version
rm -rf "$tree" "$output/work" "$output"/holdfast*.{deb,changes,buildinfo,rpm}
mkdir -p "$tree"
tar -c --exclude='./.*' --exclude="./${SCRATCH:-.build}*" . | tar -x -C "$tree"

case $kind in
    deb)
        mv "$tree/packaging/debian" "$tree/debian"
        # Packages for two Debian releases need different versions: 1.0.0+debian12.
        release=$(. /etc/os-release && echo "$ID${VERSION_ID:-}")
        sed -i "1s/($version)/($version+$release)/" "$tree/debian/changelog"
        (cd "$tree" && HOLDFAST_BINARIES=$binaries dpkg-buildpackage --build=binary --no-sign) >"$output/build.log" 2>&1
        ;;
    rpm)
        # Debian's rpm knows no installed packages, so it cannot check what the build requires.
        (cd "$tree" && rpmbuild -bb --nodeps --build-in-place packaging/holdfast.spec --define "_topdir $output/work" \
            --define "_rpmdir $output" --define "_rpmfilename %%{NVRA}.rpm" --define "holdfast_version $version" \
            --define "holdfast_binaries $binaries") >"$output/build.log" 2>&1
        ;;
    *) fail "$usage" ;;
esac || { tail -n 20 "$output/build.log" >&2; fail "the build failed; see $output/build.log"; }
rm -rf "$tree" "$output/work"
du -h "$output"/*."$kind"
