#!/usr/bin/env bash
# Makes a signed apt or yum repository. Copy its folder to the hosts, or serve it over HTTP (docs/how-to/packages.md).
#
# usage: packaging/repository.sh apt|yum PACKAGES OUTPUT      (make packages; packaging/key.sh says who signs)
set -euo pipefail
usage="usage: packaging/repository.sh apt|yum PACKAGES OUTPUT"
kind=${1:?$usage} packages=$(realpath "${2:?$usage}") output=$(realpath -m "${3:?$usage}")
. "$(dirname "$0")/key.sh"

mkdir -p "$output"
cd "$output"
rm -rf holdfast*.{deb,rpm} Packages Release InRelease repodata
case $kind in
    apt)
        cp "$packages"/*.deb .
        apt-ftparchive packages . >Packages
        release=$(apt-ftparchive -o APT::FTPArchive::Release::Origin=Holdfast -o APT::FTPArchive::Release::Label=Holdfast release .)
        printf '%s\n' "$release" >Release
        sign --clearsign --output InRelease Release
        ;;
    yum)
        # XCP-ng 8.3 has rpm 4.11 and yum 3, so the signature also covers the payload, and the lists use gzip.
        cp "$packages"/*.rpm .
        rpmsign --addsign --rpmv3 --define "_gpg_name $SIGNING_KEY" --define "__gpg $(command -v gpg)" ./*.rpm >/dev/null
        createrepo_c --quiet --no-database --general-compress-type=gz .
        sign --armor --detach-sign repodata/repomd.xml
        ;;
    *) echo "$usage" >&2; exit 2 ;;
esac
gpg --armor --export "$SIGNING_KEY" >holdfast.asc
echo "repository: $output is ready for $kind"
