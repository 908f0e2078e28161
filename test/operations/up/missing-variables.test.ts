import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { requireProject } from '../../../src/operations/project/find-project.ts'
import { upProject } from '../../../src/operations/up/up-project.ts'
import { hostView } from '../../cli/stocked-host.ts'
import { capabilitiesOf } from '../../support/host-versions.ts'
import { alerts, hook, OTHER, openShop } from './previewed-shop.ts'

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

  for (const [place, web, rest] of [
    ['compose.yaml:6', 'command: echo $KEY'],
    ['compose.yaml:6', `command: echo \${KEY:-default}`],
    ['compose.yaml:6', 'environment: [KEY]'],
    ['compose.yaml:6', 'environment: { KEY: }'],
    ['compose.yaml:6', 'build: { args: [KEY] }'],
    ['compose.yaml:6', OPTIONAL],
    ['compose.yaml:6', 'env_file: app.env'],
    ['compose.yaml:7', '', alerts('$KEY')],
    ['compose.yaml:7', 'configs: [c]', 'configs: { c: { content: a$KEY } }'],
    ['more.yaml:1', '', 'include: [more.yaml]'],
    ['more.yaml:1', 'extends: { file: more.yaml, service: db }'],
  ] as const) {
    test(`is a warning without a terminal, once: ${rest ?? web}`, async (t) => {
      const { up } = await deployAndLose(t, web, rest)
      const warning = new RegExp(`${place}: KEY (from .env )?had a value`)
      assert.match(await up(web, rest, 'up --dry-run'), warning)
      assert.match(await up(web, rest), warning)
      assert.doesNotMatch(await up(web, rest), /had a value/)
    })
  }

  const refusing = async (t: TestContext, web: string, rest = '') => {
    const shop = await deployAndLose(t, web, rest)
    shop.answers['/v1/settings'] = { settings: { missing_variables: 'refuse' } }
    const isRefused = async (line = 'up'): Promise<boolean> => {
      shop.requests.length = 0
      const { code, stderr } = await shop.command(line)
      if (code === 0) return false
      assert.match(stderr, /nothing was deployed.*set KEY in .*set an empty one/s)
      assert.doesNotMatch(`${shop.requests}`, /\/up\b|images/)
      return true
    }
    return { ...shop, isRefused }
  }

  for (const [web, rest] of [
    ['environment: [KEY]'],
    [`environment: ["URL=postgres://app:\${KEY}@db"]`],
    [`command: echo \${KEY:-}`],
    ['env_file: app.env'],
    [OPTIONAL],
    ['secrets: [s]', 'secrets: { s: { environment: KEY } }'],
    ['configs: [c]', 'configs: { c: { environment: KEY } }'],
    ['build: { secrets: [s] }', 'secrets: { s: { environment: KEY } }'],
    ['', 'include: [more.yaml]'],
  ] as const) {
    test(`is refused by a new cluster, unless it is set empty: ${web} ${rest ?? ''}`, async (t) => {
      const { isRefused, write } = await refusing(t, web, rest)
      assert.equal(await isRefused(), true)
      write('.env', 'KEY=')
      assert.equal(await isRefused(), false)
    })
  }

  for (const line of ['up', 'compose up -d', 'compose create', 'compose scale web=1']) {
    test(`is refused by ${line}, unless --yes is given`, async (t) => {
      const { isRefused } = await refusing(t, 'user: $KEY')
      assert.deepEqual([await isRefused(line), await isRefused(`${line} --yes`)], [true, false])
    })
  }

  test('is refused for the dependencies of run', async (t) => {
    const job = '  job: { image: app, network_mode: none, depends_on: [web] }\n'
    const { isRefused, command, requests } = await refusing(t, 'user: $KEY', job)
    assert.equal(await isRefused('compose run job'), true)
    await command('compose run --yes job')
    assert.ok(requests.includes('/v1/projects/shop/up'))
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

  test('is not empty on purpose if .env takes it from an unset variable', async (t) => {
    const { isRefused, write } = await refusing(t, 'user: $KEY')
    write('.env', 'KEY=$FROM_CI')
    assert.equal(await isRefused(), true)
  })

  test('is refused although it is set empty for another service', async (t) => {
    const other = '  api: { image: app, network_mode: none, user: $KEY }\n'
    const web = 'env_file: own.env'
    const shop = await openShop(t)
    shop.answers['/v1/settings'] = { settings: { missing_variables: 'refuse' } }
    for (const file of ['.env', 'own.env']) shop.write(file, 'KEY=tea')
    await shop.up(web, other)
    shop.remove('.env')
    shop.write('own.env', 'KEY=')
    await shop.refuses('up', /nothing was deployed/)
  })

  test('is deployed with missing_variables=warn, and through an older node', async (t) => {
    const [warning, older] = [await refusing(t, 'user: $KEY'), await refusing(t, 'user: $KEY')]
    warning.answers['/v1/settings'] = { settings: { missing_variables: 'warn' } }
    older.answers['/v1/settings'] = { settings: {} }
    older.placement['hosts'] = [hostView('h1', { capabilities: capabilitiesOf('1.9.4') })]
    assert.deepEqual([await warning.isRefused(), await older.isRefused()], [false, false])
  })

  test('is also one that is now empty', async (t) => {
    const { up, write } = await deployAndLose(t, 'environment: [KEY]')
    write('.env', 'KEY=')
    assert.match(await up('environment: [KEY]'), /KEY had a value/)
  })

  test('is not missed if the file no longer uses it, or sets it itself', async (t) => {
    const { up } = await deployAndLose(t, `${OPTIONAL}\n    user: $KEY`)
    for (const web of ['user: $OTHER', `${OPTIONAL}\n    environment: [KEY=1]`])
      assert.doesNotMatch(await up(web, '', 'up --dry-run'), /had a value/)
  })

  test('is not missed, nor forgotten, by an up of another service', async (t) => {
    const { up } = await deployAndLose(t, 'user: $KEY', OTHER)
    assert.doesNotMatch(await up('user: $KEY', OTHER, 'up api'), /had a value/)
    assert.match(await up('user: $KEY', OTHER), /had a value/)
  })

  for (const [typed, yes, isDeployed] of [
    ['\n', false, false],
    ['y\n', false, true],
    ['n\n', true, true],
  ] as const) {
    test(`on a terminal, ${yes ? '--yes' : typed.trim() || 'Enter'} ${isDeployed ? 'deploys' : 'stops before any image'}`, async (t) => {
      const shop = await deployAndLose(t, 'user: $KEY')
      const context = shop.context(typed)
      shop.requests.length = 0
      const result = upProject(
        await requireProject({}, context, 'up'),
        { services: [], yes },
        context,
      )
      await (isDeployed ? result : assert.rejects(result, /nothing was deployed/))
      assert.equal(
        shop.requests.some((path) => /up$|images/.test(path)),
        isDeployed,
      )
    })
  }
})
