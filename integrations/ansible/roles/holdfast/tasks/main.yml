---
- name: Install Holdfast
  ansible.builtin.import_tasks: install.yml

- name: Create or join the pool
  ansible.builtin.import_tasks: pool.yml

- name: Protect the VMs
  ansible.builtin.import_tasks: vms.yml
  when:
    - holdfast_vms | length > 0
    - inventory_hostname == holdfast_member
    - holdfast_file.stat.exists or not ansible_check_mode
