import type { Sequence } from '../../../support/differential/sequences/sequence.ts'
import { healthcheck, server, stubborn } from '../../../support/differential/sequences/services.ts'

export const STOPPING: Sequence[] = [
  {
    name: 'named',
    title: 'what stop and down do to the neighbours of a service',
    files: {
      'compose.yaml': {
        services: {
          db: server({ volumes: ['rows:/data'] }),
          web: server({ depends_on: ['db'], volumes: ['files:/data'] }),
        },
        volumes: { rows: {}, files: {} },
      },
    },
    steps: [
      'compose stop',
      'compose up -d',
      'compose stop --dry-run',
      'compose down --dry-run -v',
      'V=2 compose stop db',
      'compose up -d --no-deps web',
      'compose up -d web',
      'V=2 compose down -v web',
      'compose up -d',
      'compose down db',
      'compose up -d',
      {
        line: 'compose -p named down db',
        differs: { row: '`down db` without a file', serfnode: { 'web-1': 'kept v1 running' } },
      },
      {
        line: 'compose down -v web',
        differs: { row: '`down -v web`', serfnode: { volumes: 'named_rows' } },
      },
      'compose -p named down -v',
    ],
  },
  {
    name: 'orphans',
    title: 'what becomes of services that the file no longer has or enables',
    files: {
      'compose.yaml': { services: { web: server(), debug: server({ profiles: ['debug'] }) } },
      'docker-config/config.json': { psFormat: '@{{.Service}}' },
      'old.yaml': { services: { old: server() } },
    },
    steps: [
      'compose -f old.yaml up -d',
      'COMPOSE_REMOVE_ORPHANS=1 compose up -d --remove-orphans=false web debug',
      'compose ps',
      'compose rm -af',
      'compose stop',
      'COMPOSE_REMOVE_ORPHANS=1 compose down --remove-orphans=false',
      'compose up -d --remove-orphans web',
      'compose down --remove-orphans',
      'compose down debug',
    ],
  },
  {
    name: 'timeouts',
    title: 'how long a command waits',
    files: {
      'compose.yaml': { services: { slow: stubborn() } },
      'sick.yaml': { services: { sick: server(healthcheck('false')) } },
    },
    steps: [
      'compose up -d',
      'V=2 compose up -d -t 0',
      'compose stop -t 1 slow',
      'V=2 compose up -d --scale slow=2',
      'V=2 compose up -d -t 0 slow',
      'compose pause',
      { line: 'compose pause', differs: { row: '`pause`', serfnode: { exit: '0' } } },
      'V=2 compose up -d',
      'compose stop -t 0',
      'compose start',
      'compose down -t 0',
      'compose -f sick.yaml up --wait --wait-timeout 1; echo @$?; compose -f sick.yaml down',
    ],
  },
  {
    name: 'donors',
    title: 'a service that uses the volumes or the network of another',
    files: {
      'compose.yaml': {
        services: {
          db: server({ volumes: ['/data'] }),
          backup: server({ volumes_from: ['db'] }),
          probe: server({ network_mode: 'service:db' }),
        },
      },
    },
    steps: [
      'compose up -d --no-deps backup',
      'compose up -d --no-deps probe',
      'compose up -d',
      'compose up -d --no-deps backup probe',
      'compose down -v',
    ],
  },
]
