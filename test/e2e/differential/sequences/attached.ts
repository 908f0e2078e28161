import type { Sequence, Step } from '../../../support/differential/sequences/sequence.ts'
import {
  after,
  healthcheck,
  script,
  server,
  stubborn,
} from '../../../support/differential/sequences/services.ts'

const WEB_EXITS = 'web-1 exited with code 143, web-1 | @out'
const BOTH_EXIT = `db-1 exited with code 143, ${WEB_EXITS}`

const interrupted = (line: string, stdout: string, during = 'signal INT'): Step => ({
  line,
  during,
  differs: { row: 'Ctrl-C in an attached `up`', serfnode: { stdout } },
})

export const ATTACHED: Sequence[] = [
  {
    name: 'output',
    title: 'whose output is printed, and to which stream',
    files: {
      'compose.yaml': {
        services: {
          db: server(healthcheck('true')),
          web: script('echo @out; echo @err >&2; exit 3', after('db', 'healthy')),
        },
      },
    },
    steps: [
      'compose up --attach-dependencies --menu=false web',
      'compose up --no-log-prefix web',
      'compose --ansi always up --no-color --timestamps --attach web',
      'V=2 compose up --no-attach db',
      'V=3 compose up --attach db web',
      'V=3 compose up --exit-code-from web web',
      'V=4 compose up --abort-on-container-exit',
      'V=4 compose up --exit-code-from db',
      'compose logs db',
      'compose down',
    ],
  },
  {
    name: 'interrupt',
    title: 'what a signal or another command ends',
    files: {
      'compose.yaml': {
        services: { db: script('exec sleep infinity'), web: server({ depends_on: ['db'] }) },
      },
      'stubborn.yaml': { services: { slow: stubborn({ stop_grace_period: '3s' }) } },
    },
    steps: [
      interrupted('compose up web', WEB_EXITS),
      interrupted('compose up', BOTH_EXIT, 'signal TERM'),
      'compose up -d',
      interrupted('V=2 compose up --exit-code-from web', BOTH_EXIT),
      { line: 'V=2 compose up --abort-on-container-exit web', during: 'compose stop web' },
      { line: 'V=2 compose up', during: 'compose down' },
      interrupted(
        'compose -f stubborn.yaml up',
        'slow-1 exited with code 137, slow-1 | @out, slow-1 | @term',
      ),
      'compose -f stubborn.yaml down --remove-orphans',
    ],
  },
  {
    name: 'jobs',
    title: 'what the exit of a job aborts',
    files: {
      'compose.yaml': {
        services: {
          seed: script(`echo @seed; exit \${CODE:-0}`),
          check: script('exit 7', after('seed', 'completed_successfully')),
        },
      },
    },
    steps: [
      'compose up --abort-on-container-failure',
      {
        line: 'compose up --exit-code-from check check',
        differs: { row: 'each run', serfnode: { 'seed-1': 'new v1 exited 0' } },
      },
      // Whether `check` still starts is a race in both tools.
      'compose up --abort-on-container-exit >/dev/null; echo @$?; compose down',
      {
        line: 'CODE=5 compose up',
        differs: {
          row: 'a service that waits for a dependency',
          serfnode: { 'check-1': undefined },
        },
      },
      'compose down',
      {
        line: 'CODE=5 compose up --abort-on-container-failure',
        differs: {
          row: 'a job fails in an `up` that aborts',
          serfnode: { exit: '5', 'check-1': undefined },
        },
      },
      'compose down',
    ],
  },
]
