# What 1.18.0 copied into a project and is now Serfnode's own. A conversion tells the owner's edits by it,
# so it never changes.
compose:
  services:
    db:
      build: { context: . }
      pull_policy: build
      scale: "3"
      init: true
      restart: always
      networks:
        default:
        galera: { aliases: [galera-network] }
      healthcheck:
        test: [CMD, grep, -qE, " (ready|writer) ", /run/mysqld/report]
        interval: 2s
        retries: "1"
        start_period: 6h
      stop_grace_period: 2m
      x-serfnode:
        members: true
        primary: { http: ":8008/primary" }
  networks:
    galera: { internal: true }
backup: { dump: [db-dump], restore: [mariadb, --binary-mode] }
dockerfile: |
  ARG BASE=debian:trixie-slim
  FROM ${BASE}
  RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      mariadb-server mariadb-backup galera-4 socat iproute2 tzdata \
    && rm -rf /var/lib/apt/lists/* /var/lib/mysql \
    && install -d -o mysql -g mysql /data /run/mysqld
  COPY server.cnf /etc/mysql/mariadb.conf.d/90-server.cnf
  COPY bin/ /usr/local/bin/
  COPY initdb/ /docker-entrypoint-initdb.d/
  RUN chmod -R a+rX /etc/mysql/mariadb.conf.d /docker-entrypoint-initdb.d && chmod 755 /usr/local/bin/*
  EXPOSE 3306
  ENTRYPOINT ["db-entrypoint"]
# The start of each file's SHA-256.
programs:
  bin/db-common.sh: "4d0b39a3ff871b36"
  bin/db-decide: "d75a4638b8cf5a38"
  bin/db-dump: "4d5b2910ee949a4f"
  bin/db-entrypoint: "2dca5d65dac29466"
  bin/db-first-start: "9120af5f5c65f5ce"
  bin/db-member: "bd4be3b57f12f3ba"
  bin/db-recover: "d119a21a3e2e5a14"
  bin/db-watch.sh: "c5cffabbd7bdb91b"
