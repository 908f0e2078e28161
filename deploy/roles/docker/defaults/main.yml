# A user of the host who may use Docker besides root. This is equivalent to root access.
docker_user: ""
# Whether to install Docker if it is missing.
docker_install: true
