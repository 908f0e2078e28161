services:
  app:
    image: app
    cpus: "1.5"
    mem_limit: 512m
    memswap_limit: -1
    shm_size: 65536
    pids_limit: -1
    oom_score_adj: -500
    stop_grace_period: 1h2m3s
    healthcheck: { test: [CMD, "true"], interval: 500ms, timeout: 1m, start_interval: 1.5s }
    deploy:
      mode: global
      labels: [a=b]
      resources: { reservations: { devices: [ { driver: nvidia, count: 1, capabilities: [gpu] } ] } }
      rollback_config: { parallelism: 0, order: stop-first }
      placement: { constraints: ["node.role==worker"], max_replicas_per_node: 2 }
