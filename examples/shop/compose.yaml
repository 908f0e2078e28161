name: shop

# The service db: PostgreSQL on three servers. To write this folder: serfnode init --recipe postgres
include: [postgres/compose.yaml]

x-serfnode:
  alerts:
    ntfy: ${NTFY_URL:?}
  # Stores the orders outside the cluster every minute, and the pictures every night, if BACKUP_TO is set.
  backup:
    to: ${BACKUP_TO:-}
    environment:
      RESTIC_PASSWORD: ${BACKUP_PASSWORD:-}
      AWS_ACCESS_KEY_ID: ${S3_KEY:-}
      AWS_SECRET_ACCESS_KEY: ${S3_SECRET:-}

x-app: &app
  build: ./app
  image: shop-app
  # Every `up` builds, so it deploys the code as it is.
  pull_policy: build
  environment:
    PGHOST: db
    PGUSER: app
    PGPASSWORD: ${APP_DB_PASSWORD:?}

services:
  # Serves the pages and the pictures, and passes the rest to web.
  nginx:
    image: nginx:1.28
    scale: 2
    volumes:
      - ./nginx.conf:/etc/nginx/conf.d/default.conf:ro
      - ./static:/srv/static:ro
      - uploads:/uploads:ro
    depends_on: [web]
    x-serfnode:
      ingress: { url: "${DOMAIN:?}", port: 80 }

  web:
    <<: *app
    scale: 2
    volumes: [uploads:/uploads]
    depends_on:
      migrate: { condition: service_completed_successfully }
    healthcheck:
      test: [CMD, bash, -c, "</dev/tcp/127.0.0.1/8000"]
      interval: 5s
      start_period: 20s

  worker:
    <<: *app
    command: python3 worker.py
    restart: on-failure
    depends_on:
      migrate: { condition: service_completed_successfully }

  # Runs once for each `up`, before web and worker are updated.
  migrate:
    <<: *app
    command: python3 migrate.py
    depends_on:
      db: { condition: service_healthy }

volumes:
  # The pictures have a copy on each of three servers.
  uploads:
    x-serfnode: { replicated: true }
