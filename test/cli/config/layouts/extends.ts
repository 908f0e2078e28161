import { type Layouts, web } from './layout.ts'

const extending = (keys = ''): string =>
  `services: {web: {extends: {file: lib/base.yaml, service: web}, ${keys}}}\n`

export const EXTENDS: Layouts = {
  "a base's paths are relative to its file": {
    files: {
      'compose.yaml': extending('volumes: [./own:/own]'),
      'lib/base.yaml': web(
        'build: {context: ., additional_contexts: [x=../x, y=docker-image://y]}, env_file: a.env, label_file: a.env, volumes: [.:/lib, ~/a:/a]',
      ),
      'lib/a.env': 'A=1',
    },
    has: {
      'services.web.build.context': '/shop/lib',
      'services.web.build.additional_contexts': { x: '/shop/x', y: 'docker-image://y' },
      'services.web.environment': { A: '1' },
      'services.web.labels': { A: '1' },
      'services.web.volumes.0.source': '/shop/lib',
      'services.web.volumes.1.source': '/home/a',
      'services.web.volumes.2.source': '/shop/own',
    },
  },
  'a base without a build context builds in the project directory': {
    files: { 'compose.yaml': extending(), 'lib/base.yaml': web('build: {target: dev}') },
    has: { 'services.web.build.context': '/shop' },
  },
  'a chain leads through files and back to the project directory': {
    files: {
      'compose.yaml': extending('environment: {C: web}'),
      'lib/base.yaml':
        'services: {web: {extends: mid}, mid: {extends: {file: ../root.yaml, service: web}, environment: [B=mid]}}',
      'root.yaml': web('environment: {A: root, B: root}, volumes: [./data:/data]'),
    },
    has: {
      'services.web.environment': { A: 'root', B: 'mid', C: 'web' },
      'services.web.volumes.0.source': '/shop/data',
      'services.mid': undefined,
    },
  },
  'a later file names its base relative to the project directory': {
    files: {
      'compose.yaml': web(),
      'ci/test.yaml': extending(),
      'lib/base.yaml': web('hostname: base'),
    },
    flags: '-f compose.yaml -f ci/test.yaml',
    has: { 'services.web.hostname': 'base' },
  },
  "a base uses the project's variables, not the .env beside it": {
    files: {
      'compose.yaml': extending(),
      '.env': 'WHO=project',
      'lib/base.yaml': web('hostname: $WHO-$COMPOSE_PROJECT_NAME'),
      'lib/.env': 'WHO=lib',
    },
    has: { 'services.web.hostname': 'project-shop' },
  },
  '!reset and !override apply to what is inherited': {
    files: {
      'compose.yaml': extending('hostname: !reset null, cap_add: !override [KILL]'),
      'lib/base.yaml': web('hostname: a, cap_add: [CHOWN]'),
    },
    has: { 'services.web.hostname': undefined, 'services.web.cap_add': ['KILL'] },
  },
  'a bad value is reported in the base file': {
    files: { 'compose.yaml': extending(), 'lib/base.yaml': web('mem_limit: much') },
    fails: /lib\/base.yaml:1:39: services.web.mem_limit/,
  },
  'a missing file is reported where it is named': {
    files: { 'compose.yaml': extending() },
    fails: /compose.yaml:1:34: services.web.extends: no such file: \/shop\/lib\/base.yaml/,
  },
  'a missing service is refused': {
    files: { 'compose.yaml': extending(), 'lib/base.yaml': 'services: {db: {image: a}}' },
    fails: /no service "web" in \/shop\/lib\/base.yaml/,
  },
  'a cycle through two files is refused': {
    files: {
      'compose.yaml': extending(),
      'lib/base.yaml': web('extends: {file: ../compose.yaml, service: web}'),
    },
    fails: /web extends itself/,
  },
}
