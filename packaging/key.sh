# shellcheck shell=bash
# Sourced by the scripts that sign. SIGNING_KEY names an RSA key in your GnuPG keyring; XCP-ng's rpm is too old for Ed25519.
# Without it, a key without a passphrase is made once and kept in SCRATCH/signing-key.

if [ -z "${SIGNING_KEY:-}" ]; then
    GNUPGHOME=$(realpath -m "${SCRATCH:-.build}/signing-key")
    export GNUPGHOME SIGNING_KEY="Holdfast local repository"
    install -d -m 700 "$GNUPGHOME"
    trap 'gpgconf --kill gpg-agent' EXIT
    gpg --list-secret-keys "$SIGNING_KEY" >/dev/null 2>&1 ||
        gpg --quiet --batch --passphrase '' --quick-generate-key "$SIGNING_KEY" rsa3072 sign never
fi

sign() { gpg --quiet --yes --local-user "$SIGNING_KEY" "$@"; }
