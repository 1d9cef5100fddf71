# The documentation site. `make docs` builds it.
site_name: Holdfast
site_description: High availability for virtual machines
site_url: !ENV SITE_URL
repo_url: !ENV REPO_URL
use_directory_urls: false
hooks: [scripts/site/hooks.py]
not_in_nav: decisions/0*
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
      - start/production.md
      - start/comparison.md
      - What was tested: EVIDENCE.md
  - How to:
      - Set up:
          - Install the packages: PACKAGES.md
          - Prepare the storage: STORAGE.md
          - Make and change a pool: POOL.md
          - how-to/networks.md
          - how-to/migration.md
          - how-to/ansible.md
          - Rehearse a failure: REHEARSAL.md
          - Get alerts and metrics: MONITORING.md
          - how-to/ups.md
          - CEPH.md
          - Use XCP-ng: XCP-NG.md
      - Run:
          - Watch a pool: PAGE.md
          - Say where VMs run: PLACEMENT.md
          - Restart VMs sooner: RECOVERY.md
          - how-to/backups.md
          - how-to/maintenance.md
          - how-to/upgrade.md
          - how-to/upgrade-libvirt.md
          - how-to/configure.md
          - how-to/move-statefile.md
      - Repair:
          - how-to/lost-statefile.md
          - how-to/lost-portal.md
  - Reference:
      - Settings and commands: reference/settings.md
      - Warnings, failures and alerts: OPERATING.md
      - LIBVIRT.md
      - Findings of pool check: AUDIT.md
      - WATCHDOGS.md
      - TIMING.md
      - reference/scripts.md
      - reference/stability.md
      - reference/assumptions.md
      - SECURITY.md
      - GLOSSARY.md
      - CHANGELOG.md
  - Internals:
      - Design:
          - ARCHITECTURE.md
          - Protocol: PROTOCOL.md
          - FORMATS.md
          - decisions/README.md
      - Tests:
          - LAB.md
          - Tests/Scenarios/README.md
          - MATRIX.md
          - EXHAUSTIVE.md
          - Mutants: MUTANTS.md
          - Benchmarks/README.md
          - Benchmark results: Benchmarks/RESULTS.md
          - findings/README.md
      - CONTRIBUTING.md
