ARG BASE=debian:trixie-slim
FROM ${BASE}
RUN mkdir -p /etc/postgresql-common /usr/share/man/man1 /usr/share/man/man7 \
  && echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf \
  && apt-get update \
  && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-confold \
    postgresql-17 patroni python3-etcd python3-psycopg2 etcd-server etcd-client curl \
  && rm -rf /var/lib/apt/lists/*
