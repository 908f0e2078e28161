version: "3.8"
name: shop
x-common: &common
  restart: unless-stopped
  logging: { driver: json-file, options: { max-size: 10m, max-file: "3" } }
services:
  web:
    <<: *common
    image: nginx:${TAG:-1.25}
    ports:
      - "8080:80"
      - "127.0.0.1:8443:443/tcp"
      - 3000-3002:3000-3002
      - "53:53/udp"
      - target: 90
        published: 9090
        host_ip: 127.0.0.1
        protocol: tcp
        mode: host
        name: http
      - "5000"
    environment:
      A: 1
      B: yes
      C:
      D: 1.10
      E: ${NOPE}
      F: "$$x"
    env_file: [one.env]
    volumes:
      - data:/data
      - ./html:/html:ro
      - /abs:/abs
      - /anon
      - type: tmpfs
        target: /tmp
        tmpfs: { size: 10m }
      - ~/x:/x:z
    depends_on: [db]
    networks: [front, default]
    command: nginx -g "daemon off;"
    entrypoint: ["a", "b"]
    healthcheck: { test: curl -f localhost, interval: 1m30s, timeout: 10s, retries: 3, start_period: 40s }
    labels: [a=b, c]
    expose: [80, "90"]
    build: .
    deploy:
      replicas: 2
      resources: { limits: { cpus: "0.5", memory: 50M }, reservations: { memory: 20M } }
      update_config: { parallelism: 2, delay: 10s, order: start-first }
      restart_policy: { condition: on-failure, delay: 5s, max_attempts: 3, window: 120s }
    ulimits: { nproc: 65535, nofile: { soft: 20000, hard: 40000 } }
    extra_hosts: ["a:1.2.3.4", "b=::1"]
    dns: 8.8.8.8
    tmpfs: /run
    stop_grace_period: 1m
    shm_size: 64M
    cap_add: [ALL]
    secrets: [pw, {source: pw, target: x, mode: 0440}]
    configs: [cfg]
    sysctls: { net.core.somaxconn: 1024 }
    profiles: []
  db:
    image: postgres
    environment: [POSTGRES_PASSWORD=x, TAKEN, "Q=a b"]
    depends_on:
      web2: { condition: service_healthy }
    links: ["web2:w"]
  web2:
    image: x
    network_mode: host
    container_name: w2
    user: "1000"
    init: true
    privileged: true
  off:
    image: y
    profiles: [debug]
volumes:
  data:
  ext: { external: true }
  named: { name: foo, driver_opts: { type: nfs } }
networks:
  front: { driver: bridge, internal: true }
secrets:
  pw: { file: ./pw.txt }
configs:
  cfg: { content: "hello ${TAG:-1}" }
