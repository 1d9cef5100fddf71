# Publishes a tag such as v4.0.0. docs/how-to/packages.md says what the repository needs for that.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    permissions:
      contents: read
      pages: read
    container:
      image: swift:6.3.1-bookworm
      # The packages for Debian 13 are built in a root with mounts of its own.
      options: --privileged --init
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: scripts/install-deps.sh --packages && scripts/install-deps.sh --package-tests
      - name: Check that the tag is the version
        run: test "$GITHUB_REF_NAME" = "v$(dpkg-parsechangelog -l packaging/debian/changelog -S Version)"
      - id: pages
        uses: actions/configure-pages@v5
      - name: Build the documentation
        env:
          SITE_URL: ${{ steps.pages.outputs.base_url }}
          REPO_URL: ${{ github.server_url }}/${{ github.repository }}
        run: make docs
      # This signs with a throwaway key, for the linter. Only the unsigned packages leave this job.
      - run: make packages KINDS="debian12 debian13 xcp source"
      - run: packaging/lint.sh .build/deb/*.changes .build/debian13/deb/*.changes .build/packages/*/*.rpm
      - uses: actions/upload-artifact@v4
        with:
          name: unsigned
          path: .build/unsigned
      - uses: actions/upload-artifact@v4
        with:
          name: site
          path: .build/site

  # Only this job has the key. It builds nothing and uses no action: it runs this commit's scripts and Ubuntu's tools.
  # Without an action it cannot upload an artifact, so it hands its files on in a draft of the release.
  sign:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: signing
    permissions:
      actions: read
      contents: write
    defaults:
      run:
        shell: bash
    env:
      GH_REPO: ${{ github.repository }}
    steps:
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends apt-utils createrepo-c gpg gpg-agent rpm
      - name: Fetch the scripts and the packages
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          mkdir source
          gh api "repos/$GH_REPO/tarball/$GITHUB_SHA" | tar -xz --strip-components=1 -C source
          gh run download "$GITHUB_RUN_ID" --name unsigned --dir unsigned
      - name: Sign
        env:
          SECRET_KEY: ${{ secrets.SIGNING_KEY }}
        run: |
          GNUPGHOME=$(mktemp -d)
          export GNUPGHOME
          trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
          gpg --batch --import <<<"$SECRET_KEY"
          unset SECRET_KEY
          key=$(gpg --list-secret-keys --with-colons | awk -F: '$1 == "fpr" && !seen++ { print $10 }')
          SIGNING_KEY="${key:?the secret SIGNING_KEY holds no private key}" source/packaging/sign.sh unsigned packages
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          tar -cf repositories.tar packages
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)." \
            repositories.tar packages/{*/*.deb,*/*.rpm,SHA256SUMS*,xcp/holdfast.asc}

  # Nobody has run these packages yet. Their names say so, no repository has them, and a failure does not stop the release.
  untested:
    continue-on-error: true
    strategy:
      fail-fast: false
      matrix:
        include:
          - {kind: ubuntu24.04, runner: ubuntu-24.04, image: noble}
          - {kind: ubuntu26.04, runner: ubuntu-24.04, image: noble}
          - {kind: debian12, runner: ubuntu-24.04-arm, image: bookworm}
          - {kind: debian13, runner: ubuntu-24.04-arm, image: bookworm}
          - {kind: ubuntu24.04, runner: ubuntu-24.04-arm, image: noble}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 150
    container:
      image: swift:6.3.1-${{ matrix.image }}
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: scripts/install-deps.sh --packages && make packages KINDS=${{ matrix.kind }}
      - run: mkdir files && for file in .build/packages/*/*.deb; do cp "$file" "files/untested-${file##*/}"; done
      - uses: actions/upload-artifact@v4
        with:
          name: untested-${{ matrix.kind }}-${{ matrix.runner }}
          path: files

  publish:
    needs: [sign, untested]
    runs-on: ubuntu-24.04
    environment: github-pages
    permissions:
      contents: write
      pages: write
      id-token: write
    env:
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: site
          path: site
      - uses: actions/download-artifact@v4
        with:
          pattern: untested-*
          merge-multiple: true
          path: untested
      - name: Publish the packages and their checksums
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release download "$GITHUB_REF_NAME" --dir files
          (cd files && sha256sum --check SHA256SUMS)
          tar -xf files/repositories.tar -C site
          mkdir -p untested
          find untested -name '*.deb' -exec gh release upload "$GITHUB_REF_NAME" --clobber {} +
          gh release edit "$GITHUB_REF_NAME" --draft=false
      - uses: actions/upload-pages-artifact@v3
        with:
          path: site
      - name: Publish the documentation and the repositories
        uses: actions/deploy-pages@v4
