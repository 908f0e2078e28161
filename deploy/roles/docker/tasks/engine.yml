# One task makes four checks, because a repeated run needs nothing else from most hosts: the host is
# reachable, we can become root, Python exists for Ansible's modules (bare Debian has none), and Docker exists.
- name: Connect to the host, and wait if its apt is busy
  ansible.builtin.raw: |
    export LC_ALL=C
    command -v python3 >/dev/null ||
      { apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends python3; } >&2 ||
      { echo 'Python cannot be installed' >&2; exit 1; }
    if timeout 20 docker version >/dev/null 2>&1; then echo engine; fi
  register: docker_reached
  until: "'Could not get lock' not in docker_reached | string"
  retries: 90
  delay: 10
  ignore_unreachable: true
  changed_when: false
  check_mode: false

- name: Install what the host lacks
  ansible.builtin.include_tasks: lacking.yml
  when: "'engine' not in docker_reached.stdout | default('')"

- name: Allow a user to use Docker
  ansible.builtin.user:
    name: "{{ docker_user }}"
    groups: docker
    append: true
  when: docker_user | length > 0
