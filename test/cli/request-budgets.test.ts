// An exec takes 60 to 100 ms, and over ssh each request is a round trip.

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import type { Docker } from '../../src/drivers/docker/client.ts'
import { LABEL } from '../../src/runtime/labels.ts'
import { printing } from '../runtime/stocked-engine.ts'
import { capabilitiesOf } from '../support/host-versions.ts'
import { serfnode } from './harness.ts'
import { createStockedHost, hostView } from './stocked-host.ts'

const SERVICES = ['web', 'api', 'db']
const FILE = {
  name: 'shop',
  services: Object.fromEntries(SERVICES.map((name) => [name, { image: 'app' }])),
}
const IMAGE = {
  Id: 'sha256:1',
  Architecture: 'amd64',
  RepoDigests: [],
  RootFS: { Layers: [] },
  Config: { Labels: {}, Volumes: {}, ExposedPorts: {} },
}
const STATUS = {
  id: 'h1.1',
  name: 'h1',
  role: 'host',
  cluster: 'default',
  phase: 'up',
  warnings: [],
  children: [],
}

/** The calls to the engine by method, and the requests to the node as `api`. */
const BUDGETS = {
  'compose ps': { execStream: 1, listContainers: 3, inspectContainer: 1, api: 2 },
  'ps --json': { execStream: 1, listContainers: 3, inspectContainer: 1, readText: 1, api: 1 },
  'compose up -d': {
    execStream: 1,
    // The second list is for the comparison of mounts, after any build.
    listContainers: 2,
    inspectContainer: 1,
    inspectImage: 2,
    listNetworks: 1,
    // One is the preview for the plan that it prints.
    api: 5,
  },
  'compose exec web true': { execStream: 1, listContainers: 2, api: 0 },
  'exec web true': { execStream: 1, listContainers: 2, api: 0 },
}

const countRequests = async (t: TestContext, line: string) => {
  const host = createStockedHost(t, JSON.stringify(FILE))
  const node = await host.startNode()
  for (const name of SERVICES)
    await host.run(`shop-${name}-1`, {
      [LABEL.replica]: `shop/${name}/1`,
      'com.docker.compose.project': 'shop',
    })
  Object.assign(host.placement, {
    hosts: [hostView('h1', { capabilities: capabilitiesOf('current') })],
    replicas: SERVICES.map((service) => ({ project: 'shop', service, number: 1, host: 'h1' })),
  })
  host.answers['/v1/images/resolve'] = { images: [], architectures: ['amd64'] }
  host.answers['/v1/projects/shop/preview'] = { services: [], volumes: [] }
  const engine = {
    ...host.docker,
    inspectImage: async () => IMAGE,
    readText: async () => JSON.stringify(STATUS),
    execStream: async (id: string, options: never) =>
      id === node ? host.docker.execStream(id, options) : printing(''),
  }
  const counts: Record<string, number> = {}
  const counting = Object.entries(engine).map(([name, method]) => [
    name,
    (...args: unknown[]) => {
      counts[name] = (counts[name] ?? 0) + 1
      return Reflect.apply(method, engine, args)
    },
  ])
  const docker: Docker = Object.fromEntries(counting)
  const { code, stderr } = await serfnode(line.split(' '), {
    cwd: host.context().cwd,
    docker: async () => docker,
  })
  assert.equal(code, 0, stderr)
  return { ...counts, api: host.requests.length }
}

for (const [line, budget] of Object.entries(BUDGETS)) {
  test(`${line} keeps to its budget on a host whose project is up`, async (t) => {
    assert.deepEqual(await countRequests(t, line), budget)
  })
}
