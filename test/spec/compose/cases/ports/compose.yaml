services:
  app:
    image: app
    ports:
      - 80
      - "81"
      - "8082:82"
      - "127.0.0.1:8083:83"
      - "127.0.0.1::84"
      - "8085-8086:85-86"
      - "8087-8089:87"
      - "8090:90/udp"
      - "[::1]:8091:91"
      - { target: 92, published: "8092-8093" }
      - { target: 94, host_ip: 0.0.0.0, published: 8094, protocol: udp, mode: host }
      - "8082:82"
    expose: [1, "2-3"]
