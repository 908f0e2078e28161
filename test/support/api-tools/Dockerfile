# The child of the API tests: only stock programs.
ARG BASE=serfnode-base:trixie
FROM ${BASE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends curl python3 \
 && rm -rf /var/lib/apt/lists/*
CMD ["sleep", "infinity"]
