services:
  web:
    image: b
    ports: !override ["81:80"]
    command: y z
    environment: { A: 3, C: }
    volumes: ["cc:/a"]
    labels: { x: 2, y: }
    dns: [2.2.2.2, 1.1.1.1]
    depends_on: { db: { condition: service_healthy, restart: true } }
    healthcheck: { test: "exit 0", retries: 2 }
    logging: { driver: syslog }
    networks: { two: { aliases: [x] } }
  db:
    image: !reset null
    build: .
