# Ansible with community.docker, and the docker command. Debian's package `ansible` has a hundred
# collections, of which only that one is unpacked. Compose is Debian's too: the module refuses the
# one of the other tests, whose version is "dev".
ARG BASE=debian:trixie-slim
FROM ${BASE}
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      ansible-core docker-cli docker-compose \
 && cd /tmp && apt-get download ansible \
 && dpkg-deb --fsys-tarfile ansible_*.deb | tar -x -C / --wildcards '*/ansible_collections/community/docker/*' \
 && rm -rf /tmp/*.deb /var/lib/apt/lists/* /var/cache/apt/*.bin
