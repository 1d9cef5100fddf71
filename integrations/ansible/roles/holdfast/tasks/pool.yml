---
- name: See whether this host is in a pool
  ansible.builtin.stat:
    path: /etc/holdfast/holdfast.toml
  register: holdfast_file

- name: Choose a host that is in the pool, or else the first
  ansible.builtin.set_fact:
    holdfast_member: >-
      {{ ansible_play_hosts | map('extract', hostvars) | selectattr('holdfast_file', 'defined')
         | selectattr('holdfast_file.stat.exists') | map(attribute='inventory_hostname')
         | first | default(ansible_play_hosts[0]) }}

# The command refuses a statefile that holds a pool, so a play without any of its hosts destroys nothing.
- name: Create the pool
  ansible.builtin.command:
    argv: >-
      {{ ['holdfast', 'pool', 'create', '--statefile', holdfast_statefile, '--yes', '--json']
         + holdfast_create_options + holdfast_host_options }}
    creates: /etc/holdfast/holdfast.toml
  when: inventory_hostname == holdfast_member
  register: holdfast_created
  failed_when: false
  no_log: true

- name: Say why the pool was not created
  ansible.builtin.fail:
    msg: "{{ holdfast_created.stderr | default('') or holdfast_created.msg }}"
  when: holdfast_created.rc | default(0) != 0
  any_errors_fatal: true

- name: Revoke the token that nobody needs
  ansible.builtin.command: holdfast pool tokens revoke {{ (holdfast_created.stdout | from_json).id }} --yes
  when: inventory_hostname == holdfast_member and not holdfast_file.stat.exists and not ansible_check_mode
  changed_when: true

- name: Ask the pool for a token for the new hosts
  vars:
    holdfast_count: >-
      {{ ansible_play_hosts | difference([holdfast_member]) | map('extract', hostvars)
         | rejectattr('holdfast_file.stat.exists') | list | length }}
  ansible.builtin.command: holdfast pool tokens new --uses {{ holdfast_count }} --yes --json
  when: holdfast_count | int > 0 and inventory_hostname == holdfast_member
  register: holdfast_token
  changed_when: true
  any_errors_fatal: true
  no_log: true

- name: Join the pool, one host at a time
  when: inventory_hostname != holdfast_member and not holdfast_file.stat.exists
  throttle: 1
  block:
    - name: Join with the token
      ansible.builtin.command:
        argv: "{{ ['holdfast', 'pool', 'join', holdfast_statefile, '--yes'] + holdfast_host_options }}"
        stdin: "{{ '' if ansible_check_mode else (hostvars[holdfast_member].holdfast_token.stdout | from_json).token }}"
        creates: /etc/holdfast/holdfast.toml
      register: holdfast_joined
      failed_when: false
      no_log: true

    - name: Say why this host has not joined
      ansible.builtin.fail:
        msg: "{{ holdfast_joined.stderr | default('') or holdfast_joined.msg }}"
      when: holdfast_joined.rc | default(1) != 0
