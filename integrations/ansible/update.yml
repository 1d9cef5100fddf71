---
- name: Update the hosts one at a time, and reboot each while its VMs run elsewhere
  hosts: holdfast
  become: true
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Update this host
      ansible.builtin.import_role:
        name: holdfast
        tasks_from: update
