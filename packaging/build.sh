#!/usr/bin/env bash
# Builds the Debian or RPM packages from ready programs.
#
# usage: packaging/build.sh deb|srpm|rpm BINARIES OUTPUT      (make packages)
#   srpm   the source RPM; BINARIES is not used
#   rpm    only tests the spec file. These RPMs link Debian's libraries, so nobody can install them.
#
# It works on a copy of the source tree, because the package tools write into that tree and next to it.
set -euo pipefail
usage="usage: packaging/build.sh deb|srpm|rpm BINARIES OUTPUT"
kind=${1:?$usage} binaries=$(realpath -s "${2:?$usage}") output=$(realpath -m "${3:?$usage}")
cd "$(dirname "$0")/.."
fail() { printf '%s: %s\n' "$kind" "$1" >&2; exit 2; }

version=$(dpkg-parsechangelog -l packaging/debian/changelog -S Version)
if [ "$kind" != srpm ]; then
    [ -x "$binaries/holdfast" ] || fail "no $binaries/holdfast; run 'make build' first"
    ! ldd "$binaries/holdfast" | grep -q libswiftCore ||
        fail "$binaries/holdfast needs the Swift toolchain at run time; link it with --static-swift-stdlib, as 'make build' does"
    built=$("$binaries/holdfast" --version)
    [ "$built" = "$version" ] || fail "the programs are version $built, and packaging/debian/changelog says $version"
fi

tree=$output/holdfast-$version
rm -rf "$tree" "$output/work" "$output"/holdfast*.{deb,changes,buildinfo,rpm}
mkdir -p "$tree"
tar -c --exclude='./.*' --exclude="./${SCRATCH:-.build}*" . | tar -x -C "$tree"

case $kind in
    deb)
        mv "$tree/packaging/debian" "$tree/debian"
        # Packages for two releases need different versions: 4.0.0+debian12.
        release=$(packaging/this-release.sh)
        sed -i "1s/($version)/($version+$release)/" "$tree/debian/changelog"
        (cd "$tree" && HOLDFAST_BINARIES=$binaries dpkg-buildpackage --build=binary --no-sign) >"$output/build.log" 2>&1
        ;;
    srpm)
        mkdir -p "$output/work/SOURCES"
        sed -i "s/^Version:.*/Version:        $version/" "$tree/packaging/holdfast.spec"
        tar -C "$output" --exclude=Package.resolved -czf "$output/work/SOURCES/holdfast-$version.tar.gz" "holdfast-$version"
        rpmbuild -bs "$tree/packaging/holdfast.spec" --define "_topdir $output/work" --define "_srcrpmdir $output" >"$output/build.log" 2>&1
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
du -h "$output"/*."${kind#s}"
