# The child of the DNS tests: dig, and one program built against both glibc and musl.
ARG BASE=serfnode-base:trixie
FROM ${BASE} AS build
LABEL io.serfnode.stage=dns-tools
RUN apt-get update \
 && apt-get install -y --no-install-recommends gcc libc6-dev musl-tools \
 && rm -rf /var/lib/apt/lists/*
COPY lookup.c /
RUN gcc -O2 -Wall -Werror -o /lookup-glibc /lookup.c && musl-gcc -O2 -static -o /lookup-musl /lookup.c

FROM ${BASE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends bind9-dnsutils \
 && rm -rf /var/lib/apt/lists/*
COPY --from=build /lookup-glibc /lookup-musl /usr/local/bin/
CMD ["sleep", "infinity"]
