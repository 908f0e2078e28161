# Debian's PostgreSQL, MariaDB and SQLite. By default it behaves like the official image of PostgreSQL.
ARG BASE
FROM ${BASE}
RUN set -eu; \
    printf '#!/bin/sh\nexit 101\n' > /usr/sbin/policy-rc.d; chmod 755 /usr/sbin/policy-rc.d; \
    mkdir -p /etc/postgresql-common; \
    echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.conf; \
    apt-get update -qq; \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      -o Dpkg::Options::=--force-confold postgresql mariadb-server-core mariadb-client-core sqlite3 attr; \
    rm -rf /var/lib/apt/lists/* /usr/lib/*/libLLVM* /usr/lib/*/libz3* /usr/lib/postgresql/*/lib/bitcode \
      /usr/lib/postgresql/*/lib/llvmjit*; \
    ln -s /usr/lib/postgresql/*/bin/* /usr/local/bin/
COPY start-postgres /usr/local/bin/
ENV PGDATA=/var/lib/postgresql/data
STOPSIGNAL SIGINT
CMD ["sh", "/usr/local/bin/start-postgres"]
