---
galaxy_info:
  namespace: holdfast
  role_name: holdfast
  author: Holdfast maintainers
  description: Installs Holdfast, creates or joins a pool, and protects libvirt VMs.
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
