# Debian with only sshd: no Docker, no Python.
ARG BASE=debian:trixie-slim
FROM ${BASE}
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends openssh-server \
 && rm -rf /var/lib/apt/lists/* /etc/ssh/ssh_host_* \
 && mkdir -p /run/sshd
# Docker's init script raises limits, which even root may not do where these tests run.
RUN echo 'ulimit() { :; }' >/etc/default/docker
