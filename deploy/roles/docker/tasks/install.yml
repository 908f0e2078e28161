# A new server updates its packages by itself, which may take ten minutes.
- name: List the Docker packages of this release, and wait if apt is busy
  ansible.builtin.command:
    argv: [sh, -s]
    stdin: "{{ lookup('ansible.builtin.file', 'packages.sh') }}"
  register: docker_packages
  until: "'Could not get lock' not in docker_packages | string"
  retries: 90
  delay: 10
  changed_when: false

# The engine needs AppArmor's parser wherever the kernel has AppArmor, and git for a Git build context.
- name: Install the distribution's Docker
  ansible.builtin.apt:
    name: "{{ ['apparmor', 'ca-certificates', 'git'] + docker_packages.stdout_lines | map('split') | map('first') }}"
    install_recommends: false
    lock_timeout: 900
  when: docker_packages.stdout | length > 0

- name: Start Docker, and enable it at boot
  ansible.builtin.service:
    name: docker
    state: started
    enabled: true

- name: Wait until Docker answers
  ansible.builtin.command: timeout 10 docker version
  register: docker_answer
  changed_when: false
  until: docker_answer is success
  retries: 15
  delay: 1
