name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 100
    container:
      image: swift:6.3.1-bookworm
      # The lab needs network namespaces, cgroups and FUSE.
      options: --privileged --init --volume /var/tmp --volume /run/holdfast-lab
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD" && scripts/install-deps.sh
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: .build-logs
          include-hidden-files: true
