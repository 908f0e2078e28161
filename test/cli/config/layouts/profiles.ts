import type { Layout, Layouts, Setup } from './layout.ts'

const FILE = `services:
  web: {image: a, depends_on: {debug: {condition: service_started, required: false}}}
  admin: {image: a, profiles: [tools], depends_on: [db]}
  db: {image: a, profiles: [tools], volumes: [data:/data]}
  debug: {image: a, profiles: [debug]}
volumes: {data: {}}
`

const enables = (setup: Partial<Setup>, names: string[]): Layout => ({
  ...setup,
  files: { 'compose.yaml': FILE, ...setup.files },
  has: Object.fromEntries(
    ['web', 'admin', 'db', 'debug'].map((name) => [
      `services.${name}.image`,
      names.includes(name) ? 'a' : undefined,
    ]),
  ),
})

const WITH_MISSING_FILE = 'services: {web: {image: a}, db: {image: a, env_file: gone.env'

export const PROFILES: Layouts = {
  'no profile is active by default': enables({}, ['web']),
  'COMPOSE_PROFILES works from .env': enables(
    { files: { '.env': 'COMPOSE_PROFILES=other, debug' } },
    ['web', 'debug'],
  ),
  '--profile replaces COMPOSE_PROFILES': enables(
    { flags: '--profile tools', env: { COMPOSE_PROFILES: 'debug' } },
    ['web', 'admin', 'db'],
  ),
  '* activates all': enables({ flags: '--profile *' }, ['web', 'admin', 'db', 'debug']),
  'a named service is enabled with its dependencies': enables({ services: ['admin'] }, [
    'admin',
    'db',
  ]),
  'naming a service does not enable its optional dependencies': enables({ services: ['web'] }, [
    'web',
  ]),
  'an unknown service is refused': {
    files: { 'compose.yaml': FILE },
    services: ['wbe'],
    fails: /no service wbe in project shop[\s\S]*web, admin, db, debug/,
  },
  'a dependency in an inactive profile is refused': {
    files: {
      'compose.yaml':
        'services: {web: {image: a, depends_on: [db]}, db: {image: a, profiles: [x]}}',
    },
    services: ['web'],
    fails: /db is in a profile that is not enabled/,
  },
  'the env file of an inactive service need not exist': {
    files: { 'compose.yaml': `${WITH_MISSING_FILE}, profiles: [x]}}` },
    has: { 'services.web.image': 'a' },
  },
}
