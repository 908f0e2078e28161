# Each task costs a process per host, even when it is skipped. So tasks that most runs do not need are in
# separate files, each behind one condition.
#
# A rescue waits until the other hosts reach the end of the block. So each step is its own block: a failed
# host leaves the play before the others continue, and none of them relies on it.
- name: Connect to the host
  block:
    - name: Connect to the host
      ansible.builtin.import_tasks: reach.yml
  rescue: &explain
    - name: Explain the problem
      ansible.builtin.import_role:
        name: docker
        tasks_from: explain.yml

- name: List the nodes and images of the host
  block:
    - name: List the nodes and images of the host
      ansible.builtin.import_tasks: look.yml
  rescue: *explain

- name: Copy images and secrets
  block:
    - name: Copy images
      ansible.builtin.import_tasks: images.yml

    - name: Copy secrets
      ansible.builtin.include_tasks: secrets.yml
      when: serfnode_secrets | length > 0
  rescue: *explain

- name: Start a new cluster
  block: &found
    - name: Start a new cluster
      ansible.builtin.include_tasks: found.yml
      when: serfnode_founds
  rescue: *explain

- name: Start the cluster on another host if the first one failed
  block: *found
  rescue: *explain

- name: Create the node
  block:
    - name: Create the node
      ansible.builtin.include_tasks: make.yml
      when: serfnode_own.deployed | default('') != serfnode_deployed
  rescue: *explain

- name: Wait for the other nodes
  block:
    - name: Wait until the node sees all others
      ansible.builtin.command:
        argv: >-
          {{ ['docker', 'exec', '-i', serfnode_name, 'sh', '-s', serfnode_timeout | string]
             + serfnode_members | map(attribute='address') | select | unique }}
        stdin: "{{ lookup('ansible.builtin.file', 'whole.sh') }}"
      changed_when: false
  rescue: *explain

- name: Report
  ansible.builtin.import_tasks: report.yml
