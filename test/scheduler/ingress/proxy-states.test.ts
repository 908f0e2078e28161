import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createProxyLoader } from '../../../src/host/ingress/proxy-loader.ts'
import { listFloatingServices, toProxyService } from '../../../src/host/ingress/system-services.ts'
import { toSystemSpec } from '../../../src/host/ingress/system-spec.ts'
import { stableHash } from '../../../src/lib/hash.ts'
import { listProxies, runsProxy } from '../../../src/scheduler/ingress/proxies.ts'
import {
  computeProxyDigest,
  findServingTargets,
} from '../../../src/scheduler/ingress/proxy-digest.ts'
import { setRoutes } from '../../../src/scheduler/ingress/routes.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import { parseIngressSettings } from '../../../src/spec/ingress/settings.ts'
import { PROXY_SERVICE } from '../../../src/spec/ingress/system-project.ts'
import { clusterPorts } from '../../../src/spec/service/host-ports.ts'
import { runHost } from '../../host/fixtures.ts'
import { toRoute } from '../../network/ingress/inputs.ts'

const SETTINGS = parseIngressSettings({})
const SPEC = toSystemSpec(toProxyService(SETTINGS))

const routedHost = () => {
  const { sim, table } = runHost()
  sim.on('h1', () => setRoutes(table, 'shop/web', [toRoute('http://a.test')]))
  sim.run(1_000)
  return { table, view: sim.host('h1').view! }
}

describe("the state of a host's proxy", () => {
  type Changes = Partial<
    Record<'service' | 'ports' | 'claim' | 'replica' | 'loaded', object | null> & {
      liveness: string
    }
  >

  /** Without changes the proxy is current. Null removes a part. */
  const setUp = () => {
    const { table, view } = routedHost()
    const viewOf = ({ service, ports, claim, replica, liveness = 'up' }: Changes) => {
      const report = { version: SPEC.version, isReady: true, serves: 'ready', ...replica }
      const configHash = stableHash(clusterPorts(SPEC))
      const host = {
        ...view.state.hosts.get('h1'),
        ports: ports === null ? {} : { [PROXY_SERVICE]: { configHash, ...ports } },
        claims: claim === null ? {} : { [`${PROXY_SERVICE}/1`]: { report, ...claim } },
      }
      const services = new Map<string, unknown>(view.state.services)
      if (service !== null) services.set(PROXY_SERVICE, { spec: SPEC, ...service })
      const state = { ...view.state, services, hosts: new Map([['h1', host]]) }
      return { ...view, state, liveness: new Map([['h1', liveness]]) } as unknown as ClusterView
    }
    const judge = (changes: Changes): string => {
      const digest = computeProxyDigest(table, viewOf(changes))
      table.put('proxy/h1', changes.loaded === null ? undefined : { digest, ...changes.loaded })
      const { state, problem, thumbprint } = listProxies(table, viewOf(changes))[0]!
      return [state, problem ?? thumbprint].join(' ').trim()
    }
    return { viewOf, judge }
  }

  test('is current only with the current container, ports and routes', () => {
    const { judge } = setUp()
    const cases: [Changes, string][] = [
      [{}, 'current'],
      [{ loaded: { thumbprint: 'abc' } }, 'current abc'],
      [{ liveness: 'down' }, 'unreachable'],
      [{ loaded: null }, 'starting'],
      [{ loaded: { digest: 'earlier', problem: 'disk full' } }, 'outdated'],
      [{ service: null }, 'starting'],
      [{ service: { deleting: true } }, 'starting'],
      [{ ports: null }, 'starting'],
      [{ ports: { configHash: 'earlier', error: 'taken' } }, 'starting'],
      [{ claim: null }, 'starting'],
      [{ replica: { isReady: false, serves: undefined } }, 'starting'],
      [{ replica: { version: 'earlier' } }, 'outdated'],
      [{ replica: { isReady: false, trouble: { version: 'earlier', reason: 'x' } } }, 'outdated'],
    ]
    for (const [changes, state] of cases)
      assert.equal(judge(changes), state, JSON.stringify(changes))
  })

  test('has failed with the cause, and the command that resumes its container', () => {
    const { judge } = setUp()
    const unready = (more: object) => judge({ replica: { isReady: false, ...more } })
    const inState = (state: string) => unready({ status: { state, container: 'c' } })
    assert.equal(judge({ loaded: { problem: 'disk full' } }), 'failed disk full')
    assert.equal(judge({ ports: { error: 'taken' } }), 'failed taken')
    assert.equal(unready({ trouble: { version: SPEC.version, reason: 'oom' } }), 'failed oom')
    assert.match(inState('paused'), /^failed .*docker unpause c$/)
    assert.match(inState('stopped'), /^failed .*docker start c$/)
  })

  test('counts as running once it was ready, until its host gives it up', () => {
    const { viewOf } = setUp()
    const runs = (changes: Changes) => runsProxy(viewOf(changes).state, 'h1')
    assert.equal(runs({}), true)
    assert.equal(runs({ replica: { serves: undefined, wasReady: true } }), true)
    assert.equal(runs({ replica: { serves: undefined, wasReady: false } }), false)
    assert.equal(runs({ claim: { phase: 'releasing' } }), false)
    assert.equal(runs({ claim: null }), false)
  })
})

test('a routed service has an address unless all its replicas are at rest', () => {
  const { view } = routedHost()
  const [slot] = view.slots
  const inState = (state: string, more = {}, restarting = false) => {
    const report = { version: slot!.service.spec.version, status: { state, restarting }, ...more }
    return { ...slot, owner: { claim: { report } } }
  }
  const serves = (...slots: object[]) =>
    findServingTargets({ ...view, slots } as unknown as ClusterView).has('shop/web')
  assert.equal(serves(inState('stopped')), false)
  assert.equal(serves(inState('stopped'), inState('starting')), true)
  assert.equal(serves({ ...slot, owner: undefined }), true)
  assert.equal(serves(inState('stopped', { serves: 'ready' })), true)
  assert.equal(serves(inState('stopped', {}, true)), true)
})

test("the proxy's loader reports no single failure, and no success before its reload ends", async () => {
  let [nowMs, wake] = [0, () => {}]
  const load = createProxyLoader({
    deliverFile: async () => 'disk full',
    now: () => nowMs,
    wake: () => wake(),
  })
  const container = { Id: 'a', State: { StartedAt: 'first' } } as never
  const deliver = async () => {
    const ended = new Promise<void>((resolve) => {
      wake = resolve
    })
    assert.equal(load(container, 'bundle').isLoaded, undefined)
    await ended
    return load(container, 'bundle')
  }
  assert.deepEqual(await deliver(), { problem: undefined, retryInMs: 1_000 })
  nowMs = 1_000
  assert.deepEqual(await deliver(), { problem: 'disk full', retryInMs: 2_000 })
})

describe('the system services', () => {
  test('run the proxy as PID 1, beside its predecessor, on a network of its own', () => {
    const { network, is_default } = SPEC.networking!.attachments[0]!
    assert.deepEqual([SPEC.host.Init, SPEC.in_place, SPEC.has_udp], [false, false, false])
    assert.deepEqual([is_default, network.external, network.internal], [false, false, false])
    assert.ok(!('enable_ipv6' in network || 'subnet_pool' in network))
    const pooled = toProxyService(SETTINGS, '10.64.0.0/10').networking?.attachments[0]
    assert.equal(pooled?.network.subnet_pool, '10.64.0.0/10')
  })

  test('run one script for a floating address at a time, and none without the setting', () => {
    assert.deepEqual(listFloatingServices(SETTINGS), [])
    const [floating] = listFloatingServices({ ...SETTINGS, floatingAddress: '10.0.0.50' })
    assert.equal(floating?.in_place, true)
  })
})
