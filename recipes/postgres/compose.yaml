# PostgreSQL on three hosts. Your services connect to db:5432, which leads to the primary.
# Patroni runs each member and elects the primary. etcd holds the lock for that election.
# The guide is docs/data/replicated-databases.md of Serfnode.
services:
  db:
    build: { context: ., target: db }
    # Every `up` builds, so it deploys your edits in this folder.
    pull_policy: build
    scale: 3
    environment:
      # As in the official image, these three apply only to the first start.
      POSTGRES_USER: ${POSTGRES_USER:-postgres}
      POSTGRES_DB: ${POSTGRES_DB:-}
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?}
      # The members use these among themselves. Give them to no other service.
      PATRONI_REPLICATION_PASSWORD: ${PATRONI_REPLICATION_PASSWORD:?}
      PATRONI_REWIND_PASSWORD: ${PATRONI_REWIND_PASSWORD:?}
      PATRONI_RESTAPI_PASSWORD: ${PATRONI_RESTAPI_PASSWORD:?}
    volumes: [db-member:/data]
    networks: [default, etcd]
    depends_on: [etcd]
    init: true
    restart: always
    shm_size: 256m
    stop_grace_period: 1m
    pre_stop: [{ command: hand-over }]
    # The start period covers the first-start scripts, and the copy that fills a new member.
    healthcheck:
      { test: [CMD, is-ready], interval: 3s, timeout: 10s, start_period: 1h, start_interval: 2s }
    x-serfnode:
      members: true
      primary: { http: ":8008/primary" }
      backup:
        dump: [on-primary, dump-all]
        restore: [on-primary, psql, -X, -q, -o, /dev/null, -v, ON_ERROR_STOP=1, -d, postgres]

  etcd:
    build: { context: ., target: etcd }
    pull_policy: build
    scale: 3
    volumes: [etcd-member:/data]
    # etcd asks for no password, so only db shares this network.
    networks: [etcd]
    init: true
    restart: always
    stop_grace_period: 30s
    pre_stop: [{ command: await-hand-over }]
    healthcheck:
      test: [CMD, etcdctl, endpoint, health]
      interval: 5s
      start_period: 1h
      start_interval: 2s
    x-serfnode:
      members: true
      backup: false # it has only the lock

networks:
  etcd: { internal: true }

volumes:
  db-member:
  etcd-member:
