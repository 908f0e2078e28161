# Debian with its own Docker or Podman, to run an engine in a container.
ARG BASE=serfnode-base:trixie
FROM ${BASE}
ARG PACKAGES
# The mirror of a testing release may be days old.
RUN apt-get -o Acquire::Check-Valid-Until=false update \
 && apt-get install -y --no-install-recommends ${PACKAGES} \
 && rm -rf /var/lib/apt/lists/*
