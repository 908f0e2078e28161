import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { requireProject } from '../../../src/operations/project/find-project.ts'
import { observeMissingVariables } from '../../../src/operations/variables/missing-variables.ts'
import { alerts, hook, OTHER, openShop } from '../up/previewed-shop.ts'

describe('a variable that has lost its value', () => {
  const OPTIONAL = 'env_file: [{ path: .env, required: false }]'
  const deployAndLose = async (t: TestContext, web: string, rest = '') => {
    const shop = await openShop(t)
    shop.write('.env', `KEY=${hook(1)}`)
    shop.write('app.env', 'URL=$KEY')
    shop.write(
      'more.yaml',
      'services: { db: { image: app, network_mode: none, environment: [KEY] } }',
    )
    await shop.up(web, rest)
    assert.doesNotMatch(await shop.up(web, rest), /had a value/)
    shop.remove('.env')
    return shop
  }

  const refusing = async (t: TestContext, web: string, rest = '') => {
    const shop = await deployAndLose(t, web, rest)
    const isRefused = async (line = 'up'): Promise<boolean> => {
      shop.requests.length = 0
      const { code, stderr } = await shop.command(line)
      if (!/had a value/.test(stderr)) return false
      assert.match(
        stderr,
        /yaml:\d+: KEY (from \S+ )?had a value.*nothing was deployed.*empty \S*KEY/s,
      )
      assert.doesNotMatch(`${shop.requests}`, /\/up\b|images/)
      assert.equal(code, 1)
      return true
    }
    return { ...shop, isRefused }
  }

  for (const [web, rest] of [
    ['command: echo $KEY'],
    [`command: echo \${KEY:-default}`],
    ['environment: [KEY]'],
    ['environment: { KEY: }'],
    [`environment: ["URL=postgres://app:\${KEY}@db"]`],
    ['build: { args: [KEY] }'],
    [OPTIONAL],
    ['env_file: app.env'],
    ['secrets: [s]', 'secrets: { s: { environment: KEY } }'],
    ['configs: [c]', 'configs: { c: { content: a$KEY } }'],
    ['build: { secrets: [s] }', 'secrets: { s: { environment: KEY } }'],
    ['', 'include: [more.yaml]'],
    ['extends: { file: more.yaml, service: db }'],
    ['', alerts('$KEY')],
    ['', `x-serfnode: { backup: { to: "", environment: { A: $KEY } } }`],
    ['', `x-serfnode: { backup: { to: "", environment: [KEY] } }`],
    ['', `x-serfnode: { backup: { to: "", secrets: [s] } }\nsecrets: { s: { environment: KEY } }`],
    ['', `x-serfnode: { on_cut: "\${KEY:+majority}" }`],
  ] as const) {
    test(`is refused, unset or empty, until a flag names it: ${web} ${rest ?? ''}`, async (t) => {
      const { isRefused, write, succeed } = await refusing(t, web, rest)
      assert.equal(await isRefused(), true)
      write('.env', 'KEY=')
      assert.equal(await isRefused('up --allow-empty OTHER'), true)
      await succeed('up --allow-empty OTHER,KEY,URL')
      await succeed('up')
    })
  }

  for (const command of [
    'up',
    'up --dry-run',
    'compose up -d',
    'compose create',
    'compose scale web=1',
    'compose run web',
  ]) {
    test(`is refused by ${command}, also with --yes`, async (t) => {
      const { isRefused } = await refusing(t, 'user: $KEY')
      const line = (flag: string) => command.replace(/up|create|scale|run/, `$& ${flag}`)
      assert.equal(await isRefused(line('--yes')), true)
      assert.equal(await isRefused(line('--allow-empty KEY')), false)
    })
  }

  test('is refused for the dependencies of run', async (t) => {
    const job = '  job: { image: app, network_mode: none, depends_on: [web] }\n'
    const { isRefused } = await refusing(t, 'user: $KEY', job)
    assert.equal(await isRefused('compose run job'), true)
  })

  test('is refused for a service that has got another name', async (t) => {
    const { isRefused, write } = await refusing(t, 'user: $KEY')
    write('compose.yaml', 'name: shop\nservices: { www: { image: app, user: $KEY } }')
    assert.equal(await isRefused(), true)
  })

  test('is refused if .env makes another variable from it', async (t) => {
    const { isRefused, write, env } = await refusing(t, 'user: $URL')
    write('.env', `LOGIN=app:$KEY\nURL=postgres://$LOGIN@db\n`)
    env['KEY'] = 'tea'
    assert.equal(await isRefused(), false)
    delete env['KEY']
    assert.equal(await isRefused(), true)
    env['URL'] = 'postgres://other'
    assert.equal(await isRefused(), false)
  })

  test('is not missed if the file no longer uses it, or sets it itself', async (t) => {
    const { up } = await deployAndLose(t, `${OPTIONAL}\n    user: $KEY`)
    for (const web of ['user: $OTHER', `${OPTIONAL}\n    environment: [KEY=1]`])
      await up(web, '', 'up --dry-run')
  })

  test('is not missed at the top level because an env file of a service has that name', async (t) => {
    const shop = await openShop(t)
    shop.write('own.env', 'KEY=tea')
    for (const _ of [1, 2])
      await shop.up('env_file: own.env', `x-serfnode: { on_cut: "\${KEY:-both}" }`)
  })

  test('is not missed, nor forgotten, by an up of another service', async (t) => {
    const { isRefused } = await refusing(t, 'user: $KEY', OTHER)
    assert.deepEqual([await isRefused('up api'), await isRefused()], [false, true])
  })

  test('is refused in the backup of 1.18.0, which has listed none', async (t) => {
    const shop = await openShop(t)
    const preview = { deployed: { services: [{ name: 'serfnode-backup' }], variables: [] } }
    shop.write(
      'compose.yaml',
      'services: { web: { image: app } }\nx-serfnode: { backup: { to: $KEY } }',
    )
    const project = await requireProject({}, shop.context(), 'up')
    const request = { project, selected: ['web'], options: { services: [] } }
    const missing = await observeMissingVariables(request as never, async () => preview as never)
    assert.deepEqual(
      missing.map(({ name }) => name),
      ['KEY'],
    )
  })
})
