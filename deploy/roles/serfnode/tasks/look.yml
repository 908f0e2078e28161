# This comes first, because the node's image lists the images of its children.
- name: List the images of this machine
  ansible.builtin.command:
    argv: "{{ ['sh', role_path ~ '/files/images.sh', ''] + serfnode_images }}"
  register: serfnode_look_here
  changed_when: false
  check_mode: false
  delegate_to: localhost
  become: false

- name: List the nodes and images of the host
  ansible.builtin.import_tasks: host.yml

# A stopped node cannot report its cluster, so a second one would be founded.
- name: Start the stopped node
  ansible.builtin.include_tasks: again.yml
  when:
    - serfnode_own.deployed | default('') | length > 0
    - not serfnode_own.running

# Otherwise a run with --limit would found a second cluster.
- name: Ask the other hosts of the inventory
  ansible.builtin.command:
    argv: [sh, -s, "{{ serfnode_name }}"]
    stdin: "{{ lookup('ansible.builtin.file', 'nodes.sh') }}"
  loop: "{{ serfnode_others }}"
  delegate_to: "{{ item }}"
  register: serfnode_asked
  run_once: true
  changed_when: false
  check_mode: false
  failed_when: false
  # Both are needed: in a task that runs once, one unreachable host would fail all hosts.
  ignore_unreachable: true
  ignore_errors: true
  when: not serfnode_id

- name: Stop if the node cannot be deployed here
  ansible.builtin.fail:
    msg: "{{ serfnode_objection }}"
  when: serfnode_objection | length > 0
