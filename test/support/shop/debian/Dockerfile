# Debian with the packages of the PostgreSQL recipe and of replicated volumes, so that a server of the lab builds them without a network.
ARG BASE
FROM ${BASE}
RUN set -eu; \
    mkdir -p /etc/postgresql-common /usr/share/man/man1 /usr/share/man/man7; \
    echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf; \
    apt-get update -qq; \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends -o Dpkg::Options::=--force-confold \
      etcd-client etcd-server postgresql-17 patroni python3-etcd python3-psycopg2 pgbackrest ca-certificates curl jq locales xz-utils zstd \
      glusterfs-server; \
    rm -rf /var/lib/apt/lists/* /etc/apt/sources.list /etc/apt/sources.list.d/*
