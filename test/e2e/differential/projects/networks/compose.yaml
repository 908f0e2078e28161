# Networks that span hosts and one that does not, ports, links and shared namespaces.
x-base: &base
  image: ${BASE}

services:
  balanced:
    <<: *base
    scale: 2
    ports: ["80", "53/udp"]
    links: ["stateful:database"]
    dns: [9.9.9.9]
    dns_opt: [rotate]
    dns_search: [example.org]
    networks:
      default:
        aliases: [www]
      back:
  stateful:
    <<: *base
    volumes: ["data:/data"]
    ports: ["127.0.0.1:15432:5432", "15353:53/udp"]
    networks:
      back:
        aliases: [db, _db.example.org]
      routed:
        priority: 1
  fixed:
    <<: *base
    container_name: fixed-name
    mac_address: "02:00:00:00:00:01"
    networks:
      addressed:
        ipv4_address: 10.98.5.10
        ipv6_address: fd00:28::10
        link_local_ips: [169.254.8.8]
        driver_opts: {com.example.option: a}
  closed:
    <<: *base
    ports: ["18080:80"]
    networks: [back]
  local:
    <<: *base
    ports: ["18081:80"]
    dns: [9.9.9.9]
    links: ["neighbour:peer"]
    networks:
      separate:
        aliases: [here]
        ipv4_address: 10.99.0.10
  neighbour:
    <<: *base
    external_links: ["fixed-name:other"]
    networks: [separate]
  bridged:
    <<: *base
    network_mode: bridge
    ipc: shareable
    ports: ["18082:80"]
    dns: [9.9.9.9]
  linked:
    <<: *base
    network_mode: bridge
    links: ["bridged:peer"]
  joiner:
    <<: *base
    network_mode: service:bridged
    pid: service:bridged
    ipc: service:bridged

networks:
  back:
    internal: true
    attachable: true
    labels: [tier=back]
  routed:
    name: networks-own-name
    driver_opts: {com.docker.network.driver.mtu: 1400}
  addressed:
    enable_ipv6: true
    ipam:
      config:
        - subnet: 10.98.0.0/16
          ip_range: 10.98.5.0/24
          gateway: 10.98.5.254
          aux_addresses: {printer: 10.98.1.5}
        - subnet: fd00:28::/64
  separate:
    driver_opts: {com.docker.network.bridge.enable_icc: "false"}
    ipam:
      config:
        - subnet: 10.99.0.0/24

volumes:
  data:
