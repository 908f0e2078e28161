# Stands in for goacme/lego, which is /lego on Alpine: Debian's lego, with BusyBox as its only other program.
ARG BASE=serfnode-base:trixie
FROM ${BASE} AS build
LABEL io.serfnode.stage=lego-tools
RUN apt-get update \
 && apt-get install -y --no-install-recommends lego busybox-static \
 && rm -rf /var/lib/apt/lists/*
RUN mkdir -p /image/bin /image/tmp \
 && cp /usr/bin/lego /usr/bin/busybox /image/bin/ \
 && for library in $(ldd /usr/bin/lego | grep -o '/[^ ]*'); do cp -L --parents "$library" /image; done \
 && for name in $(busybox --list | grep -vx busybox); do ln -s busybox "/image/bin/$name"; done

FROM scratch
COPY --from=build /image /
COPY lego set-record /
ENTRYPOINT ["/lego"]
