#!/usr/bin/env bash
# Makes a signed apt repository. Copy its folder to the hosts, or serve it over HTTP (docs/PACKAGES.md).
#
# usage: packaging/apt-repo.sh PACKAGES OUTPUT [KEY]      (make packages)
#   KEY   a key in your GnuPG keyring. Without it, a key without a passphrase is made once and kept in OUTPUT-key.
set -euo pipefail
usage="usage: packaging/apt-repo.sh PACKAGES OUTPUT [KEY]"
packages=$(realpath "${1:?$usage}") output=$(realpath -m "${2:?$usage}") key=${3:-}

if [ -z "$key" ]; then
    export GNUPGHOME=$output-key
    key="Holdfast local repository"
    install -d -m 700 "$GNUPGHOME"
    trap 'gpgconf --kill gpg-agent' EXIT
    gpg --list-secret-keys "$key" >/dev/null 2>&1 ||
        gpg --quiet --batch --passphrase '' --quick-generate-key "$key" ed25519 sign never
fi

mkdir -p "$output"
cd "$output"
rm -f holdfast*.deb Packages Release InRelease
cp "$packages"/*.deb .
apt-ftparchive packages . >Packages
release=$(apt-ftparchive -o APT::FTPArchive::Release::Origin=Holdfast -o APT::FTPArchive::Release::Label=Holdfast release .)
printf '%s\n' "$release" >Release
gpg --quiet --local-user "$key" --clearsign --output InRelease Release
gpg --export "$key" >holdfast.gpg
cat <<TEXT
apt-repo: $output is ready. On each host, with this folder copied to /srv/holdfast-apt:
  install -D -m 644 /srv/holdfast-apt/holdfast.gpg /etc/apt/keyrings/holdfast.gpg
  echo 'deb [signed-by=/etc/apt/keyrings/holdfast.gpg] file:/srv/holdfast-apt ./' >/etc/apt/sources.list.d/holdfast.list
  apt update && apt install holdfast
TEXT
