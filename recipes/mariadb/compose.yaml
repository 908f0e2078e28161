# MariaDB with Galera: one member on each of three hosts. Apps connect to db:3306.
# The guide is docs/data/mariadb.md of Serfnode.
services:
  db:
    build: .
    # Every `up` builds, so it deploys your edits in this folder.
    pull_policy: build
    scale: 3
    init: true
    restart: always
    # As in the official image, these apply at the first start only.
    environment:
      MARIADB_ROOT_PASSWORD: ${MARIADB_ROOT_PASSWORD:?set it in .env}
      MARIADB_DATABASE: ${MARIADB_DATABASE:-app}
      MARIADB_USER: ${MARIADB_USER:-app}
      MARIADB_PASSWORD: ${MARIADB_PASSWORD:?set it in .env}
    volumes:
      - mariadb:/data
    networks:
      default:
      galera: { aliases: [galera-network] } # by this name a member finds its address there
    healthcheck:
      test: [CMD, grep, -qE, " (ready|writer) ", /run/mysqld/report]
      interval: 2s
      retries: 1
      start_period: 6h # a new member copies the whole database first
    stop_grace_period: 2m
    x-serfnode:
      members: true
      primary: { http: ":8008/primary" }
      backup: { dump: [db-dump], restore: [mariadb, --binary-mode] }

networks:
  # Galera's ports ask for no password. Put no other service on this network.
  galera: { internal: true }

volumes:
  mariadb:
