# The `serfnode` image. scripts/image.ts prepares the build context: node (the official binary), the
# bundles of src/ (*.cjs) and rootfs/ (image/rootfs with fixed modes, and the licences of Node.js and
# the bundles). Of the documentation of Debian's packages, only the licences are kept.
ARG BASE=debian:trixie-slim

FROM ${BASE} AS strip
LABEL io.serfnode.stage=strip
# For an arm64 build under qemu, whose default processor is many times slower to emulate.
ARG QEMU_CPU=cortex-a72
RUN apt-get update \
 && apt-get install -y --no-install-recommends binutils \
 && rm -rf /var/lib/apt/lists/*
COPY node /node
RUN strip --strip-unneeded /node && chmod 0755 /node && /node --version

FROM ${BASE}
ARG QEMU_CPU=cortex-a72
# One layer, so that the files removed at the end take no space. The policy stops the package from
# starting its own Serf during the build. Only ssh is kept of OpenSSH (for remote engines), only the
# extensions that our rules use of iptables, and only `ip` of iproute2. Unbound is linked with
# Python's library, but runs no Python here, so the standard library goes. nft and conntrack fail
# under qemu, which has no netfilter socket, so only a missing library (127) counts for them.
RUN set -eu; \
    policy=/usr/sbin/policy-rc.d; \
    if [ -e "$policy" ]; then policy=; else printf '#!/bin/sh\nexit 101\n' > "$policy"; chmod 755 "$policy"; fi; \
    export DEBIAN_FRONTEND=noninteractive; \
    apt-get update; \
    apt-get install -y --no-install-recommends \
      -o Dpkg::Options::=--path-exclude=/usr/share/doc/* \
      -o 'Dpkg::Options::=--path-include=/usr/share/doc/*/copyright' \
      -o Dpkg::Options::=--path-exclude=/usr/share/man/* \
      -o Dpkg::Options::=--path-exclude=/usr/share/locale/* \
      s6 'serf=0.10.1-1*' dnsmasq-base haproxy iptables iproute2 openssh-client \
      nftables conntrack iputils-arping unbound wireguard-go wireguard-tools rsync; \
    case "$(dpkg-query -W -f '${Version}' serf)" in 0.10.1-1*) ;; *) echo 'serf is not 0.10.1-1' >&2; exit 1;; esac; \
    /usr/bin/serf version; \
    groupadd --gid 60000 serf; \
    useradd --uid 60000 --gid 60000 --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin serf; \
    groupadd --gid 60001 serfdns; \
    useradd -K UID_MAX=69999 --uid 60001 --gid 60001 --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin serfdns; \
    groupadd --gid 60002 serfforward; \
    useradd -K UID_MAX=69999 --uid 60002 --gid 60002 --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin serfforward; \
    if [ -n "$policy" ]; then rm "$policy"; fi; \
    rm -r /usr/sbin/halog /etc/haproxy /usr/lib/openssh /usr/bin/scp /usr/bin/sftp /usr/bin/ssh-* \
      /usr/lib/*/libfido2.so.* /usr/lib/*/libcbor.so.*; \
    rm -rf /usr/lib/*/liblua5.4-c++.so.* /usr/lib/*/libopentracing_mocktracer.so.* /usr/lib/*/tc \
      /usr/lib/*/krb5/plugins; \
    rm -r /usr/lib/python3* /etc/python3* /usr/sbin/unbound-* /etc/unbound /usr/bin/wg-quick \
      /usr/lib/*/libreadline.so.* /usr/lib/*/libhistory.so.* /usr/lib/*/libncursesw.so.* /usr/lib/*/libexpatw.so.* /usr/lib/*/lib[fmp]*w.so.6* /etc/mime.types; \
    dpkg -L iproute2 | grep 'bin/[^/]*$' | grep -v '/ip$' | xargs rm -f; \
    ssh -V; ip -V; haproxy -v; unbound -V; wg -v; arping -V; rsync -V; \
    nft -v || [ $? != 127 ]; conntrack --version || [ $? != 127 ]; \
    find /usr/lib/*/xtables ! -type d ! -name 'libxt_[tu][cd]p.so' ! -name 'libxt_standard.so' \
      ! -name 'libxt_*NAT.so' ! -name 'libxt_MASQUERADE.so' -delete; \
    rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin /var/cache/apt/archives/*.deb \
      /var/cache/debconf/*-old /var/cache/ldconfig/aux-cache /var/lib/dpkg/*-old \
      /var/log/apt /var/log/*.log /etc/passwd- /etc/group- /etc/shadow- /etc/gshadow- \
      /etc/rc?.d/*serf /etc/init.d/serf /etc/systemd/system/multi-user.target.wants/serf.service
COPY --from=strip /node /usr/local/bin/node
COPY rootfs/ /
COPY *.cjs /usr/lib/serfnode/
# V8's code caches, which are valid only for the same binary and flags.
RUN /usr/lib/serfnode/service/agent/run __compile 3>/dev/null && serfnode --help >/dev/null

ARG VERSION=dev
LABEL io.serfnode.image="${VERSION}" \
      org.opencontainers.image.title="serfnode" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.licenses="MPL-2.0" \
      org.opencontainers.image.description="Turns ordinary container images into a cluster: discovery, membership and supervision over Serf, without a control plane"
EXPOSE 7946 7946/udp 7947 7840
VOLUME /serfnode
ENTRYPOINT ["/usr/lib/serfnode/entry"]
