services:
  db:
    build: .
    environment:
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?}
      PATRONI_SUPERUSER_PASSWORD: ${PATRONI_SUPERUSER_PASSWORD:?}
