import { type Layouts, web } from './layout.ts'

const NAMED = web('hostname: "site-$COMPOSE_PROJECT_NAME"')
const TAGGED = web(`hostname: "\${TAG:-none}"`)
const HOSTNAME = 'services.web.hostname'

export const FINDING: Layouts = {
  'the folder names the project, and sets COMPOSE_PROJECT_NAME': {
    files: { '_My App.2/compose.yaml': NAMED },
    cwd: '_My App.2',
    has: { name: 'myapp2', [HOSTNAME]: 'site-myapp2' },
  },
  'the last name: wins, is interpolated and made valid': {
    files: {
      'compose.yaml': `name: first\n${NAMED}`,
      'compose.override.yaml': 'name: Big.$STAGE',
      '.env': 'STAGE=Test',
    },
    has: { name: 'bigtest', [HOSTNAME]: 'site-bigtest' },
  },
  'COMPOSE_PROJECT_NAME in .env beats name:': {
    files: { 'compose.yaml': `name: file\n${NAMED}`, '.env': 'COMPOSE_PROJECT_NAME=dotenv' },
    has: { name: 'dotenv' },
  },
  '-p beats COMPOSE_PROJECT_NAME, and replaces its value': {
    files: { 'compose.yaml': NAMED },
    env: { COMPOSE_PROJECT_NAME: 'shell' },
    flags: '-p flag',
    has: { name: 'flag', [HOSTNAME]: 'site-flag' },
  },
  'an invalid -p is refused': {
    files: { 'compose.yaml': web() },
    flags: '-p Shop',
    fails: /--project-name: found "Shop", expected lowercase/,
  },
  'an invalid COMPOSE_PROJECT_NAME is refused': {
    files: { 'compose.yaml': web(), '.env': 'COMPOSE_PROJECT_NAME=a.b' },
    fails: /COMPOSE_PROJECT_NAME: found "a.b"/,
  },
  'a folder whose name has no usable letter is refused': {
    files: { '店/compose.yaml': web() },
    cwd: '店',
    fails: /give one with -p/,
  },
  'docker-compose.override.yml applies to compose.yaml': {
    files: { 'compose.yaml': web(), 'docker-compose.override.yml': web('hostname: b') },
    has: { [HOSTNAME]: 'b' },
  },
  'of several override files, only the first applies': {
    files: {
      'docker-compose.yml': web(),
      'compose.override.yaml': web('hostname: first'),
      'docker-compose.override.yml': web('hostname: second'),
    },
    has: { [HOSTNAME]: 'first' },
  },
  'no override file applies to -f': {
    files: { 'compose.yaml': web(), 'compose.override.yaml': web('hostname: b') },
    flags: '-f compose.yaml',
    has: { [HOSTNAME]: undefined },
  },
  'COMPOSE_FILE and COMPOSE_PATH_SEPARATOR work from .env': {
    files: {
      '.env': 'COMPOSE_PATH_SEPARATOR=;\nCOMPOSE_FILE=deploy/a.yaml;b.yaml\nTAG=outer',
      'deploy/.env': 'TAG=inner\nWHO=inner',
      'deploy/a.yaml': TAGGED,
      'b.yaml': web('user: $WHO'),
    },
    has: { name: 'deploy', [HOSTNAME]: 'outer', 'services.web.user': 'inner' },
  },
  "in a subfolder, its .env comes before the project's": {
    files: {
      'compose.yaml': web('hostname: $A-$B'),
      '.env': 'A=top\nB=top',
      'sub/.env': 'A=sub',
    },
    cwd: 'sub',
    has: { name: 'shop', [HOSTNAME]: 'sub-top' },
  },
  'with -f, only the .env beside the file counts': {
    files: { 'deploy/a.yaml': TAGGED, '.env': 'TAG=outer' },
    flags: '-f deploy/a.yaml',
    has: { [HOSTNAME]: 'none' },
  },
  '--project-directory gives the name, the .env and the base of paths': {
    files: {
      'deploy/a.yaml': web('hostname: $TAG, volumes: [./data:/data]'),
      'app/.env': 'TAG=app',
    },
    flags: '-f deploy/a.yaml --project-directory app',
    has: { name: 'app', [HOSTNAME]: 'app', 'services.web.volumes.0.source': '/shop/app/data' },
  },
  'a volume that binds a folder is relative to the project': {
    files: {
      'compose.yaml': `${web('volumes: [data:/data]')}
volumes: {data: {driver: local, driver_opts: {type: none, o: bind, device: ./data}}}`,
    },
    has: { 'volumes.data.driver_opts.device': '/shop/data' },
  },
  '--project-directory is where the search starts': {
    files: { 'compose.yaml': web(), 'app/compose.yaml': web('hostname: app') },
    flags: '--project-directory app',
    has: { [HOSTNAME]: 'app' },
  },
  '-f - reads stdin, in the current folder': {
    files: { '.env': 'TAG=here' },
    flags: '-f -',
    stdin: TAGGED,
    has: { name: 'shop', [HOSTNAME]: 'here' },
  },
  '-f - leaves the folder to the first real file': {
    files: { 'deploy/a.yaml': web('hostname: file') },
    flags: '-f - -f deploy/a.yaml',
    stdin: web('user: piped'),
    has: { name: 'deploy', [HOSTNAME]: 'file', 'services.web.user': 'piped' },
  },
  '--env-file replaces .env, and a later one uses and overrides an earlier one': {
    files: {
      'compose.yaml': web(`hostname: "$TAG-\${ONLY:-unset}"`),
      '.env': 'ONLY=dotenv',
      'a.env': 'TAG=a',
      'b.env': 'TAG=$TAG-b',
    },
    flags: '--env-file a.env --env-file b.env',
    has: { [HOSTNAME]: 'a-b-unset' },
  },
  'COMPOSE_FILE works from --env-file': {
    files: { 'prod.yaml': TAGGED, 'prod.env': 'COMPOSE_FILE=prod.yaml\nTAG=prod' },
    flags: '--env-file prod.env',
    has: { [HOSTNAME]: 'prod' },
  },
  'a missing --env-file is refused': {
    files: { 'compose.yaml': web() },
    flags: '--env-file gone.env',
    fails: /\/shop\/gone.env: no such file/,
  },
  'COMPOSE_ENV_FILES replaces .env': {
    files: { 'compose.yaml': TAGGED, '.env': 'TAG=dotenv', 'a.env': 'TAG=a', 'b.env': 'TAG=b' },
    env: { COMPOSE_ENV_FILES: 'a.env,b.env' },
    has: { [HOSTNAME]: 'b' },
  },
  'COMPOSE_ENV_FILES has no effect in .env': {
    files: { 'compose.yaml': TAGGED, '.env': 'COMPOSE_ENV_FILES=a.env', 'a.env': 'TAG=a' },
    has: { [HOSTNAME]: 'none' },
  },
  'COMPOSE_DISABLE_ENV_FILE switches .env off': {
    files: { 'compose.yaml': TAGGED, '.env': 'TAG=a\nCOMPOSE_PROJECT_NAME=b' },
    env: { COMPOSE_DISABLE_ENV_FILE: '1' },
    has: { name: 'shop', [HOSTNAME]: 'none' },
  },
  "COMPOSE_DISABLE_ENV_FILE in .env leaves only Compose's settings": {
    files: {
      'compose.yaml': TAGGED,
      '.env': 'COMPOSE_DISABLE_ENV_FILE=true\nTAG=a\nCOMPOSE_PROJECT_NAME=b',
    },
    has: { name: 'b', [HOSTNAME]: 'none' },
  },
  'a folder named .env is ignored': {
    files: { 'compose.yaml': TAGGED, '.env/bin/python': '' },
    has: { [HOSTNAME]: 'none' },
  },
  'an empty file is refused': { files: { 'compose.yaml': '# later\n' }, fails: /empty/ },
  'an empty override file changes nothing': {
    files: { 'compose.yaml': web(), 'compose.override.yaml': '# later\n' },
    has: { 'services.web.image': 'a' },
  },
}
