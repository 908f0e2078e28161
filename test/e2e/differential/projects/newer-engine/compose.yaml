# Keys that Docker 20.10 does not have.
services:
  app:
    image: ${BASE}
    annotations: { team: shop }
    healthcheck: { test: [CMD, 'true'], start_period: 30s, start_interval: 1s }
    volumes:
      - { type: volume, source: data, target: /part, volume: { subpath: part } }
      - { type: volume, source: data, target: /whole }
      - .:/propagated:rprivate
      - { type: bind, source: ., target: /top, read_only: true, bind: { recursive: writable } }

volumes:
  data:
