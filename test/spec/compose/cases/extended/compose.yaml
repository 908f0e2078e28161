services:
  web:
    extends: { file: common.yml, service: base }
    image: web
    environment: { A: "2", NEW: x }
    ports: ["80:80", "80:80"]
    links: [db, "cache:c"]
    networks: { front: { aliases: [w], ipv4_address: 172.28.0.9 }, back: }
  db:
    image: db:${V:?say which}
    volumes: [ "dd:/d:ro", { type: bind, source: ./x, target: /x }, { type: volume, source: dd, target: /y, volume: { nocopy: true } }, { type: bind, source: ./x, target: /z, read_only: true, bind: {propagation: rslave } } ]
    scale: 2
    cpus: 1.5
    mem_limit: 512m
    pids_limit: 10
    init: false
    stdin_open: true
    tty: true
    devices: ["/dev/a:/dev/b", "/dev/c"]
    healthcheck: { disable: true }
    dns_search: [a, b]
    ulimits: { core: 1 }
    volumes_from: [cache]
  cache:
    image: ${A-b}${EMPTY:-def}${EMPTY-x}${V:+yes}${NOPE+no}
    restart: "no"
    command: ["a", "$$b", "${V}"]
    build:
      context: ./sub
      dockerfile: D
      args: [X=1, TAKEN, NOTSET]
      target: t
      labels: { a: "1" }
      cache_from: [a]
    pid: host
    sysctls: [net.a=1]
    labels: { "a.b": 5, c: true, d: null }
    expose: [1000-1002]
    stop_signal: SIGINT
    group_add: [mail, 5]
    user: "1:1"
    security_opt: [a=b]
    working_dir: /x
    hostname: h
    tmpfs: [ /a, "/b:size=1m" ]
volumes: { dd: { external: true, name: real } }
networks:
  front: { ipam: { driver: default, config: [ { subnet: 172.28.0.0/16 } ] } }
  back: { external: true }
