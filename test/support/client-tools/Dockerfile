# Stock programs that look up names and make requests.
ARG BASE=serfnode-base:trixie
FROM ${BASE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends curl bind9-dnsutils \
 && rm -rf /var/lib/apt/lists/*
CMD ["sleep", "infinity"]
