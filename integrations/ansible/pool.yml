---
- name: Make one pool of the hosts in the group holdfast
  hosts: holdfast
  become: true
  gather_facts: false
  roles:
    - holdfast
