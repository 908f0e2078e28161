# A zsh that types each line of $TYPED followed by a tab, and writes the completed lines to /tmp/lines.
ARG BASE=serfnode-base:trixie
FROM ${BASE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends zsh \
 && rm -rf /var/lib/apt/lists/*
COPY zshrc /root/.zshrc
CMD ["sleep", "infinity"]
