# The output of the failed task, from every field that may hold it.
docker_said: |-
  {{ ansible_failed_result.stdout | default('') }}
  {{ ansible_failed_result.stderr | default('') }}
  {{ ansible_failed_result.results | default([]) | map(attribute='stderr', default='') | select | join('\n') }}
  {{ ansible_failed_result.module_stderr | default('') }}
  {{ ansible_failed_result.msg | default('') | regex_replace('(Task|Action|Module) failed: ', '') }}
docker_lines: >-
  {{ docker_said.splitlines() | map('trim') | reject('match', '^$|non-zero return code|One or more items failed|Shared connection|Warning: Permanently') }}
# The last lines give the reason. Earlier ones only show progress.
docker_reason: "{{ (docker_lines | list)[-3:] | join('; ') or ansible_failed_task.name }}"
docker_next_step: >-
  {%- set found = namespace(step='run the same command again, with -v to see more') -%}
  {%- for hint in docker_hints | reverse if docker_said is search(hint.said, ignorecase=true) -%}
  {%- set found.step = hint.step -%}
  {%- endfor -%}
  {{ found.step }}
# The first match wins.
docker_hints:
  - said: registry.*/v[12]/|pull access denied|manifest unknown|failed to resolve reference
    step: correct the image's name, or build it on this machine; what neither has is looked for in a registry
  - said: not all of its children run
    step: see why with docker logs on that host, correct it, then run the same command again
  - said: docker does not answer on
    step: start it on that machine, or let your user use it, then run the same command again
  - said: could not resolve hostname|name or service not known
    step: correct its name in the inventory, or give its address as ansible_host
  - said: host key verification failed|host identification has changed
    step: "see that it is the right host, then log in once by hand to take its key: ssh {{ ansible_host | default(inventory_hostname) }}"
  - said: permission denied \(|too many authentication failures|incorrect password
    step: "give the right user and key (ansible_user and --private-key), or put your key on the host: ssh-copy-id"
  - said: no route to host|connection (timed out|refused|reset|closed)|operation timed out|network is unreachable
    step: see whether it is switched on and lets ssh through, then run the same command again
  - said: could not get lock|failed to lock apt
    step: let the other program that uses apt there finish, then run the same command again
  - said: sudo|password is required|privilege escalation
    step: log in as root (ansible_user=root), or let the user use sudo and give its password with --ask-become-pass
  - said: no space left|disk is full
    step: "make room there (docker system prune removes what no container uses), then run the same command again"
  - said: unable to fetch|failed to fetch|could not resolve|temporary failure|no installation candidate|cannot be installed|neither debian nor ubuntu
    step: let the host reach its package archive, or install Docker there by hand, then run the same command again
  - said: is of another cluster
    step: >-
      to have the host join, remove that node (deploy.sh stop --limit {{ inventory_hostname }} serfnode_name=NAME),
      to keep both give one another serfnode_cluster; then run the same command again
  - said: was away when the secret was replaced
    step: give it the new token with serfnode keys rejoin, then run the same command again
  - said: serfnode_token_file was replaced
    step: save the output of serfnode token in that file, then run the same command again
  - said: this playbook has not made
    step: remove that container, or choose another serfnode_name, then run the same command again
  - said: peer holds a token
    step: put it into a file on this machine and name that as serfnode_token_file
