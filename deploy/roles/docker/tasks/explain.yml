# For `rescue`: prints the host, the problem and the next step. The final report repeats them.
- name: Remember the problem
  ansible.builtin.set_fact:
    docker_problem: "{{ docker_reason | trim }}; {{ docker_next_step }}"

- name: Report the problem
  ansible.builtin.fail:
    msg: "{{ inventory_hostname }}: {{ docker_problem }}"
