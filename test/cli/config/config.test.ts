import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { createWorkspace, type Setup, web } from './layouts/layout.ts'

const FILE = `services:
  app: {build: ., depends_on: [db], env_file: app.env, hostname: "\${HOST:-app}\${DEV:+-$STAGE}"}
  db: {image: "db:\${TAG:?}", volumes: [data:/data, ./init:/init, "\${LOGS:-/tmp}:/logs"]}
  admin: {image: admin, profiles: [tools, debug], command: echo $$HOME}
volumes: {data: {}, unused: {}}
`

const open = (t: TestContext, files: Setup['files'] = {}) =>
  createWorkspace(t, {
    files: { 'compose.yaml': FILE, '.env': 'TAG=1', 'app.env': 'A=1', ...files },
  })

describe('compose config', () => {
  const LISTS = {
    '--services': 'db\napp\n',
    '--volumes': 'data\n',
    '--networks': 'default\n',
    '--profiles': 'debug\ntools\n',
    '--images': 'shop-app\ndb:1\n',
    '--images admin': 'admin\n',
    '--quiet': '',
  }
  for (const [options, stdout] of Object.entries(LISTS)) {
    test(`${options} prints only what is asked for`, async (t) => {
      const { config } = await open(t)
      assert.deepEqual(await config(...options.split(' ')), { code: 0, stdout, stderr: '' })
    })
  }

  test('--environment lists the variables of the shell and of .env, and the name', async (t) => {
    const { config, root } = await open(t)
    assert.equal(
      (await config('--environment')).stdout.replaceAll(root, ''),
      'COMPOSE_PROJECT_NAME=shop\nHOME=/home\nPWD=/shop\nTAG=1\n',
    )
  })

  test('--variables lists what the file uses, even if a required one is unset', async (t) => {
    const { config } = await open(t, { '.env': '' })
    const rows = (await config('--variables')).stdout.trimEnd().split('\n').slice(1)
    assert.deepEqual(
      rows.map((row) => row.replace(/ +/g, ' ')),
      ['DEV false -$STAGE', 'HOST false app', 'LOGS false /tmp', 'STAGE false', 'TAG true'],
    )
  })

  test('--hash changes with the settings of that service only', async (t) => {
    const hashes = async (files: Setup['files']) =>
      (await (await open(t, files)).config('--hash', 'app,admin')).stdout.split('\n')
    const [admin, app] = await hashes({})
    assert.match(`${admin} ${app}`, /^admin [0-9a-f]+ app [0-9a-f]+$/)
    const [sameAdmin, otherApp] = await hashes({ 'app.env': 'A=2' })
    assert.equal(sameAdmin, admin)
    assert.notEqual(otherApp, app)
  })

  test('--no-interpolate prints a file that means the same', async (t) => {
    const { config, cwd } = await open(t)
    const before = await config('--format', 'json')
    const { stdout } = await config('--no-interpolate')
    assert.match(stdout, /db:\$\{TAG:\?\}[\s\S]*\/shop\/init:[\s\S]*echo \$\$HOME/)
    await writeFile(join(cwd, 'compose.yaml'), stdout)
    assert.deepEqual(
      JSON.parse((await config('--format', 'json')).stdout),
      JSON.parse(before.stdout),
    )
  })

  test('--no-env-resolution keeps env_file', async (t) => {
    const { config } = await open(t)
    const { app } = JSON.parse(
      (await config('--no-env-resolution', '--format', 'json')).stdout,
    ).services
    assert.deepEqual([app.environment, app.env_file.length], [undefined, 1])
  })

  test('-o writes to a file instead of stdout', async (t) => {
    const { config, cwd } = await open(t)
    assert.equal((await config('-o', 'out.yaml')).stdout, '')
    assert.equal(await readFile(join(cwd, 'out.yaml'), 'utf8'), (await config()).stdout)
  })

  test('refuses what up refuses, also with -q', async (t) => {
    const { config } = await open(t, { 'compose.yaml': web('container_name: a, scale: 2') })
    const { code, stderr } = await config('-q')
    assert.equal(code, 1)
    assert.match(stderr, /container_name/)
  })

  test('says what to use instead of a flag that it lacks', async (t) => {
    const { stderr } = await (await open(t)).config('--no-normalize')
    assert.match(stderr, /--no-normalize is not supported[\s\S]*--no-interpolate/)
  })
})

describe('loading a project', () => {
  const WARNINGS: Record<string, [Setup['files'], RegExp]> = {
    'a number that loses its spelling': [
      { 'compose.yaml': web('environment: {UMASK: 022}') },
      /compose.yaml:1:49: services.web.environment.UMASK: YAML reads this as a number/,
    ],
    'a dollar sign in a password, without showing any of it': [
      { 'app.env': 'PW=ab$hidden' },
      /^(?!.*hidden).*app.env:1: this value uses a variable that is not set/s,
    ],
    'a value in another encoding': [
      { 'app.env': Buffer.from('# é\nA=é', 'latin1') },
      /app.env:2: this value has bytes that are not UTF-8/,
    ],
    'a Compose file that is ignored': [
      { 'docker-compose.yml': web() },
      /docker-compose.yml: ignored, because there is also compose.yaml/,
    ],
    'a setting that it cannot follow': [
      { '.env': 'TAG=1\nCOMPOSE_COMPATIBILITY=true' },
      /COMPOSE_COMPATIBILITY: has no effect/,
    ],
    'a setting that has no effect in .env': [
      { '.env': 'TAG=1\nCOMPOSE_ENV_FILES=app.env' },
      /\.env: COMPOSE_ENV_FILES has no effect here/,
    ],
  }
  for (const [what, [files, expected]] of Object.entries(WARNINGS)) {
    test(`warns about ${what}`, async (t) => {
      const { code, stderr } = await (await open(t, files)).config('-q')
      assert.equal(code, 0)
      assert.match(stderr, expected)
    })
  }

  test('refuses a remote file, without showing its password', async (t) => {
    const files = { 'compose.yaml': 'include: [oci://registry.invalid/app]' }
    const included = await (await open(t, files)).config()
    assert.match(included.stderr, /1:11: include: files in Git repositories .* not supported/)
    const flags = '-f https://me:hidden@git.invalid/app.git'
    const named = await (await createWorkspace(t, { files, flags })).config()
    assert.match(named.stderr, /https:\/\/git.invalid\/app.git: files in Git/)
  })

  test('refuses an env file that it would have to cut short', async (t) => {
    const { config } = await open(t, { 'app.env': 'A=1\n'.repeat(300_000) })
    assert.match((await config()).stderr, /env_file.0: more than 1 MiB/)
  })

  test("keeps the order of merged variables, which is part of a service's version", async (t) => {
    const { config } = await open(t, {
      'compose.yaml': web('environment: {D: 1, B: 1}'),
      'compose.override.yaml': web('environment: {D: 2, C: 2, A: 2}'),
    })
    const { services } = JSON.parse((await config('--format', 'json')).stdout)
    assert.deepEqual(Object.keys(services.web.environment), ['B', 'D', 'A', 'C'])
  })

  test('reads files whose lines end in a carriage return alone', async (t) => {
    const { config } = await open(t, {
      'compose.yaml': FILE.replaceAll('\n', '\r'),
      '.env': '# the release\rTAG=7\r',
    })
    assert.equal((await config('--images', 'db')).stdout, 'db:7\n')
  })

  test('reads an env file in UTF-16', async (t) => {
    const { config } = await open(t, { '.env': Buffer.from('\ufeffTAG=7\r\n', 'utf16le') })
    assert.equal((await config('--images', 'db')).stdout, 'db:7\n')
  })

  test('enables the profile of a dependency of a named service', async (t) => {
    const { config } = await open(t, {
      'compose.yaml':
        'services: {a: {image: a, profiles: [x], links: [b]}, b: {image: b, profiles: [y]}}',
    })
    assert.equal((await config('--images', 'a')).stdout, 'a\nb\n')
  })
})
