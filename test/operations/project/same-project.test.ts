import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import {
  advertisedCapabilities,
  capabilityLabels,
} from '../../../src/spec/versions/capabilities.ts'
import { createStockedHost, hostView, serviceView } from '../../cli/stocked-host.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'

const FILE = `
name: app
services:
  wiki: {image: wiki, volumes: ['data:/data']}
  debug: {image: tools, profiles: [debug]}
volumes: {data: {}}
`
const REFUSAL = /nothing was changed: the deployed project app has no service of this file, only db/

const deploy = async (t: TestContext, ...services: string[]) => {
  const host = createStockedHost(t, FILE)
  for (const service of services) await host.replica(`app/${service}/1`)
  await host.docker.createVolume('app_data', { labels: { [PROJECT_LABEL]: 'app' } })
  return host
}

describe('a deployed project that shares only its name with the file', () => {
  for (const line of [
    'down',
    'down -v',
    'down -v wiki',
    'down --remove-orphans',
    'down -p app -f compose.yaml -v',
    'compose down',
    'compose down -v --remove-orphans',
    'compose down -v --dry-run',
    'compose kill --remove-orphans',
    'restart',
    'restart -p app -f compose.yaml',
    'start',
  ]) {
    test(`is left alone by ${line}, which fails`, async (t) => {
      const host = await deploy(t, 'db')
      await host.startNode()
      await host.refuses(line, REFUSAL)
      assert.deepEqual([host.posts, host.killed], [[], []])
    })
  }

  test('is also left alone by down and rollback if it runs on other hosts', async (t) => {
    const host = await deploy(t)
    await host.startNode()
    const capabilities = advertisedCapabilities(capabilityLabels())
    host.placement['hosts'] = [hostView('h1', { capabilities })]
    host.answers['/v1/projects'] = { services: [serviceView('app/db')] }
    for (const line of ['down -v', 'rollback --yes']) await host.refuses(line, REFUSAL)
    assert.deepEqual(host.posts, [])
  })

  test('is reached by its name alone, as the refusal advises', async (t) => {
    const host = await deploy(t, 'db')
    await host.refuses('down -v', /give -p app and no file/)
    assert.doesNotMatch((await host.command('restart -p app')).stderr, REFUSAL)
    assert.deepEqual(await host.removes('down -v -p app'), ['app-db-1', 'app_data'])
  })
})

describe('down takes a project for that of the file', () => {
  test('if they share one service, also of a profile that is off', async (t) => {
    const host = await deploy(t, 'db', 'debug')
    assert.deepEqual(await host.removes('down'), ['app-db-1', 'app-debug-1'])
  })

  test('if the hosts are already removing all that is left of it', async (t) => {
    const host = await deploy(t, 'db')
    await host.startNode()
    const leaving = { ...serviceView('app/db'), state: 'stopping' }
    host.answers['/v1/projects'] = { services: [leaving, serviceView('app/cache')] }
    await host.refuses('down -v', /nothing was changed/)
    host.answers['/v1/projects'] = { services: [leaving, serviceView('blog/web')] }
    assert.deepEqual(await host.removes('down -v'), ['app-db-1', 'app_data'])
  })

  test('if it has only volumes', async (t) => {
    assert.deepEqual(await (await deploy(t)).removes('down -v'), ['app_data'])
  })
})
