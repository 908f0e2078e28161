name: over
services:
  web:
    image: a
    ports: ["80:80"]
    command: x
    environment: [A=1, B=2]
    volumes: ["aa:/a", "./b:/b"]
    labels: [x=1]
    dns: 1.1.1.1
    depends_on: [db]
    healthcheck: { test: [CMD, a], interval: 5s }
    logging: { driver: json-file, options: { a: b } }
    networks: [one]
  db: { image: d }
networks: { one: , two: }
volumes: { aa: , cc: }
