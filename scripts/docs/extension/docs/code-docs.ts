import { MAX_PROJECT_HANDLERS } from '../../../../src/spec/service/project-handlers.ts'
import type { SettingDocs } from '../setting-doc.ts'

const guide = 'deploy/cluster-aware-apps.md'

export const CODE_DOCS: SettingDocs = {
  handlers: {
    purpose: 'run scripts at events of the cluster',
    meaning:
      'Scripts or modules that the hosts run at events. Each key is an event, such as `host-lost` or `user:deploy`. Its value is a path, which is short for `{ file: PATH }`, or a map.',
    type: 'map from events to paths or maps',
    example: `
x-serfnode:
  handlers:
    host-lost: ./note.sh
    replica-crash-loop: { file: ./tell.sh, run_on: one }
services:
  web:
    image: my_web`,
    keys: {
      file: { type: 'path', meaning: 'The script or module. `up` sends it to all hosts.' },
      run_on: {
        default: '`all`',
        meaning:
          'Who handles an event. `all` is every host. `one` is the host whose node has run longest, among those that are up.',
      },
      timeout: {
        type: 'duration, `100ms` to `24h`',
        default: '`30s`',
        meaning: 'The time limit for one event.',
      },
      concurrency: { default: '`1`', meaning: 'How many events the handler may process at once.' },
      docker_socket: {
        default: '`false`',
        meaning: 'Gives the handler the Docker socket, which amounts to root access to the host.',
      },
    },
    notes: [
      '[Events](events.md) lists the events. `start` and `stop` belong to nodes, and are refused here.',
      'Events that name the same file share one handler. They need the same `run_on`, and their other keys must not differ.',
      'With `run_on: one`, the next host takes over when that host is lost, and also gets the events of the 15 s before. So an event may be handled twice then, and once on each side of a partition.',
      `A script may have 1 MiB, and a project ${MAX_PROJECT_HANDLERS} files with 2 MiB together. Up to 16 projects can have handlers.`,
    ],
    guide,
    rules: 'handlers.md',
  },
  templates: {
    purpose: 'render files from the state of the cluster',
    meaning:
      'Files that are rendered from Liquid templates. Each replica gets them before it starts, and again when the cluster changes. Give each template exactly one of `source` and `content`.',
    type: 'list of maps',
    example: `
services:
  nginx:
    image: nginx
    x-serfnode:
      templates:
        - source: nginx.conf.liquid
          target: /etc/nginx/nginx.conf
          check: nginx -t -c {file}
          signal: HUP`,
    keys: {
      source: { type: 'path', meaning: 'The file that has the template.' },
      content: { type: 'string', meaning: 'The template itself. Write `$$` for `$`.' },
      target: {
        type: 'absolute path',
        meaning:
          'The rendered file in the container. It must not be on a tmpfs or a read-only file system.',
      },
      check: {
        type: 'command',
        meaning:
          'Checks a changed file in the container; `{file}` stands for its path. If the command fails, the old file stays. The first file is not checked.',
      },
      signal: {
        type: 'signal, such as `HUP`',
        meaning: 'Is sent to the container after a change.',
      },
      command: { type: 'command', meaning: 'Runs in the container after a change.' },
      every: {
        type: 'duration, up to `24h`',
        default: '`1s`',
        meaning: 'The file changes at most once in this time.',
      },
      uid: { type: 'number', default: '`0`', meaning: 'The user that owns the file.' },
      gid: { type: 'number', default: '`0`', meaning: 'The group that owns the file.' },
      mode: { type: 'octal number', default: '`0644`', meaning: 'The permissions of the file.' },
    },
    notes: [
      'A changed template updates the service.',
      'Containers of `compose run` and of `pre_start` hooks get no templates.',
    ],
    guide,
    rules: 'handlers.md',
  },
  api: {
    purpose: "let a service call Serfnode's API",
    meaning:
      "Lets each replica call the HTTP API and Consul's API on its host. The replica gets `SERFNODE_API_URL` and a token of its own in `SERFNODE_API_TOKEN`. That token shows only its own project. By default it can also send events and write shared values.",
    default: '`false`',
    example: `
services:
  monitor:
    image: my_monitor
    x-serfnode:
      api: true`,
    notes: [
      'The service must be on a network that spans the hosts, such as `default`. An internal one will do.',
      "It also gets `CONSUL_HTTP_ADDR` and `CONSUL_HTTP_TOKEN`, unless the file sets `CONSUL_HTTP_ADDR`. Consul's API answers after `serfnode host set consul=on`.",
      '`serfnode host set api=...` changes the rights of the token. Containers of `compose run` and of `pre_start` hooks get no token.',
    ],
    guide,
    rules: 'http-api.md',
  },
}
