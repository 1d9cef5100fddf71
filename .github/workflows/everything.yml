# Runs every integration case, also those that CI leaves out, and the soak (docs/internals/lab.md).
name: Everything

on:
  schedule:
    - cron: "17 1 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  cases:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        part: [0, 1, 2, 3, 4, 5, 6, 7]
    container:
      image: swift:6.3.1-bookworm
      # The lab needs network namespaces, cgroups and FUSE.
      options: --privileged --init --volume /var/tmp --volume /run/holdfast-lab
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD" && scripts/install-deps.sh
      - run: make packages KINDS=debian13
      - run: make --keep-going integration soak ARGS="--part=${{ matrix.part }}/8 --packages=$PWD/.build/packages/debian13"
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.part }}
          path: /var/tmp/holdfast-*-logs-*
