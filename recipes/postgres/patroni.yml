# How Patroni runs a member. PostgreSQL's own settings are in settings.yml.
# There is no `bootstrap` section, so Patroni never creates a database. Only start-db does.
scope: db
etcd3: { hosts: "etcd:2379" }
restapi: { listen: "0.0.0.0:8008" }
watchdog: { mode: "off" }
postgresql:
  listen: 0.0.0.0:5432
  data_dir: /data/postgres
  pgpass: /run/postgresql/pgpass
  use_unix_socket: true
  use_unix_socket_repl: true
  parameters: { unix_socket_directories: /run/postgresql }
  pre_promote: may-promote
  create_replica_methods: [copy]
  copy: { command: copy-primary }
  authentication:
    # This superuser has no password, and exists only for the socket in the container.
    superuser: { username: patroni }
    replication: { username: patroni_replication }
    rewind: { username: patroni_rewind }
  pg_hba:
    - local all all trust
    - local replication all trust
    - host replication patroni_replication all scram-sha-256
    - host postgres patroni_rewind all scram-sha-256
    - host all patroni,patroni_replication,patroni_rewind all reject
    - host all all all POSTGRES_HOST_AUTH_METHOD
