import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { NodeEvent } from '../../../src/events/bus/types.ts'
import { serfInput } from '../../../src/events/handlers/serf-input.ts'
import { createSingleHostFilter, forProject } from '../../../src/events/handlers/single-host.ts'
import { createIngressDiffer } from '../../../src/host/ingress/serving-hosts.ts'
import { describeFloating, judgeStanding } from '../../../src/scheduler/ingress/floating-address.ts'
import type { HostLiveness } from '../../../src/scheduler/liveness.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import { createSimulation } from '../simulation.ts'

type HostSketch = { liveness?: HostLiveness; isDrained?: boolean; proxy?: object }

/** As h1 sees the hosts h1, h2, ... `proxy` is the claim on the proxy. */
const viewOf = (...hosts: HostSketch[]) => {
  const byId = (to: (host: HostSketch, id: string) => unknown) =>
    new Map(hosts.map((host, index) => [`h${index + 1}`, to(host, `h${index + 1}`)]))
  const records = byId(({ proxy = { report: { serves: 'ready' } } }, name) => ({
    name,
    member: name,
    claims: { 'serfnode-ingress/proxy/1': proxy, 'serfnode-ingress/floating/1': {} },
  }))
  return {
    self: 'h1',
    liveness: byId(({ liveness = 'up' }) => liveness),
    state: { hosts: records, hostSpecs: byId(({ isDrained }) => ({ isDrained })) },
  } as unknown as ClusterView
}

const DOWN: HostSketch = { liveness: 'down' }
const DRAINED: HostSketch = { isDrained: true }
const NO_PROXY: HostSketch = { proxy: { report: {} } }
const NEW_NODE: HostSketch = { proxy: {} }

test('a host is unfit for the floating address if drained, in a minority or without a proxy', () => {
  for (const hosts of [
    [DRAINED, {}],
    [{}, DOWN, DOWN],
    [NO_PROXY, {}],
  ])
    assert.equal(judgeStanding(viewOf(...hosts)), 'unfit')
  assert.equal(judgeStanding(viewOf(NEW_NODE, DOWN)), 'fit')
  assert.equal(judgeStanding(viewOf(DRAINED, { liveness: 'left' })), 'alone')
})

test('the holder is known also without its node, and a stranger or another LAN is a problem', () => {
  const { table } = createSimulation(1).host('h1')
  const mac = (number: number) => `02:00:00:00:00:0${number}`
  const report = (number: number, state: string, other?: string) =>
    table.put(`floating/h${number}`, { address: '10.0.0.50', state, mac: mac(number), other })
  const read = (h2: HostSketch = {}) => describeFloating(table, viewOf({}, h2))!
  table.put('setting/floating_address', '10.0.0.50')
  report(1, 'standby', mac(2))
  assert.deepEqual(read().hosts[0], { host: 'h1', name: 'h1', isKnown: false })
  report(2, 'holding')
  assert.deepEqual([read().holders, read(DOWN).holders], [['h2'], ['h2']])
  report(1, 'holding')
  assert.deepEqual(read(DOWN).holders, ['h1'])
  report(1, 'standby', mac(9))
  report(2, 'no-lan')
  assert.match(
    read()
      .hosts.map(({ problem }) => problem)
      .join(),
    /:09 has it.*not on that LAN/,
  )
  report(1, 'holding')
  table.put('setting/floating_address', '10.0.0.51')
  assert.deepEqual(read().holders, [])
})

test('a host knows its part once it has reported, and the address is held or unusable', () => {
  const { table } = createSimulation(1).host('h1')
  const report = (id: string, state: string, other?: string) =>
    table.put(`floating/${id}`, {
      address: '10.0.0.50',
      state,
      mac: `02:00:00:00:00:0${id[1]}`,
      other,
    })
  const read = () => describeFloating(table, viewOf({}, {}, DOWN))
  const listKnown = () => read()?.hosts.map(({ isKnown, problem }) => [isKnown, Boolean(problem)])
  assert.equal(read(), undefined)
  table.put('setting/floating_address', '10.0.0.50')
  report('h1', 'holding')
  assert.deepEqual(listKnown(), [
    [true, false],
    [false, false],
  ])
  assert.deepEqual(read()?.holders, ['h1'])
  report('h2', 'standby', '02:00:00:00:00:01')
  assert.deepEqual(listKnown(), [
    [true, false],
    [true, false],
  ])
  report('h1', 'reserved')
  assert.deepEqual(listKnown(), [
    [true, true],
    [true, false],
  ])
})

test('ingress-changed has the address of each host, and no host that is still syncing', () => {
  const view = viewOf({}, {}, {})
  Object.assign(view.state.hosts.get('h3')!, { isSyncing: true })
  const diff = createIngressDiffer()
  assert.deepEqual(diff(view, new Map([['h1', '10.0.0.1']]), 'a')?.subjects, [
    { id: 'h1', host: 'h1', address: '10.0.0.1', labels: {} },
    { id: 'h2', host: 'h2', labels: {} },
  ])
  assert.equal(diff(view, new Map(), 'a'), undefined)
})

test('ingress-changed lists all serving hosts, again for another audience, and none at the end', () => {
  const diff = createIngressDiffer()
  const addresses = new Map([
    ['h1', '10.0.0.1'],
    ['h2', '10.0.0.2'],
  ])
  const steps: [h1: HostSketch, h2: HostSketch, audience: string, listed: string | undefined][] = [
    [NO_PROXY, NEW_NODE, 'a', undefined],
    [{}, {}, 'a', 'h1,h2'],
    [{}, NEW_NODE, 'a', undefined],
    [{}, DRAINED, 'a', 'h1'],
    [{}, DOWN, 'b', 'h1'],
    [{}, { liveness: 'suspect' }, 'b', undefined],
    [NO_PROXY, DRAINED, 'b', 'h2'],
    [NO_PROXY, NO_PROXY, 'b', ''],
    [NO_PROXY, NO_PROXY, 'c', undefined],
  ]
  for (const [h1, h2, audience, listed] of steps)
    assert.equal(
      diff(viewOf(h1, h2), addresses, audience)
        ?.subjects.map(({ id }) => id)
        .join(),
      listed,
    )
})

test('a handler gets addresses and labels, an empty list too, and no outdated list', () => {
  const event = (type: string, ...subjects: object[]) =>
    ({ type, subjects }) as unknown as NodeEvent
  const changed = event('ingress-changed', { id: 'h1', address: '10.0.0.1', labels: { a: 'b' } })
  assert.equal(`${serfInput(changed)}`, 'h1\t10.0.0.1\ta=b\n')
  assert.notEqual(forProject(event('ingress-changed'), 'shop'), undefined)
  const filter = createSingleHostFilter('h2', () => 0)
  const hosts = ['h1', 'h2'].map((id) => ({ id, name: id }))
  const lost = event('host-lost', { id: 'h1' })
  assert.deepEqual([filter(changed, hosts), filter(lost, hosts.slice(1))], [[], [lost]])
})
