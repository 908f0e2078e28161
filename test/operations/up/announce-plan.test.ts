// The command against the preview of a simulated host, which stores what the command sends.
import assert from 'node:assert/strict'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { previewUp } from '../../../src/host/preview-up.ts'
import { requireProject } from '../../../src/operations/project/find-project.ts'
import { upProject } from '../../../src/operations/up/up-project.ts'
import { setAlertSettings } from '../../../src/policies/alerts/alert-settings.ts'
import { setProjectHandlers } from '../../../src/scheduler/project-handlers.ts'
import { advertisedCapabilities, capabilityLabels } from '../../../src/spec/service/capabilities.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { createStockedHost, hostView } from '../../cli/stocked-host.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

const IMAGE = {
  Id: 'sha256:1',
  Architecture: 'amd64',
  RepoDigests: [],
  RootFS: { Layers: [] },
  Config: { Labels: {}, Volumes: {}, ExposedPorts: {} },
}

const openShop = async (t: TestContext) => {
  const [host, sim] = [createStockedHost(t), createSimulation(1)]
  sim.host('h1').engineLabels = capabilityLabels()
  sim.run(8_000)
  await host.startNode()
  Object.assign(host.docker, { inspectImage: async () => IMAGE })
  host.placement['hosts'] = [
    hostView('h1', { capabilities: advertisedCapabilities(capabilityLabels()) }),
  ]
  host.answers['/v1/images/resolve'] = { images: [], architectures: ['amd64'] }
  const lastBody = () => JSON.parse(host.posts.at(-1)!.replace(/^\S+/, ''))
  const route = (action: string, toJSON: () => object) => {
    host.answers[`/v1/projects/shop/${action}`] = { toJSON }
  }
  route('preview', () => {
    const [{ table, view }, { services, ...request }] = [sim.host('h1'), lastBody()]
    const current = { table, view: view!, services: toServiceViews(view!, new Map()) }
    return previewUp(current, 'shop', { services }, request)
  })
  route('up', () => {
    const { services, alerts, handlers } = lastBody()
    setAlertSettings(sim.host('h1').table, 'shop', alerts)
    setProjectHandlers(sim.host('h1').table, 'shop', handlers)
    sim.up('h1', services)
    return { services: [] }
  })
  const path = (name: string) => join(host.context().cwd, name)
  const write = (name: string, text: string) => writeFileSync(path(name), text)
  /** The keys of `web` are on line 6. */
  const define = (web = '', rest = '') =>
    write(
      'compose.yaml',
      `name: shop\nservices:\n  web:\n    image: app\n    network_mode: none\n    ${web}\n${rest}`,
    )
  const up = async (web = '', rest = '', line = 'up') => {
    define(web, rest)
    const output = await host.succeed(line)
    assert.doesNotMatch(output, /hunter/)
    return output
  }
  return { ...host, write, up, route, remove: (name: string) => rmSync(path(name)) }
}

const alerts = (url: string, more = '') => `x-serfnode: { alerts: { webhook: ${url}, ${more} } }`
const hook = (number: number) => `"https://hunter${number}.example.com/hunter${number}"`
const OTHER = '  api: { image: app, network_mode: none }\n'

describe('the plan of up', () => {
  test('has a line for each kind of change, and counts the unchanged services', async (t) => {
    const { up } = await openShop(t)
    assert.match(await up('', OTHER), /^will create (web, api|api, web)$/m)
    assert.match(
      await up('user: ann', OTHER),
      /^will update web to release 2: user\n1 service unchanged$/m,
    )
    assert.match(await up('user: ann', '', 'up --yes'), /^will remove api$/m)
  })

  test('says that an image is not built again, unless that was asked for', async (t) => {
    const { up, write } = await openShop(t)
    write('Dockerfile', 'FROM app')
    assert.match(await up('build: .', OTHER), /^not building web again; .* add --build$/m)
    assert.doesNotMatch(await up('build: .', OTHER, 'up --no-build'), /not building/)
    assert.doesNotMatch(await up('', OTHER), /not building/)
  })

  test('names alert receivers, and never their URLs', async (t) => {
    const { up } = await openShop(t)
    const both = (number: number, more = '') => alerts(`[${hook(1)}, ${hook(number)}]`, more)
    assert.match(await up('', both(2)), /will add the alert receiver webhook at example.com/)
    assert.doesNotMatch(await up('', both(2)), /will/)
    assert.deepEqual((await up('', both(3))).match(/will .*/g), [
      'will replace the alert receiver webhook at example.com by one with another URL',
    ])
    assert.match(await up('', both(3, 'resolve_after: 9m')), /will change .* 9m; before: .* 2m/)
    assert.match(await up('', '', 'up --dry-run'), /would remove the alert receiver/)
    assert.equal(JSON.parse(await up('', '', 'up --dry-run --json')).settings[0].action, 'remove')
  })

  test('names handlers', async (t) => {
    const { up, write } = await openShop(t)
    const withCode = (code: string) => {
      write('lost.sh', `#!/bin/sh\n${code}`)
      return up('', 'x-serfnode: { handlers: { host-lost: lost.sh } }')
    }
    assert.match(await withCode('a'), /will add the handler lost.sh/)
    assert.doesNotMatch(await withCode('a'), /will/)
    assert.match(await withCode('b'), /will change the handler lost.sh: its code/)
    assert.match(await up(), /will remove the handler lost.sh/)
  })

  test('names schedules and autoscaling', async (t) => {
    const { up } = await openShop(t)
    await up('x-serfnode: { schedule: 0 3 * * * }')
    assert.match(
      await up('x-serfnode: { schedule: 0 4 * * * }'),
      /will change the schedule of web: 0 4 .*before: 0 3/,
    )
    assert.match(
      await up('x-serfnode: { autoscale: { min: 1, max: 4, cpu: 60 } }'),
      /will remove the schedule of web.*\nwill add the autoscaling of web: 1 to 4 replicas at 60% CPU/,
    )
  })

  test('names the protection of volumes', async (t) => {
    const { up } = await openShop(t)
    const withVolume = (keys: string) => up('volumes: [data:/data]', `volumes: { data: {${keys}} }`)
    await withVolume('x-serfnode: { standby: { every: 5m, failover: { max_loss: 15m } } }')
    assert.match(
      await withVolume('x-serfnode: { standby: 5m }'),
      /will change .* without failover; before: .* with failover/,
    )
    assert.match(await withVolume(''), /will remove the protection of volume shop_data/)
  })

  test('says what an older node cannot tell', async (t) => {
    const { up, route } = await openShop(t)
    route('preview', () => ({ services: [], volumes: [] }))
    assert.match(await up('user: $UNSET', '', 'up --dry-run'), /too old to compare alerts/)
  })

  test('takes the place of another request, so an up without changes still makes four', async (t) => {
    const { up, requests, placement } = await openShop(t)
    await up()
    placement['replicas'] = [{ project: 'shop', service: 'web', number: 1, host: 'h1' }]
    requests.length = 0
    assert.match(await up(), /^1 service unchanged$/m)
    assert.equal(requests.length, 4, `${requests}`)
  })
})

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
