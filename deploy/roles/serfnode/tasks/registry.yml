- name: Push images to the registry
  ansible.builtin.command:
    argv: [sh, -ec, 'docker tag "$0" "$1"; docker push -q "$1"; docker rmi "$1"', "{{ item }}", "{{ remote_registry }}/{{ item }}"]
  loop: "{{ serfnode_to_send }}"
  changed_when: true
  delegate_to: localhost
  become: false
  # The push for the next host then finds all layers in the registry.
  throttle: 1

# Images keep their local name. The registry's name for them is removed.
- name: Pull images from the registry
  ansible.builtin.command:
    argv: [sh, -ec, 'docker pull -q "$1"; docker tag "$1" "$0"; docker rmi "$1"', "{{ item }}", "{{ remote_registry }}/{{ item }}"]
  loop: "{{ serfnode_to_send + serfnode_to_pull }}"
  register: serfnode_pulled
  changed_when: serfnode_pulled.rc == 0
  # An image that was not pushed to the registry is pulled by its own name.
  failed_when: serfnode_pulled.rc != 0 and item in serfnode_to_send

- name: List the nodes and images again
  ansible.builtin.import_tasks: host.yml
