# Redis and Sentinel, as the guide on leaders runs them.
ARG BASE=serfnode-base:trixie
FROM ${BASE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends redis-server redis-sentinel wget \
 && rm -rf /var/lib/apt/lists/*
VOLUME /data
WORKDIR /data
