# The variables of 2015; docs/operate/ansible.md says what each does.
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

# More images that the hosts must have; those of the children in the image's serfnode.yml are found there.
child_images: []
serfnode_cluster: default
# A file on this machine with the token of a cluster that is there already.
serfnode_token_file: ""
serfnode_reach: ""
# Variables of the node, by name.
serfnode_env: {}
# Files of this machine that the node and its children find in /run/secrets, by name there.
serfnode_secrets: {}
# With `stop`: the volumes of the node and its children go too.
serfnode_remove_volumes: false
# What the host keeps for its nodes: tokens, secrets, images on their way.
serfnode_folder: /var/lib/serfnode
# Seconds until a node has to be up, and until all have to see all.
serfnode_timeout: 60
# Images are sent in parts of so many megabytes; parts that are there are not sent again.
serfnode_part_mb: 16
# Hosts that may have nodes of the cluster, asked when none of this play has one.
serfnode_hosts: "{{ groups['serfnodes'] | default(groups['all']) }}"
