# Debian with the packages of replicated volumes, so that a server of the lab builds their image without a
# network. It is also the app: a writer of files without privileges, Redis and SQLite.
ARG BASE
FROM ${BASE}
RUN set -eu; \
    apt-get update -qq; \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      glusterfs-server python3 redis-server rsync sqlite3; \
    rm -rf /var/lib/apt/lists/* /etc/apt/sources.list /etc/apt/sources.list.d/*; \
    install -d -o nobody /files; echo 'of the image' >/files/seed
COPY files.py /usr/local/bin/files
RUN chmod 755 /usr/local/bin/files
