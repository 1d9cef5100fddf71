# The documentation site. `make docs` builds it.
site_name: Holdfast
site_description: High availability for virtual machines
site_url: !ENV SITE_URL
repo_url: !ENV REPO_URL
use_directory_urls: false
hooks: [scripts/site/hooks.py]
not_in_nav: internals/decisions/0*
validation: {omitted_files: warn, absolute_links: warn, unrecognized_links: warn, anchors: warn}

theme:
  name: material
  font: false
  icon: {logo: material/anchor}
  features: [navigation.tabs, navigation.sections, navigation.footer, content.code.copy]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Dark style}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Light style}

markdown_extensions:
  - sane_lists
  - pymdownx.superfences
  - toc: {permalink: true}

nav:
  - Get started:
      - Quick start: index.md
      - start/how-it-works.md
      - start/two-hosts.md
      - start/one-host-to-a-pool.md
      - start/production.md
      - start/comparison.md
      - start/evidence.md
  - How to:
      - Set up:
          - how-to/packages.md
          - how-to/storage.md
          - how-to/watchdogs.md
          - how-to/networks.md
          - how-to/selinux.md
          - how-to/pool.md
          - how-to/pool-of-two.md
          - how-to/choose-times.md
          - how-to/protect-vms.md
          - how-to/move-disks.md
          - how-to/mirrors.md
          - how-to/migration.md
          - how-to/ansible.md
          - how-to/monitoring.md
          - how-to/ups.md
          - how-to/ceph.md
          - how-to/xcp-ng.md
      - Run:
          - how-to/manage-vms.md
          - how-to/page.md
          - how-to/test-failures.md
          - how-to/review-an-outage.md
          - how-to/maintenance.md
          - how-to/placement.md
          - how-to/fence-agents.md
          - how-to/backups.md
          - how-to/upgrade.md
          - how-to/upgrade-libvirt.md
          - how-to/configure.md
          - how-to/move-statefile.md
      - Repair:
          - how-to/repair.md
          - how-to/lost-statefile.md
          - how-to/lost-portal.md
  - Reference:
      - Settings and commands: reference/settings.md
      - reference/status.md
      - reference/alerts.md
      - reference/libvirt.md
      - reference/metrics.md
      - reference/scripts.md
      - reference/systems.md
      - reference/stability.md
      - reference/assumptions.md
      - SECURITY.md
      - CHANGELOG.md
  - Internals:
      - Design:
          - internals/architecture.md
          - internals/protocol.md
          - internals/timing.md
          - internals/formats.md
          - internals/xapi.md
          - internals/glossary.md
          - internals/decisions/index.md
      - Tests:
          - internals/lab.md
          - internals/matrix.md
          - internals/exhaustive.md
          - internals/mutants.md
          - Tests/Scenarios/README.md
          - Benchmarks/README.md
          - Benchmarks/RESULTS.md
          - findings/README.md
      - CONTRIBUTING.md
