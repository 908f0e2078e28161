# The variables of 2015; docs/nodes/ansible.md says what each does.
image_name: serfnode
# remote_registry: registry.example.com:5000
exposed_ports: []
mapped_ports: []
serfnode_name: serfnode
my_role: ""
peer: ""
ip: ""
serf_ip: "{{ ip }}"
service_ip: ""
service_port: ""
serf_port: ""
rpc_port: ""
app_ports: []
app_volumes: []
app_volumes_from: []
volumes: []
privileged: false
tempfile: ""
stop: false

# Additional images for the hosts. Those of the children in the image's serfnode.yml are found automatically.
child_images: []
serfnode_cluster: default
# A file on this machine with the token of an existing cluster.
serfnode_token_file: ""
serfnode_reach: ""
# Variables of the node, by name.
serfnode_env: {}
# Files on this machine, by the name that they have in /run/secrets of the node and its children.
serfnode_secrets: {}
# With `stop`: also remove the volumes of the node and its children.
serfnode_remove_volumes: false
# The folder on the host for tokens, secrets and images in transfer.
serfnode_folder: /var/lib/serfnode
# Seconds to wait for a node to start, and for all nodes to see each other.
serfnode_timeout: 60
# Images are sent in parts of this many megabytes. Parts that have arrived are not sent again.
serfnode_part_mb: 16
# Hosts that may have nodes of the cluster. They are queried when no host of this play has one.
serfnode_hosts: "{{ groups['serfnodes'] | default(groups['all']) }}"
