# A minimal MariaDB server from Debian.
ARG BASE=debian:trixie-slim
FROM ${BASE}
RUN groupadd --gid 999 mysql \
 && useradd --uid 999 --gid 999 --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin mysql \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      mariadb-server-core mariadb-client-core \
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/lib/mysql \
 && install -d -o mysql -g mysql /var/lib/mysql
COPY entry /entry
VOLUME /var/lib/mysql
EXPOSE 3306
ENTRYPOINT ["sh", "/entry"]
