---
# docs/how-to/ansible.md explains these. holdfast_statefile has no default.
holdfast_vms: []
holdfast_repository: ""
holdfast_repository_key: holdfast.asc
holdfast_packages: [holdfast]
holdfast_create_options: []
holdfast_host_options: []
holdfast_upgrade: safe
holdfast_always_reboot: false
