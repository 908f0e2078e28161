import type { Sequence } from '../../../support/differential/sequences/sequence.ts'
import {
  built,
  DOCKERFILE,
  script,
  server,
} from '../../../support/differential/sequences/services.ts'

export const DETACHED: Sequence[] = [
  {
    name: 'recreate',
    title: 'which containers are replaced',
    files: {
      'compose.yaml': {
        services: { db: server({ volumes: ['/data'] }), web: server({ depends_on: ['db'] }) },
      },
    },
    steps: [
      'compose up -d --no-deps web',
      'compose up -d --yes',
      'compose up --wait --y',
      'V=2 compose up -d --no-recreate',
      'V=2 compose up -d --no-deps web',
      'V=2 compose up -d web',
      'V=2 compose up -d --force-recreate web',
      'V=2 compose up -d --always-recreate-deps web',
      'V=2 compose up -d --always-recreate-deps',
      'V=2 compose up -d -V db',
      {
        line: 'V=3 compose up -d -V web',
        differs: { row: '`up -V web`', serfnode: { 'db-1': 'new v3 running with its volume' } },
      },
      'V=3 compose up -d --force-recreate',
      'V=3 compose --dry-run up -d --force-recreate',
      'V=1 compose up -d --dry-run web',
      'V=3 compose up --no-start',
      'V=4 compose up --no-start',
      'V=5 compose up -d --no-recreate web',
      'compose stop',
      'V=5 compose up -d db',
      'compose down -v',
    ],
  },
  {
    name: 'scale',
    title: 'how many replicas run',
    files: { 'compose.yaml': { services: { web: server(), other: server({ scale: 0 }) } } },
    steps: [
      'compose up -d --scale web=2',
      'compose up -d web',
      'compose up -d --scale other=1 web',
      {
        line: 'V=2 compose up -d --no-recreate --scale web=2',
        differs: { row: '`up --no-recreate --scale`', serfnode: { 'web-2': 'new v1 running' } },
      },
      'V=3 compose up -d --scale web=0',
      'compose down',
    ],
  },
  {
    name: 'images',
    title: 'when images are built and deleted',
    files: { 'compose.yaml': { services: { web: built() } }, Dockerfile: DOCKERFILE },
    steps: [
      'compose up -d --no-build --pull never',
      'compose up -d --quiet-build --quiet-pull',
      'V=2 compose up -d',
      'V=2 compose up -d --build web',
      'V=3 compose run --build --pull never --quiet-build --quiet-pull web true',
      'V=1 compose up -d --no-build --remove-orphans',
      'compose down --rmi local && docker images --format @{{.Repository}} images-web',
    ],
  },
  {
    name: 'refusals',
    title: 'which command lines are refused',
    files: { 'compose.yaml': { services: { web: script('true') } } },
    steps: [
      'compose up -d absent',
      'compose stop absent',
      'compose down absent',
      'compose run absent',
      'compose up -d --force-recreate --no-recreate',
      'compose up --wait --abort-on-container-exit',
      'compose up --attach absent',
      'compose run --rm -P -p 80 web',
      'compose run --rm --tty web',
      {
        line: 'compose run --rm --tty -T web',
        differs: { row: 'flags that contradict each other', serfnode: { exit: '0' } },
      },
      {
        line: 'compose up -d --dry-run --build --no-build',
        differs: { row: 'flags that contradict each other', serfnode: { exit: '0' } },
      },
      'compose up --watch --no-build',
      {
        line: 'COMPOSE_IGNORE_ORPHANS=1 compose up -d --dry-run --remove-orphans',
        differs: { row: 'flags that contradict each other', serfnode: { exit: '0' } },
      },
      'compose down',
    ],
  },
]
