import { CLUSTER_NAME_RULE } from '../../../../src/spec/compose/cluster-name.ts'
import type { SettingDocs } from '../setting-doc.ts'

export const CLUSTER_DOCS: SettingDocs = {
  cluster: {
    purpose: 'refuse the file on any other cluster',
    meaning:
      'The name of the cluster that this file is for. On any other cluster or engine, the commands for this project are refused before they change anything.',
    type: `name: ${CLUSTER_NAME_RULE}`,
    default: 'any cluster',
    example: `
x-serfnode:
  cluster: shop
services:
  web:
    image: my_web`,
    notes: [
      'The file in the current folder also guards `host rm`, and `volume rm`, `forget`, `accept`, `export` and `import`. They have no `-f` or `--env-file`; use `COMPOSE_FILE` or `COMPOSE_ENV_FILES`.',
      '`config` works anywhere, and so do the other commands about the whole cluster, such as `ps`, `logs` and `leave`.',
      'An empty value names no cluster.',
    ],
    guide: 'deploy/teams-and-ci.md',
    rules: 'contexts.md',
  },
  env_command: {
    purpose: 'take variables from SOPS or a password manager',
    meaning:
      'A command whose output is read as an env file. It runs on the machine that deploys, in the project directory and without a shell, and only for commands that create containers.',
    type: 'command, or a list of its words',
    default: 'none',
    example: `
x-serfnode:
  env_command: sops decrypt secrets.env
services:
  web:
    image: my_web
    environment:
      DB_PASSWORD: \${DB_PASSWORD:?}`,
    guide: 'deploy/files-and-secrets.md',
    rules: 'compose-files.md',
  },
  reachable_from: {
    purpose: 'let other projects or nodes call a service',
    meaning:
      "The projects that may call the service as `SERVICE.PROJECT.serf`, without sharing a network with it. A name may end in `*`. The word `nodes` stands for the children of node images. A service's value replaces the one at the top level.",
    type: 'list of projects, or `nodes`',
    default: 'nobody',
    example: `
services:
  cache:
    image: redis:7
    x-serfnode:
      reachable_from: [blog, shop-pr-*, nodes]`,
    notes: [
      'It opens all ports of the service, past the `basic_auth` and `allow` of its routes.',
      'A change recreates no container, and a rollback keeps the current list.',
    ],
    guide: 'deploy/networks.md',
    rules: 'networks.md',
  },
  on_cut: {
    purpose: 'keep a service from running on both sides of a partition',
    meaning:
      "What a service does when the network splits the hosts. With `both`, it may run on each side. With `majority`, it stops on a side with fewer than half of the hosts, and starts 30 s later on a side with more than half. A service's value overrides the one at the top level.",
    default: '`both`, and `majority` for a scheduled job',
    example: `
services:
  worker:
    image: my_worker
    restart: on-failure
    x-serfnode:
      on_cut: majority`,
    notes: [
      'With two equal halves, a `majority` service stays as it is. So it takes three hosts to survive the death of one.',
    ],
    rules: 'failures.md',
  },
  restart_unhealthy: {
    purpose: 'say when an unhealthy replica is restarted',
    meaning:
      "When a replica that was healthy, and now fails its health check, is restarted. A duration is short for `{ after: DURATION }`, and `never` for `{ times: 0 }`. A service's value replaces the one at the top level.",
    type: 'duration, `never` or map',
    default: '`{ after: 1m, times: 3 }`',
    example: `
x-serfnode:
  restart_unhealthy: 5m
services:
  db:
    image: postgres:17
    x-serfnode:
      restart_unhealthy: never
  web:
    image: my_web
    x-serfnode:
      restart_unhealthy: { after: 30s, times: 10 }`,
    keys: {
      after: {
        type: 'duration, up to `24h`',
        default: '`1m`',
        meaning: 'How long the replica may stay unhealthy. The wait doubles with each restart.',
      },
      times: { default: '`3`', meaning: 'The highest number of restarts in a row.' },
    },
    notes: [
      'Neither the default nor the top-level value applies to a job, or to a service with `restart: "no"`. These are restarted only if they have the key themselves.',
    ],
    rules: 'lifecycle.md',
  },
  subnet_pool: {
    purpose: 'choose the addresses of networks',
    meaning:
      "The range from which a network gets its subnet, unless its `ipam` has one. A network's value overrides the one at the top level.",
    type: 'IPv4 range, /24 or larger',
    default: '`10.208.0.0/12`, then other private ranges',
    example: `
x-serfnode:
  subnet_pool: 10.99.0.0/16
services:
  web:
    image: my_web
    networks: [default, back]
networks:
  back:
    x-serfnode:
      subnet_pool: 10.98.0.0/16`,
    notes: ["Another pool recreates the network's containers, and keeps their volumes."],
    guide: 'deploy/networks.md',
    rules: 'networks.md',
  },
}
