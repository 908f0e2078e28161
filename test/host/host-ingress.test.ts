import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createHostIngress } from '../../src/host/policies/host-ingress.ts'
import { stableHash } from '../../src/lib/hash.ts'
import { HEADER_RULES } from '../../src/network/ingress/render-frontend.ts'
import type { ObservedReplica } from '../../src/runtime/replicas/observed-replicas.ts'
import { listProxies } from '../../src/scheduler/ingress/proxies.ts'
import { setRoutes } from '../../src/scheduler/ingress/routes.ts'
import { INGRESS_PROJECT, PROXY_SERVICE } from '../../src/spec/ingress/system-project.ts'
import { clusterPorts } from '../../src/spec/service/host-ports.ts'
import { scale } from '../policies/simulated-policies.ts'
import { on } from '../scheduler/addresses/fixtures.ts'
import { createMemoryTable, runHost } from './fixtures.ts'
import { NOTHING_OBSERVED } from './idle-parts.ts'

const ADDRESS = '10.99.0.7'

/** A simulated host with the route `a.test`. A test changes `world`. */
const setUp = async () => {
  const { sim, table } = runHost()
  const host = sim.host('h1')
  const container = { Id: 'a', State: { StartedAt: 'first' } }
  const world = {
    container,
    reload: async (): Promise<string | undefined> => undefined,
    addresses: { 'shop/web': ADDRESS } as Record<string, string>,
    isApplied: true,
    portError: '',
  }
  const replica = {
    id: 'p',
    project: INGRESS_PROJECT,
    service: 'proxy',
    number: 1,
    spec: on(),
    intent: 'run' as const,
  }
  const observed = {
    ...NOTHING_OBSERVED,
    rollout: { ...NOTHING_OBSERVED.rollout, replicas: [replica] },
    replicas: new Map([['p', { isReady: true, container } as ObservedReplica]]),
  }
  const bundles: string[] = []
  const createPolicy = () =>
    createHostIngress({
      self: 'h1',
      table: { ...createMemoryTable(), ...table },
      state: {
        observed,
        get view() {
          return host.view!
        },
      },
      ingressExports: {
        addresses: () => world.addresses,
        hairpins: () => [],
        hostAddresses: () => [],
        isApplied: () => world.isApplied,
      },
      deliverFile: (_, { text }) => {
        bundles.push(text)
        return world.reload()
      },
      now: () => sim.time.now,
      wake: () => Object.assign(host, { wakeAt: 0 }),
    })
  const policy = createPolicy()
  host.applyPolicies = policy.update
  const replaceNode = () => Object.assign(host, { applyPolicies: createPolicy().update })

  /** Returns the proxy's state after that time. */
  const run = async (seconds = 4): Promise<string> => {
    host.wakeAt = 0
    for (let count = 0; count < seconds * 2; count++) await setImmediate(sim.run(500))
    const view = host.view!
    const configHash = stableHash(
      clusterPorts(view.state.services.get(PROXY_SERVICE)?.spec ?? on()),
    )
    const ports = { [PROXY_SERVICE]: { configHash, error: world.portError } }
    const hosts = new Map([['h1', { ...view.state.hosts.get('h1')!, ports }]])
    const [proxy] = listProxies(table, { ...view, state: { ...view.state, hosts } })
    return [proxy?.state, proxy?.problem].join(' ').trim()
  }
  const route = (...names: string[]) => {
    setRoutes(
      table,
      'shop/web',
      names.map((name) => ({ scheme: 'http', name, path: '', port: 80 })),
    )
    return run()
  }
  assert.equal(await route('a.test'), 'current')
  bundles.length = 0
  return { sim, table, policy, world, bundles, run, route, replaceNode }
}

describe("a host's proxy", () => {
  test('is current only after its last reload, and gets one at a time', async () => {
    const { world, bundles, run, route } = await setUp()
    const pending: ((problem: undefined) => void)[] = []
    world.reload = () => new Promise((resolve) => pending.push(resolve))
    assert.equal(await route('b.test'), 'outdated')
    assert.equal(await route('a.test'), 'outdated')
    for (const expected of ['outdated', 'current']) {
      assert.equal(pending.length, 1)
      pending.pop()?.(undefined)
      assert.equal(await run(), expected)
    }
    assert.match(bundles[1] ?? '', /a\.test/)
  })

  test('waits a second for the certificate of a new local name, and no longer', async () => {
    const { table, bundles, run } = await setUp()
    setRoutes(table, 'shop/web', [{ scheme: 'https', name: 'b.test', path: '', port: 80 }])
    assert.deepEqual([await run(0.5), bundles.length], ['outdated', 0])
    assert.deepEqual([await run(2), bundles.length], ['current', 1])
  })

  test('is not current before the router has its addresses', async () => {
    const { world, run, route } = await setUp()
    world.isApplied = false
    assert.equal(await route('b.test'), 'outdated')
    world.isApplied = true
    assert.equal(await run(), 'current')
  })

  test('reports a reload that keeps failing, and repeats it less and less often', async () => {
    const { world, bundles, run, route } = await setUp()
    world.reload = async () => 'disk full'
    assert.equal(await route('b.test'), 'failed disk full')
    await run(20)
    assert.equal(bundles.length, 5)
    world.reload = async () => undefined
    assert.equal(await run(20), 'current')
  })

  test('does not report the failure of earlier routes', async () => {
    const { world, route } = await setUp()
    world.reload = async () => 'disk full'
    await route('b.test')
    world.reload = () => new Promise(() => {})
    assert.equal(await route('c.test'), 'outdated')
  })

  test('has failed without its port, or without an address for a service', async () => {
    const { world, run } = await setUp()
    world.portError = 'port 80 is taken'
    assert.equal(await run(), 'failed port 80 is taken')
    world.addresses = {}
    assert.match(await run(), /^failed it has no address for shop\/web/)
  })

  test('is not reloaded by an update of the app, or by time', async () => {
    const { sim, bundles, run } = await setUp()
    sim.up('h1', { web: { ...on(), version: 'bbbbbbbb', replicas: 2 } })
    await run(70)
    assert.deepEqual([await run(), bundles], ['current', []])
  })

  test('has no address for a service while it is scaled to 0', async () => {
    const { sim, bundles, run } = await setUp()
    for (const web of [0, 1]) {
      scale(sim, { web })
      await run()
    }
    assert.deepEqual(
      bundles.map((text) => text.includes(ADDRESS)),
      [false, true],
    )
  })

  test('gets the current bundle before and after a restart', async () => {
    const { policy, world, bundles, run } = await setUp()
    const files = policy.startFiles()
    world.container.State.StartedAt = 'second'
    await run()
    assert.deepEqual(
      files.map(({ content, mode }) => [content, mode]),
      [[bundles[0], 0o600]],
    )
  })

  test("gets its own node's rules after an upgrade, although no route has changed", async () => {
    const { bundles, run, replaceNode } = await setUp()
    replaceNode()
    assert.equal(await run(), 'current')
    assert.deepEqual(
      bundles.map((text) => text.includes(HEADER_RULES.join('\n  '))),
      [true],
    )
  })

  test('leaves no record after the last route', async () => {
    const { table, route } = await setUp()
    assert.equal(await route(), '')
    assert.deepEqual(
      table.records().filter(({ key }) => key.includes('proxy')),
      [],
    )
  })
})
