services:
  app:
    image: app
    network_mode: service:other
    cap_drop: [ALL]
    read_only: true
    privileged: false
    extra_hosts: { a: 1.2.3.4, b: host-gateway }
    annotations: { x: y }
    configs: [ { source: c, target: /c, uid: "1", mode: 0400 } ]
    secrets: [s]
    platform: linux/amd64
    pull_policy: always
    restart: on-failure:3
    x-own: { any: [1, 2] }
    external_links: [a]
    mac_address: 02:42:ac:11:65:43
    domainname: d
    userns_mode: host
    ipc: shareable
    runtime: r
    storage_opt: { size: 1G }
    dns_opt: [a]
    device_cgroup_rules: ["c 1:3 mr"]
    cgroup_parent: p
    cpuset: 0,1
    cpu_shares: 5
  other: { image: other, networks: { default: { priority: 5 } } }
configs: { c: { external: true } }
secrets: { s: { environment: TAKEN } }
networks: { default: { driver: bridge, driver_opts: { a: 1 }, labels: [b=c] } }
