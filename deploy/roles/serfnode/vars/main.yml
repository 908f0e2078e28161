# Derived from the results of tasks. Do not set these.

serfnode_own_folder: "{{ serfnode_folder }}/{{ serfnode_name }}"

# The nodes on this play's remaining hosts, on hosts of earlier plays, and on hosts that were queried.
serfnode_known: >-
  {{ (ansible_play_hosts + groups['all'] | reject('in', ansible_play_hosts_all)) | map('extract', hostvars)
     | selectattr('serfnode_nodes', 'defined') | map(attribute='serfnode_nodes') | flatten
     + serfnode_elsewhere }}
# Hosts not inspected yet: in no play so far, or in a later batch of this one.
serfnode_others: >-
  {{ serfnode_hosts | reject('in', ansible_play_batch) | reject('in', serfnode_known | map(attribute='host'))
     | reject('in', ansible_play_hosts_all | reject('in', ansible_play_hosts)) }}
serfnode_elsewhere: >-
  {%- set found = [] -%}
  {%- for asked in (serfnode_asked | default({})).results | default([]) -%}
  {%- for line in asked.stdout_lines | default([]) if line -%}
  {%- set _ = found.append(line | from_json | combine({'host': asked.item})) -%}
  {%- endfor -%}{%- endfor -%}
  {{ found }}
serfnode_members: >-
  {{ serfnode_known | selectattr('id', 'defined') | selectattr('id') | selectattr('cluster', 'eq', serfnode_cluster) }}
# The ids that clusters had before their secret was replaced.
serfnode_retired: "{{ serfnode_members | map(attribute='retired', default=[]) | flatten }}"
serfnode_token_id: >-
  {{ (lookup('ansible.builtin.file', serfnode_token_file) ~ '--').split('-')[1] if serfnode_token_file else '' }}
# Of several clusters with the same name, the one with the most nodes wins, else that of the first host.
serfnode_id: >-
  {%- set ids = serfnode_members | map(attribute='id') | reject('in', serfnode_retired) | list -%}
  {%- set most = namespace(id='', count=0) -%}
  {%- for id in ids if ids.count(id) > most.count -%}
  {%- set most.id = id -%}{%- set most.count = ids.count(id) -%}
  {%- endfor -%}
  {{ serfnode_token_id or most.id }}
# The node to ask for the token.
serfnode_source: "{{ serfnode_members | selectattr('id', 'eq', serfnode_id) | first | default({}) }}"
# Whether this host founds the cluster.
serfnode_founds: "{{ not serfnode_id and inventory_hostname == ansible_play_batch[0] }}"

serfnode_here_lines: "{{ (serfnode_look_here | default({})).stdout_lines | default([]) | select | map('from_json') }}"
serfnode_images: >-
  {{ ([image_name] + child_images
      + (serfnode_here_lines | selectattr('child', 'defined') | map(attribute='child') | list)) | unique }}
# The fingerprint of each image by name, on this machine and on the host.
serfnode_there: >-
  {{ serfnode_look.stdout_lines | select | map('from_json') | selectattr('image', 'defined') | items2dict('image', 'mark') }}
serfnode_here: >-
  {{ serfnode_here_lines | selectattr('image', 'defined') | items2dict('image', 'mark') }}
serfnode_to_send: >-
  {%- set names = [] -%}
  {%- for name, mark in serfnode_here.items() if serfnode_there[name] | default('') != mark -%}
  {%- set _ = names.append(name) -%}
  {%- endfor -%}
  {{ names }}
serfnode_to_pull: "{{ serfnode_images | reject('in', serfnode_here) | reject('in', serfnode_there) }}"
# The same for all hosts that lack the same images.
serfnode_archive: "{{ (serfnode_to_send | map('extract', serfnode_here) | join | hash('sha1'))[:16] }}"
serfnode_archive_here: >-
  {{ lookup('ansible.builtin.env', 'XDG_CACHE_HOME') or lookup('ansible.builtin.env', 'HOME') ~ '/.cache' }}/serfnode-deploy/{{ serfnode_archive }}
serfnode_archive_there: "{{ serfnode_folder }}/images/{{ serfnode_archive }}"

serfnode_own: "{{ serfnode_nodes | selectattr('container', 'eq', serfnode_name) | first | default({}) }}"
serfnode_variables: >-
  {{ {
    'SERF_IP': serf_ip, 'SERF_PORT': serf_port, 'RPC_PORT': rpc_port,
    'SERVICE_IP': service_ip, 'SERVICE_PORT': service_port, 'SERFNODE_REACH': serfnode_reach,
    'APP_PORTS': app_ports | to_json if app_ports else '',
    'APP_VOLUMES': app_volumes | to_json if app_volumes else '',
    'APP_VOLUMES_FROM': app_volumes_from | to_json if app_volumes_from else '',
  } | combine(serfnode_env) }}
# The arguments of `serfnode run`, which publishes the gossip port itself.
serfnode_options: >-
  {{ ['--name=' ~ serfnode_name, '--cluster=' ~ serfnode_cluster]
     + (['--role=' ~ my_role] if my_role else [])
     + (['--peer=' ~ peer] if peer else [])
     + (['--privileged'] if privileged | bool else [])
     + (mapped_ports + exposed_ports) | map('string') | unique | reject('match', '(7946:)?7946(/...)?$')
       | map('regex_replace', '^', '--publish=') | list
     + volumes | map('regex_replace', '^', '--volume=') | list
     + serfnode_secrets | map('regex_replace', '^(.*)$', '--volume=' ~ serfnode_own_folder ~ '/secrets/\1:/run/secrets/\1:ro') | list
     + serfnode_env_options }}
serfnode_env_options: >-
  {%- set options = [] -%}
  {%- for name, value in serfnode_variables.items() if value not in ['', none] -%}
  {%- set _ = options.append('--env=' ~ name ~ '=' ~ value) -%}
  {%- endfor -%}
  {{ options }}
# The inputs of the node. It is replaced when they change.
serfnode_deployed: >-
  {{ [serfnode_options, serfnode_images | map('extract', serfnode_there | combine(serfnode_here)) | list,
      ((serfnode_secret_files | default({})).results | default([])) | map(attribute='checksum')] | to_json | hash('sha1') }}

serfnode_strangers: >-
  {{ serfnode_nodes | selectattr('id', 'defined') | selectattr('id') | selectattr('cluster', 'eq', serfnode_cluster)
     | rejectattr('id', 'eq', serfnode_id) | map(attribute='container') }}
serfnode_left_behind: >-
  {{ serfnode_nodes | selectattr('id', 'defined') | selectattr('id', 'in', serfnode_retired) | map(attribute='container') }}
serfnode_objection: >-
  {{ ['the secret in serfnode_token_file was replaced'
        if serfnode_token_id in serfnode_retired else '',
      'node ' ~ serfnode_left_behind | join(', ') ~ ' was away when the secret was replaced'
        if serfnode_left_behind else '',
      'node ' ~ serfnode_strangers | join(', ') ~ ' is of another cluster than ' ~ serfnode_source.host | default('the token')
        if serfnode_strangers else '',
      'there is a container ' ~ serfnode_name ~ ' that this playbook has not made'
        if serfnode_own and not serfnode_own.deployed else '',
      'peer holds a token, which everybody on the host could read' if 'SN1-' in peer else '']
     | select | first | default('') }}

serfnode_start: >-
  {{ ['docker', 'run', '--rm', '--label=io.serfnode.helper=cli', '--volume=/var/run/docker.sock:/var/run/docker.sock',
      image_name, 'run', image_name, '--timeout=' ~ serfnode_timeout ~ 's',
      '--label=io.serfnode.deployed=' ~ serfnode_deployed, '--replace'] + serfnode_options }}

# What this playbook has deployed on the hosts that have not failed.
serfnode_deployments: >-
  {{ ansible_play_hosts | map('extract', hostvars) | map(attribute='serfnode_nodes', default=[]) | flatten
     | selectattr('deployed') | selectattr('address', 'defined') }}
serfnode_addresses: "{{ serfnode_deployments | map(attribute='address') }}"
serfnode_report: >-
  {%- set lines = [] -%}
  {%- for node in serfnode_deployments -%}
  {%- set _ = lines.append(node.host ~ ': ' ~ node.container ~ ' at ' ~ node.address) -%}
  {%- endfor -%}
  {%- for host in ansible_play_hosts_all | reject('in', ansible_play_hosts) -%}
  {%- set _ = lines.append(host ~ ': MISSING: ' ~ hostvars[host].docker_problem | default(serfnode_lost)) -%}
  {%- endfor -%}
  {{ lines }}
serfnode_lost: it was lost on the way; see whether it is switched on, then run the same command again
