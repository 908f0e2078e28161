# The keys that describe the process, in each spelling.
x-base: &base
  image: ${BASE}

services:
  plain: *base

  short-syntax:
    <<: *base
    container_name: named-by-the-file
    command: sh -c 'echo "$$HOME" \"quoted\"' last\ word ""
    entrypoint: /usr/bin/env -i
    environment: [PLAIN=1, EMPTY=, WITH_EQUALS=a=b, FROM_DOT_ENV, NEVER_SET, PROJECT=$COMPOSE_PROJECT_NAME]
    labels: [team=shop, empty]
    env_file: first.env
    label_file: labels.txt
    extra_hosts: ['printer:10.0.0.9', 'six=[::1]', 'host.docker.internal:host-gateway']
    sysctls: [net.core.somaxconn=1024]
    expose: [80, 53/udp, 8000-8002]
    healthcheck: { test: test -e /ready || exit 1 }
    depends_on: [plain]
    stop_grace_period: 1m30s
    user: 1000:1000
    restart: on-failure:3

  long-syntax:
    <<: *base
    command: [serve, '--port', '80', '']
    entrypoint: [/entry]
    environment:
      NUMBER: 12345678901234567890
      DECIMAL: 1.10
      OCTAL: 0755
      FLAG: true
      WORD: yes
      NOTHING:
      LINES: |
        one
        two
      SECOND: wins over the file
    env_file:
      - first.env
      - second.env
      - { path: raw.env, format: raw }
      - { path: absent.env, required: false }
    labels: { number: 1, flag: false, with.dots: '${FROM_DOT_ENV}' }
    extra_hosts: { printer: [10.0.0.9, 10.0.0.10] }
    sysctls: { net.ipv4.ip_unprivileged_port_start: 0 }
    healthcheck: { test: [CMD, 'true'], interval: 1m5s, timeout: 500ms, retries: '${RETRIES}', start_period: 2s }
    depends_on:
      plain: { condition: service_started, restart: true, required: false }
    hostname: front
    domainname: shop.test
    working_dir: /srv/app
    group_add: [audio, 29]
    init: true
    tty: ${YES}
    stdin_open: true
    stop_signal: SIGINT
    stop_grace_period: 0s
    logging: { driver: local, options: { max-size: 5m, max-file: 2 } }
    pull_policy: never
    attach: false
    scale: 2

  empty-command: { <<: *base, command: [], entrypoint: [/entry] }
  empty-entrypoint: { <<: *base, entrypoint: [], command: [/entry] }
  empty-strings: { <<: *base, entrypoint: '', command: /entry }
  no-health-check: { <<: *base, healthcheck: { disable: true }, init: false, logging: { driver: none } }

  extended:
    extends: { service: short-syntax }
    container_name: also-named
    environment: { PLAIN: '2' }

  with-hooks:
    <<: *base
    pre_start: [{ command: ['true'] }]
    post_start: [{ command: 'true', user: root }]
    pre_stop: [{ command: ['true'] }]

  built:
    build: { context: ., dockerfile_inline: 'FROM ${BASE}' }
    image: ${BASE}

  inactive: { <<: *base, profiles: [other] }
  active: { <<: *base, profiles: [chosen], platform: linux, pull_refresh_after: 1d, x-serfnode: { on_cut: both } }
