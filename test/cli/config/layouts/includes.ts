import { type Layouts, web } from './layout.ts'

const INCLUDING = 'include: [lib/compose.yaml]\n'

export const INCLUDES: Layouts = {
  "an included file has its own .env, below the project's variables": {
    files: {
      'compose.yaml': `${INCLUDING}services: {top: {image: a, hostname: "\${B:-unset}"}}`,
      '.env': 'A=top',
      'lib/compose.yaml': `name: lib\n${web('hostname: $A-$B-$COMPOSE_PROJECT_NAME, environment: [B]')}`,
      'lib/.env': 'A=lib\nB=lib',
    },
    has: {
      name: 'shop',
      'services.web.hostname': 'top-lib-shop',
      'services.web.environment': { B: 'lib' },
      'services.top.hostname': 'unset',
    },
  },
  'env_file replaces its .env': {
    files: {
      'compose.yaml': 'include: [{path: lib/compose.yaml, env_file: [a.env, b.env]}]',
      'a.env': 'A=a',
      'b.env': 'B=$A-b',
      'lib/compose.yaml': web(`hostname: "$B-\${C:-unset}"`),
      'lib/.env': 'C=lib',
    },
    has: { 'services.web.hostname': 'a-b-unset' },
  },
  'project_directory moves its .env and its paths': {
    files: {
      'compose.yaml': 'include: [{path: lib/compose.yaml, project_directory: app}]',
      'lib/compose.yaml': web('hostname: $A, build: {target: dev}'),
      'app/.env': 'A=app',
    },
    has: { 'services.web.hostname': 'app', 'services.web.build.context': '/shop/app' },
  },
  'every kind of path is relative to it': {
    files: {
      'compose.yaml': INCLUDING,
      'lib/compose.yaml': `${web(
        'build: ./src, env_file: [{path: a.env}], label_file: [a.env], secrets: [s], configs: [c], volumes: [data:/v, ../up:/up:ro, {type: bind, source: b, target: /b}]',
      )}
secrets: {s: {file: s.txt}}
configs: {c: {file: ./c.txt}}
volumes: {data: {driver: local, driver_opts: {type: none, o: bind, device: ./v}}}`,
      'lib/a.env': 'A=1',
    },
    has: {
      'services.web.build.context': '/shop/lib/src',
      'services.web.environment': { A: '1' },
      'services.web.labels': { A: '1' },
      'services.web.volumes.1.source': '/shop/up',
      'services.web.volumes.2.source': '/shop/lib/b',
      'secrets.s.file': '/shop/lib/s.txt',
      'configs.c.file': '/shop/lib/c.txt',
      'volumes.data.driver_opts.device': '/shop/lib/v',
    },
  },
  'several paths merge, relative to the first': {
    files: {
      'compose.yaml': 'include: [{path: [lib/compose.yaml, tweak.yaml]}]',
      'lib/compose.yaml': web(),
      'tweak.yaml': web('volumes: [./data:/data]'),
    },
    has: { 'services.web.volumes.0.source': '/shop/lib/data' },
  },
  'includes nest, and their services extend': {
    files: {
      'compose.yaml': INCLUDING,
      'lib/compose.yaml': 'include: [db/compose.yaml]',
      'lib/.env': 'A=lib',
      'lib/db/compose.yaml': web('extends: {file: base.yaml, service: web}'),
      'lib/db/base.yaml': web('hostname: $A, volumes: [./data:/data]'),
    },
    has: { 'services.web.hostname': 'lib', 'services.web.volumes.0.source': '/shop/lib/db/data' },
  },
  'the including file overrides an included service': {
    files: {
      'compose.yaml': INCLUDING + web('hostname: top, ports: !reset [], cap_add: [KILL]'),
      'lib/compose.yaml': web('hostname: lib, ports: ["80:80"], cap_add: [CHOWN]'),
    },
    has: {
      'services.web.hostname': 'top',
      'services.web.ports': undefined,
      'services.web.cap_add': ['CHOWN', 'KILL'],
    },
  },
  'of two includes with the same service, the first wins': {
    files: {
      'compose.yaml': 'include: [a.yaml, b.yaml]',
      'a.yaml': web('hostname: a'),
      'b.yaml': web('hostname: b, user: b'),
    },
    has: { 'services.web.hostname': 'a', 'services.web.user': 'b' },
  },
  'two includes may share a third': {
    files: {
      'compose.yaml': 'include: [a.yaml, b.yaml]',
      'a.yaml': INCLUDING,
      'b.yaml': INCLUDING,
      'lib/compose.yaml': web('ports: ["80:80"]'),
    },
    has: { 'services.web.ports.length': 1 },
  },
  'a service extends an included one': {
    files: {
      'compose.yaml': `${INCLUDING}services: {copy: {extends: web}}`,
      'lib/compose.yaml': web('build: .'),
    },
    has: { 'services.copy.build.context': '/shop/lib' },
  },
  'its extensions stay its own': {
    files: { 'compose.yaml': INCLUDING, 'lib/compose.yaml': `x-note: lib\n${web()}` },
    has: { 'x-note': undefined },
  },
  'a bad value is reported in the included file': {
    files: { 'compose.yaml': INCLUDING, 'lib/compose.yaml': web('mem_limit: much') },
    fails: /lib\/compose.yaml:1:39: services.web.mem_limit/,
  },
  'an unknown top-level key is reported in the included file': {
    files: { 'compose.yaml': INCLUDING + web(), 'lib/compose.yaml': 'service: {db: {image: a}}' },
    fails: /lib\/compose.yaml:1:1: unknown key "service"; did you mean "services"/,
  },
  'a missing env_file is refused': {
    files: { 'compose.yaml': 'include: [{path: a.yaml, env_file: gone.env}]', 'a.yaml': web() },
    fails: /compose.yaml:1:36: include.env_file: no such file/,
  },
  'a cycle is refused': {
    files: { 'compose.yaml': INCLUDING, 'lib/compose.yaml': 'include: [../compose.yaml]' },
    fails: /lib\/compose.yaml:1:11: include: \/shop\/compose.yaml includes itself/,
  },
}
