---
- name: List the VMs of the pool
  ansible.builtin.command: holdfast vm list --json
  register: holdfast_list
  changed_when: false
  failed_when: holdfast_list.rc not in [0, 3]
  check_mode: false

- name: Protect each VM that is not protected
  ansible.builtin.command:
    argv: [holdfast, vm, protect, --wait, "60", "{{ item }}"]
  loop: "{{ holdfast_vms | difference((holdfast_list.stdout | from_json).vms | selectattr('haRestartPriority') | map(attribute='name')) }}"
  changed_when: true
