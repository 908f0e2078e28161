import { type Layout, type Layouts, web } from './layout.ts'

/** The service `web` with the keys `base` in one file and `override` in the next. */
const merged = (
  base: string,
  override: string,
  has: Record<string, unknown>,
  more = '',
): Layout => ({
  files: { 'compose.yaml': web(base) + more, 'compose.override.yaml': web(override) },
  has: Object.fromEntries(
    Object.entries(has).map(([key, value]) => [`services.web.${key}`, value]),
  ),
})

export const MERGING: Layouts = {
  'lists and maps of names merge with each other': merged(
    'environment: [A=1, B=1], labels: {a: 1}, sysctls: [net.core.somaxconn=1], annotations: [a=1]',
    'environment: {B: 2, A: null}, labels: [a=2], sysctls: {net.core.somaxconn: 2}, annotations: {b: 2}',
    { environment: { A: null, B: '2' }, labels: { a: '2' }, annotations: { a: '1', b: '2' } },
  ),
  'commands are replaced': merged(
    'command: [a], entrypoint: [a], healthcheck: {test: [CMD, a], retries: 2}',
    'command: [b], entrypoint: [], healthcheck: {test: [CMD, b]}',
    { command: ['b'], entrypoint: [], healthcheck: { test: ['CMD', 'b'], retries: 2 } },
  ),
  'null clears a command, and leaves other keys': merged(
    'command: [a], hostname: a, environment: [A=1]',
    'command: null, hostname: null, environment: null',
    { command: null, hostname: 'a', environment: { A: '1' } },
  ),
  'single values join lists, without duplicates': merged(
    'dns_search: a.test, tmpfs: /a, cap_add: [NET_ADMIN], expose: [80]',
    'dns_search: [b.test, a.test], tmpfs: /b, cap_add: [NET_ADMIN, CHOWN], expose: ["80", 81]',
    { tmpfs: ['/a', '/b'], cap_add: ['NET_ADMIN', 'CHOWN'], expose: ['80', '81'] },
  ),
  'a host may have several addresses': merged(
    'extra_hosts: {db: [10.0.0.1, 10.0.0.2]}',
    'extra_hosts: ["db=10.0.0.1", "mq:10.0.0.3"]',
    { extra_hosts: ['db=10.0.0.1', 'db=10.0.0.2', 'mq=10.0.0.3'] },
  ),
  'a mount or device replaces the one with its target': merged(
    'volumes: [./a:/data, ./c:/c], devices: [/dev/null:/dev/x]',
    'volumes: [{type: bind, source: ./b, target: /data}], devices: [/dev/zero:/dev/x]',
    {
      'volumes.0.source': '/shop/b',
      'volumes.2': undefined,
      devices: [{ source: '/dev/zero', target: '/dev/x', permissions: 'rwm' }],
    },
  ),
  'a port replaces the same one in any spelling': merged(
    'ports: ["8080-8081:80-81"]',
    'ports: [{target: 80, published: "8080", host_ip: 0.0.0.0, name: http}, "9090:80"]',
    { 'ports.0.name': 'http', 'ports.2.published': '9090', 'ports.3': undefined },
  ),
  'a secret replaces the one with its target': merged(
    'secrets: [a]',
    'secrets: [{source: b, target: /run/secrets/a}]',
    { secrets: [{ source: 'b', target: '/run/secrets/a' }] },
    'secrets: {a: {file: a}, b: {file: b}}',
  ),
  'a short build merges with a long one': merged(
    'build: ./app',
    'build: {target: dev, args: [A=1]}',
    { build: { context: '/shop/app', dockerfile: 'Dockerfile', target: 'dev', args: { A: '1' } } },
  ),
  'a limit is replaced as a whole': merged(
    'ulimits: {nofile: {soft: 1, hard: 2}, nproc: 3}',
    'ulimits: {nofile: 5}',
    { ulimits: { nofile: 5, nproc: 3 } },
  ),
  'logging options are kept for the same driver': merged(
    'logging: {driver: local, options: {max-size: 1m}}',
    'logging: {options: {max-file: "2"}}',
    { 'logging.options': { 'max-size': '1m', 'max-file': '2' } },
  ),
  'logging options are dropped for another driver': merged(
    'logging: {driver: local, options: {max-size: 1m}}',
    'logging: {driver: none}',
    { logging: { driver: 'none' } },
  ),
  'a list of networks keeps their settings': merged(
    'networks: {a: {aliases: [x]}}',
    'networks: [a, b]',
    { networks: { a: { aliases: ['x'] }, b: null } },
    'networks: {a: {}, b: {}}',
  ),
  '!reset removes a value, and !override replaces it': merged(
    'ports: ["80:80"], cap_add: [CHOWN], environment: {A: 1, B: 2}',
    'ports: !reset [], cap_add: !override [KILL], environment: {A: !reset null}',
    { ports: undefined, cap_add: ['KILL'], environment: { B: '2' } },
  ),
  '!reset reaches into the short syntax': merged(
    'build: ./app, depends_on: [gone], networks: [a, b]',
    'build: {context: !reset null}, depends_on: {gone: !reset null}, networks: {a: !reset null}',
    { 'build.context': '/shop', depends_on: undefined, networks: { b: null } },
    'networks: {a: {}, b: {}}',
  ),
  'a config replaces the one with its default target': merged(
    'configs: [a]',
    'configs: [{source: b, target: /a}]',
    { configs: [{ source: 'b', target: '/a' }] },
    'configs: {a: {file: a}, b: {file: b}}',
  ),
  '!reset removes a service': {
    files: {
      'compose.yaml': 'services: {web: {image: a}, db: {image: a}}',
      'compose.override.yaml': 'services: {db: !reset null}',
    },
    has: { 'services.db': undefined },
  },
  'dependencies merge by name': {
    files: {
      'compose.yaml': 'services: {web: {image: a, depends_on: [db]}, db: {image: a}}',
      'compose.override.yaml': web('depends_on: {db: {condition: service_healthy}}'),
    },
    has: { 'services.web.depends_on.db': { condition: 'service_healthy', required: true } },
  },
  'the labels of a volume merge in either spelling': {
    files: {
      'compose.yaml': `${web('volumes: [data:/data]')}volumes: {data: {labels: [a=1, b=1]}}`,
      'compose.override.yaml': 'volumes: {data: {labels: {b: 2}}}',
    },
    has: { 'volumes.data.labels': { a: '1', b: '2' } },
  },
  'address pools are replaced, and merged by subnet': {
    files: {
      'compose.yaml': `${web()}networks: {default: {ipam: {config: [{subnet: 10.1.0.0/24}]}}}`,
      'compose.override.yaml': 'networks: {default: {ipam: {config: [{subnet: 10.2.0.0/24}]}}}',
    },
    has: { 'networks.default.ipam.config': [{ subnet: '10.2.0.0/24' }] },
  },
  'the paths of every file are relative to the first': {
    files: { 'compose.yaml': web(), 'ci/test.yaml': web('volumes: [./out:/out]') },
    flags: '-f compose.yaml -f ci/test.yaml',
    has: { 'services.web.volumes.0.source': '/shop/out' },
  },
  'the documents of a file merge like files': {
    files: { 'compose.yaml': `${web('cap_add: [CHOWN]')}---\n${web('cap_add: [KILL]')}` },
    has: { 'services.web.cap_add': ['CHOWN', 'KILL'] },
  },
  'a bad item of a merged list is reported in its own file': {
    files: {
      'compose.yaml': web('ports: ["80:http", "81"]'),
      'compose.override.yaml': web('ports: ["82"]'),
    },
    fails: /\/compose.yaml:1:36: services.web.ports.0/,
  },
}
