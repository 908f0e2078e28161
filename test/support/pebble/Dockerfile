# Debian 13's Pebble, an ACME authority for tests, and its DNS server. That of Debian 12 has no ARI.
ARG BASE=serfnode-base:trixie
FROM ${BASE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends pebble \
 && rm -rf /var/lib/apt/lists/*
