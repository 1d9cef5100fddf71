#!/usr/bin/env bash
# Builds the bundle for XCP-ng and XenServer: a tree that needs nothing of its host but the kernel, and its RPM.
#
# usage: packaging/xcp/build.sh BINARIES OUTPUT      (make packages KINDS=xcp)
#
# It links the objects of the release build again. The tree works in any directory; see launch.c.
set -euo pipefail
binaries=$(realpath "${1:?usage: packaging/xcp/build.sh BINARIES OUTPUT}") output=$(realpath -m "${2:?}")
cd "$(dirname "$0")/../.."
tree=$output/tree work=$output/work
rm -rf "$tree" "$work" "$output"/holdfast-xcp-*.rpm
mkdir -p "$tree"/{bin,lib,libexec,doc} "$work"

objects() { for name; do cat "$binaries/$name.product/Objects.LinkFileList"; echo; done | grep . | sort -u; }
link() { swiftc -use-ld=lld -Xlinker --gc-sections -Xlinker --icf=all -Xlinker --strip-all "$@"; }

# The scripts need no loader, so they work at every moment of an upgrade.
objects holdfast-cluster-stack >"$work/scripts"
link -static-executable "@$work/scripts" -Xlinker --defsym=main=holdfast_cluster_stack_main -o "$tree/bin/holdfast-cluster-stack"

clang -c -O2 packaging/xcp/main.c -o "$work/main.o"
{ echo "$work/main.o"; objects holdfast holdfastd holdfast-xapi-tool; } >"$work/daemon"
loader=$(readelf -l "$binaries/holdfastd" | sed -n 's/.*interpreter: \(.*\)]/\1/p')
echo '{ local: *; };' >"$work/exports"
# FoundationEssentials comes first. Otherwise lld takes one shared function from the full Foundation, and 40 MiB with it.
runtime=$(swiftc -print-target-info -static-stdlib | sed -n 's/.*"runtimeResourcePath": "\(.*\)"/\1/p')
link -static-stdlib "@$work/daemon" "$runtime/linux/libFoundationEssentials.a" \
    -lbpf -lmnl -lcrypto -liscsi -lmount -lnfs -lexpat -lsystemd -ltomlplusplus -lstdc++ -o "$tree/libexec/holdfastd" \
    -Xlinker --version-script="$work/exports" -Xlinker -zpack-relative-relocs -Xlinker -znow \
    -Xlinker --disable-new-dtags -Xlinker -rpath='$ORIGIN/../lib'
clang -O2 -Wall -Werror -static -s -Wl,--gc-sections packaging/xcp/launch.c -o "$tree/bin/holdfastd"
for name in holdfast holdfast-xapi-tool; do ln -s holdfastd "$tree/bin/$name"; done
for name in holdfast holdfastd holdfast-xapi-tool; do ln -s "${loader##*/}" "$tree/lib/$name"; done

for library in $(ldd "$tree/libexec/holdfastd" | grep -o '/[^ ]*'); do
    install -m 755 "$library" "$tree/lib/"
    package=$(dpkg-query -S "*/$(basename "$(realpath "$library")")" | sed -n '1s/:.*//p')
    dpkg-query -W -f '${source:Package} ${source:Version}\n' "$package" >>"$work/sources"
    [ ! -f "/usr/share/doc/$package/copyright" ] || cp "/usr/share/doc/$package/copyright" "$tree/doc/copyright.$package"
done
sort -u "$work/sources" >"$tree/doc/debian-sources"
cp LICENSE docs/how-to/xcp-ng.md "$tree/doc/"

size=$(du -sk "$tree" | cut -f1)
rpmbuild --quiet -bb packaging/xcp/holdfast-xcp.spec --define "_topdir $work" --define "_sourcedir $PWD" --define "_rpmdir $output" \
    --define "tree $tree" --define "holdfast_version $("$binaries/holdfastd" --version)" \
    --define "holdfast_release ${RELEASE:-1}"
echo "xcp-bundle: $(ls "$output"/*.rpm), $size KiB installed"
