---
- name: Add the repository
  when: holdfast_repository | length > 0
  block:
    - name: Copy the key of the repository
      ansible.builtin.copy:
        src: "{{ holdfast_repository_key }}"
        dest: /etc/apt/keyrings/holdfast.asc
        mode: "0644"

    - name: Tell apt about the repository
      ansible.builtin.copy:
        content: "deb [signed-by=/etc/apt/keyrings/holdfast.asc] {{ holdfast_repository }} ./\n"
        dest: /etc/apt/sources.list.d/holdfast.list
        mode: "0644"

    # The module apt fails if any other source is out of reach.
    - name: Update the package lists  # noqa: command-instead-of-module
      ansible.builtin.command: apt-get update
      changed_when: false

# Never "latest": an upgrade must take one host at a time.
- name: Install the packages
  ansible.builtin.apt:
    name: "{{ holdfast_packages }}"
    state: present
