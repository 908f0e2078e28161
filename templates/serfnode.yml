# yaml-language-server: $schema=serfnode.schema.json
#
# The containers of this node. "serfnode validate" checks this file, docs/reference/serfnode-yml.md explains all keys.

# The node. Each key is also a variable for "docker run -e", which wins: ROLE, PEER, ...
serfnode:
  # The name by which other nodes of the cluster find this one.
  role: web

# The containers that the node starts, keeps running and stops. They share one network.
children:
  web:
    image: nginx
    # Its ports; other nodes reach them at the host name "web".
    ports: ["80"]
    # Data that is kept when the container is removed.
    # volumes: ['data:/usr/share/nginx/html']
    # Roles of other nodes that must be running before it starts.
    # needs: [mysql]
    # environment:
    #   LOG_LEVEL: info

# Your code in handlers/ is run for the event in its file's name. For other names, and for limits,
# list the files here.
# handlers:
#   user:deploy: ./deploy.sh
#   query:load: { file: ./load.sh, timeout: 5s }
