# The Ansible control machine: Debian's Ansible, ssh, the docker command and a registry.
ARG BASE=debian:trixie-slim
FROM ${BASE}
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      ansible-core ansible-lint docker-cli docker-registry openssh-client \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin
