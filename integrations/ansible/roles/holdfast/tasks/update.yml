---
- name: Ask for this host's name in the pool
  ansible.builtin.command: holdfast status --json
  register: holdfast_own
  changed_when: false
  check_mode: false

- name: Make sure that the pool can do without this host
  ansible.builtin.command: holdfast pool reboot --dry-run {{ (holdfast_own.stdout | from_json).host }}
  changed_when: false
  check_mode: false

- name: Upgrade the packages
  ansible.builtin.apt:
    update_cache: true
    upgrade: "{{ holdfast_upgrade }}"
  register: holdfast_upgraded

# It is no handler, because holdfast_always_reboot runs it without a change.
- name: Reboot this host  # noqa: no-handler
  when: holdfast_upgraded is changed or holdfast_always_reboot
  delegate_to: "{{ groups['holdfast'] | reject('equalto', inventory_hostname) | first }}"
  block:
    # An upgrade of Holdfast restarts its services.
    - name: Wait until the pool is protected
      ansible.builtin.command: holdfast status
      register: holdfast_status
      until: holdfast_status.rc == 0
      retries: 60
      delay: 5
      changed_when: false

    - name: Have the pool empty it, reboot it and bring its VMs back
      ansible.builtin.command: holdfast pool reboot --yes --by ansible {{ (holdfast_own.stdout | from_json).host }}
      changed_when: true
