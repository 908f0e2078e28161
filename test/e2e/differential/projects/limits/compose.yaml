# Resource limits, privileges and namespaces.
x-base: &base
  image: ${BASE}

services:
  direct:
    <<: *base
    cpus: 0.5
    cpu_shares: 512
    cpuset: '0'
    mem_limit: 64m
    mem_reservation: 32m
    memswap_limit: -1
    mem_swappiness: 10
    oom_kill_disable: true
    oom_score_adj: -100
    pids_limit: 100
    shm_size: 1.5g
    ulimits: { nofile: { soft: 1024, hard: 4096 }, nproc: 500, memlock: -1 }

  quota:
    <<: *base
    cpu_period: 50000
    cpu_quota: 25000
    cpu_count: 1
    cpu_percent: 50
    blkio_config:
      weight: 300
      device_read_bps: [{ path: /dev/null, rate: 1mb }]
      device_write_bps: [{ path: /dev/null, rate: 2048 }]
      device_read_iops: [{ path: /dev/null, rate: 100 }]
      device_write_iops: [{ path: /dev/null, rate: 50 }]

  deployed:
    <<: *base
    deploy:
      mode: replicated
      replicas: 2
      placement: { constraints: [node.platform.os == linux], max_replicas_per_node: 2 }
      restart_policy: { condition: on-failure, max_attempts: 2 }
      update_config: { order: stop-first }
      resources:
        limits: { cpus: '0.25', memory: 48M, pids: 50 }
        reservations: { cpus: '0.01', memory: 16M }

  confined:
    <<: *base
    read_only: true
    cap_add: [NET_ADMIN, CAP_CHOWN]
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true', 'label=disable', seccomp=./seccomp.json]
    cgroup: private
    cgroup_parent: /differential
    ipc: shareable
    isolation: default
    runtime: runc
    network_mode: none

  unconfined:
    <<: *base
    security_opt: ['seccomp:unconfined', systempaths=unconfined]
    cgroup: host
    ipc: host
    pid: host
    uts: host
    userns_mode: host
    network_mode: host

  privileged: { <<: *base, privileged: true }

  with-devices:
    <<: *base
    devices:
      - /dev/null
      - /dev/zero:/dev/other:r
      - { source: /dev/full, target: /dev/third, permissions: rw }
    device_cgroup_rules: ['c 1:3 mr']

  all-gpus: { <<: *base, gpus: all }

  some-gpus:
    <<: *base
    gpus: [{ driver: nvidia, count: 2, options: { mode: shared } }]
    devices: [vendor.test/gpu=first]
    deploy:
      resources:
        reservations:
          devices:
            - { driver: nvidia, device_ids: ['0'], capabilities: [gpu, utility] }
            - { capabilities: [tpu], count: all }
