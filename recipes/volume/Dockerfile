ARG BASE=debian:trixie-slim
FROM ${BASE}
# Serfnode changes it to get past the cache, for Debian's fixes.
ARG PACKAGES_AS_OF
RUN apt-get update \
  && DEBIAN_FRONTEND=noninteractive apt-get upgrade -y \
  && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends glusterfs-server python3 \
  && rm -rf /var/lib/apt/lists/*
COPY bin/ /usr/local/bin/
# The modes of your checkout must not matter.
RUN chmod 755 /usr/local/bin/*
LABEL serfnode.replicates-volumes=1
ENV PYTHONUNBUFFERED=1 PYTHONDONTWRITEBYTECODE=1
