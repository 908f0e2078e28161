# What 1.18.0 copied into a project and is now Serfnode's own. A conversion tells the owner's edits by it,
# so it never changes.
compose:
  services:
    db:
      build: { context: ., target: db }
      pull_policy: build
      scale: "3"
      networks: [default, etcd]
      depends_on: [etcd]
      init: true
      restart: always
      shm_size: 256m
      stop_grace_period: 1m
      pre_stop: [{ command: hand-over }]
      healthcheck:
        { test: [CMD, is-ready], interval: 3s, timeout: 10s, start_period: 1h, start_interval: 2s }
      x-serfnode:
        members: true
        primary: { http: ":8008/primary" }
    etcd:
      build: { context: ., target: etcd }
      pull_policy: build
      scale: "3"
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
        backup: false
  networks:
    etcd: { internal: true }
backup:
  dump: [on-primary, dump-all]
  restore: [on-primary, psql, -X, -q, -o, /dev/null, -v, ON_ERROR_STOP=1, -d, postgres]
dockerfile: |
  ARG BASE=debian:trixie-slim
  FROM ${BASE} AS common
  ARG DEBIAN_FRONTEND=noninteractive
  RUN apt-get update \
   && apt-get install -y --no-install-recommends etcd-client \
   && rm -rf /var/lib/apt/lists/*
  FROM common AS etcd
  ARG DEBIAN_FRONTEND=noninteractive
  RUN apt-get update \
   && apt-get install -y --no-install-recommends etcd-server \
   && rm -rf /var/lib/apt/lists/*
  COPY member.sh etcd/ /usr/local/bin/
  RUN chmod 755 /usr/local/bin/*
  CMD ["start-etcd"]
  FROM common AS db
  ARG DEBIAN_FRONTEND=noninteractive
  ARG PG_MAJOR=17
  RUN mkdir -p /etc/postgresql-common /usr/share/man/man1 /usr/share/man/man7 \
   && echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf \
   && apt-get update \
   && apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-confold \
        postgresql-$PG_MAJOR patroni python3-etcd python3-psycopg2 curl jq locales xz-utils zstd \
   && rm -rf /var/lib/apt/lists/* \
   && localedef -i en_US -f UTF-8 en_US.UTF-8
  ENV PATH=/usr/lib/postgresql/$PG_MAJOR/bin:$PATH \
      PG_MAJOR=$PG_MAJOR \
      LANG=en_US.utf8 \
      PATRONICTL_CONFIG_FILE=/etc/db/patroni.yml \
      PATRONI_RESTAPI_USERNAME=patroni
  COPY member.sh db/ /usr/local/bin/
  COPY patroni.yml settings.yml /etc/db/
  COPY --chown=postgres initdb/ /docker-entrypoint-initdb.d/
  RUN chmod 755 /usr/local/bin/* && chmod 644 /etc/db/*
  EXPOSE 5432
  CMD ["start-db"]
# The start of each file's SHA-256.
programs:
  db/copy-primary: "5085f042c2eaafbb"
  db/create-database: "fe48e420cb526e70"
  db/dump-all: "e26880d851f2accc"
  db/hand-over: "cd82d2901d603e9f"
  db/is-ready: "8ee018cefbc88217"
  db/may-promote: "6f950ca48f7e9fcb"
  db/on-primary: "d3014cb49f38a3a5"
  db/patroni.sh: "9b9f9fb0774c0d70"
  db/promote-anyway: "a8eeef28074e31cf"
  db/run-patroni: "ebe4eacaae90e8ae"
  db/start-db: "f4178beee9fc226e"
  db/watch-member: "be9c9f75394ee2d0"
  etcd/await-hand-over: "d40a668a16104384"
  etcd/start-alone: "2058cf1bd24e2f9e"
  etcd/start-etcd: "5e511cf3dcc078a2"
  member.sh: "98241f5a5a92a88e"
  patroni.yml: "882e800e21a7ead1"
