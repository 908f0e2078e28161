- name: Stop if there is no cluster
  ansible.builtin.fail:
    msg: no host could found the cluster
  when: not serfnode_id

- name: Ask a member for the token
  ansible.builtin.command:
    argv: [docker, exec, "{{ serfnode_source.container }}", serfnode, token]
  delegate_to: "{{ serfnode_source.host }}"
  register: serfnode_token
  changed_when: false
  no_log: true
  when: not serfnode_token_file

# Passed on stdin, so that it does not show in the process list.
- name: Write the token
  ansible.builtin.command:
    argv: [sh, -ec, 'umask 077; mkdir -p "$0"; cat >"$0/token"', "{{ serfnode_own_folder }}"]
    stdin: "{{ lookup('ansible.builtin.file', serfnode_token_file) if serfnode_token_file else serfnode_token.stdout }}"
  changed_when: true
  no_log: true

- name: Start the node
  ansible.builtin.command:
    argv: "{{ serfnode_start + ['--volume=' ~ serfnode_own_folder ~ '/token:/run/secrets/serfnode_token:ro'] }}"
  changed_when: true

- name: Remove old images that no longer have a name
  ansible.builtin.command:
    argv: [docker, image, prune, --force, --filter, label=io.serfnode.image]
  changed_when: false
  when: serfnode_own | length > 0

- name: List the nodes and images again
  ansible.builtin.import_tasks: host.yml
