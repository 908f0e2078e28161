# MariaDB with Galera: one member on each of three hosts. Apps connect to db:3306.
# The guide is docs/data/mariadb.md of Serfnode.

# The service db comes with Serfnode, and this file overrides it. To see all: serfnode compose config
include: [serfnode:mariadb]

services:
  db:
    build:
      args:
        BASE: debian:trixie-slim
        # Further packages of Debian, with spaces between them.
        PACKAGES: ""
    # As in the official image, these apply at the first start only.
    environment:
      MARIADB_ROOT_PASSWORD: ${MARIADB_ROOT_PASSWORD:?set it in .env}
      MARIADB_DATABASE: ${MARIADB_DATABASE:-app}
      MARIADB_USER: ${MARIADB_USER:-app}
      MARIADB_PASSWORD: ${MARIADB_PASSWORD:?set it in .env}
    volumes:
      - mariadb:/data

volumes:
  mariadb:
