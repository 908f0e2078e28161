- name: Create a folder that only root can open
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0700"
  loop: ["{{ serfnode_own_folder }}", "{{ serfnode_own_folder }}/secrets"]

- name: Copy the secrets
  ansible.builtin.copy:
    src: "{{ item.value }}"
    dest: "{{ serfnode_own_folder }}/secrets/{{ item.key }}"
    # Readable by any user in a container.
    mode: "0444"
  loop: "{{ serfnode_secrets | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
  register: serfnode_secret_files
  no_log: true
