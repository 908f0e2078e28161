# One host at a time: the first saves the archive that all of them use.
- name: Save images
  ansible.builtin.command:
    argv: "{{ ['sh', role_path ~ '/files/save.sh', serfnode_archive_here, serfnode_part_mb | string] + serfnode_to_send }}"
  register: serfnode_parts
  changed_when: false
  delegate_to: localhost
  become: false
  throttle: 1

- name: Check the free disk space
  ansible.builtin.command:
    argv: [sh, -s, "{{ serfnode_archive_there }}", "{{ serfnode_parts.stdout_lines[-1].split()[-1] }}"]
    stdin: "{{ lookup('ansible.builtin.file', 'room.sh') }}"
  changed_when: false

- name: Send images
  ansible.builtin.copy:
    src: "{{ serfnode_archive_here }}/{{ item[0] }}"
    dest: "{{ serfnode_archive_there }}/{{ item[0] }}"
    mode: "0600"
  loop: "{{ serfnode_parts.stdout_lines | map('split') }}"
  loop_control:
    label: "part {{ item[1] }} of {{ item[2] }}, {{ item[3] }} of {{ item[4] }} MB"

- name: Load images
  ansible.builtin.command:
    argv: [sh, -ec, 'cat "$0"/part.* | docker load; rm -rf "$0"; rmdir "${0%/*}" 2>/dev/null || true', "{{ serfnode_archive_there }}"]
  changed_when: true

# They are kept for the next run if a host has not received them.
- name: Remove the saved images
  ansible.builtin.command:
    argv: [sh, -c, 'rm -rf "$0"; rmdir "${0%/*}" 2>/dev/null || true', "{{ serfnode_archive_here }}"]
  changed_when: false
  delegate_to: localhost
  become: false
  when: ansible_play_hosts | length == ansible_play_hosts_all | length
