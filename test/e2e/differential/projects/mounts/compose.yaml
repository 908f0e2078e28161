# Volumes, bind mounts, tmpfs, secrets and configs.
x-base: &base
  image: ${BASE}

services:
  short-syntax:
    <<: *base
    container_name: holder-of-volumes
    volumes:
      - /anonymous
      - data:/data
      - data:/read-only:ro
      - labelled:/shared-label:z
      - labelled:/private-label:ro,Z
      - renamed:/not-copied:nocopy
      - in-memory:/in-memory/
      - ./files:/files:ro
      - ./absent:/created
      - ./files:/relabelled:z
      - ./files:/cached:cached
      - ~/files:/in-home
    tmpfs: [/run, '/tmp:size=1m,mode=1777']

  long-syntax:
    <<: *base
    volumes:
      - { type: volume, target: /anonymous }
      - { type: volume, source: data, target: /data, read_only: '${YES}', volume: { nocopy: '${YES}' } }
      - { type: bind, source: ./files, target: /files, read_only: true }
      - { type: bind, source: ./files, target: /strict, bind: { create_host_path: false } }
      - { type: bind, source: ./absent, target: /created, bind: { create_host_path: true, selinux: Z } }
      - { type: bind, source: ./files, target: /flat, bind: { recursive: disabled, propagation: rprivate } }
      - { type: tmpfs, target: /scratch, tmpfs: { size: 2m, mode: 01777 } }
    tmpfs: /run

  borrower: { <<: *base, volumes_from: ['short-syntax:ro'] }
  second-borrower: { <<: *base, volumes_from: [with-volume] }
  with-volume: { <<: *base, volumes: ['data:/data'] }

  with-files:
    <<: *base
    secrets: [password, { source: password, target: /etc/password }]
    configs: [settings, { source: inline, target: /etc/inline.conf, mode: 0440 }]

  with-socket: { <<: *base, use_api_socket: true }

volumes:
  data:
  labelled: { labels: { backup: daily } }
  renamed: { name: another-name }
  in-memory: { driver: local, driver_opts: { type: tmpfs, device: tmpfs, o: size=1m } }

secrets:
  password: { file: ./files/password.txt }

configs:
  settings: { file: ./files/password.txt }
  inline: { content: hello }
