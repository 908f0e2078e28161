// Commands against simulated hosts, while something else happens to their services.
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { describe, type TestContext, test } from 'node:test'
import { deleteServices, scaleServices } from '../../../src/scheduler/desired-state.ts'
import { rollbackService } from '../../../src/scheduler/releases/roll-back.ts'
import { hostView } from '../../cli/stocked-host.ts'
import { fakeBridge } from '../../connect/fake-bridge.ts'
import { version } from '../../scheduler/releases/fixtures.ts'
import type { Simulation } from '../../scheduler/simulation.ts'
import { CAPABILITIES, openRoutedHost } from '../routes/routed-host.ts'

const web = (text: string, image = 'app'): string =>
  `name: shop\nservices: { web: { image: ${image}, environment: { V: ${text} } } }`

/** `web` runs in its second release. */
const openShop = async (t: TestContext) => {
  const { host, sim, actions, write } = await openRoutedHost(t, 2)
  let meanwhile: (() => unknown) | undefined
  async function* follow(released?: unknown) {
    for (let over = false; !over; sim.run(100)) {
      const services = actions.serviceViews()
      over = services.every(({ state }) => ['ready', 'stopped', 'failed'].includes(state))
      yield { services, over, released }
      const event = meanwhile
      meanwhile = undefined
      await event?.()
    }
  }
  const act = async (action: string, text: string) => {
    const { services, ...body } = JSON.parse(text)
    if (action === 'up') return actions.up('shop', services, body)
    if (action === 'scale') return actions.scale('shop', body.replicas)
    return actions.rollback('shop', body)
  }
  const execStream = fakeBridge(async ({ path, body }) => {
    const [route = ''] = path.split('?')
    const action = route.split('/')[4]
    if (route === '/v1/projects') return { services: actions.serviceViews() }
    if (route === '/v1/releases') return { releases: [] }
    if (action === 'preview') return actions.preview('shop', JSON.parse(body))
    if (!action) return host.answers[route] ?? {}
    return Readable.from(follow(await act(action, body)))
  })
  Object.assign(host.docker, { execStream })
  const run = (line: string, file?: string, event?: (sim: Simulation) => unknown) => {
    if (file) write('compose.yaml', file)
    meanwhile = event && (() => event(sim))
    return host.command(line)
  }
  for (const text of ['a', 'b']) assert.equal((await run('up', web(text))).code, 0)
  return { run, host, actions }
}

const storedWeb = (sim: Simulation) => sim.host('h1').view!.state.services.get('shop/web')!.spec

const replace = (sim: Simulation) =>
  sim.up('h1', { web: { ...storedWeb(sim), version: 'ffffffff' } })
const remove = (sim: Simulation) =>
  sim.on('h1', (table, view) => deleteServices(table, view, 'shop'))
const scaleTo = (count: number) => (sim: Simulation) =>
  sim.on('h1', (table, view) => scaleServices(table, view, 'shop', { web: count }))
const rollBack = (sim: Simulation) =>
  sim.on('h1', (table, view) => rollbackService(table, view, 'shop/web'))
/** That host has not heard of the first edit yet. */
const replaceOnAnotherHost = (sim: Simulation) => {
  sim.host('h2').skewMs += 500
  sim.up('h2', { web: version('f') })
}
const stop = (sim: Simulation) => {
  sim.run(3_000)
  for (const { containers } of sim.hosts)
    for (const container of containers.values()) container.isStopped = true
  for (const host of sim.hosts) host.wakeAt = 0
  sim.run(1_000)
}

const assertFails = ({ code, stderr }: { code: number; stderr: string }, reason: RegExp): void => {
  assert.match(stderr, reason)
  assert.equal(code, 1)
}

describe('up', () => {
  for (const [cause, event, fate] of [
    ['another up', replace, 'replaced'],
    ['an up on another host', replaceOnAnotherHost, 'replaced'],
    ['rollback', rollBack, 'replaced'],
    ['down', remove, 'removed'],
    ['scale', scaleTo(0), 'scaled to 0'],
  ] as const) {
    test(`fails if ${cause} leaves its release ${fate}`, async (t) => {
      const { run } = await openShop(t)
      const reason = new RegExp(`^error: release 3 of web was ${fate} by another command`, 'm')
      assertFails(await run('up', web('c'), event), reason)
    })
  }

  test('fails if its service ends up stopped, unless it only creates it', async (t) => {
    const { run } = await openShop(t)
    assertFails(await run('up', web('c'), stop), /a replica of web is stopped/)
    assert.equal((await run('up --no-start', web('c'))).code, 0)
  })

  test('succeeds beside an up of the same spec, or a change of its count', async (t) => {
    const { run } = await openShop(t)
    const same = await run('up', web('c'), (sim) => sim.up('h2', { web: storedWeb(sim) }))
    assert.equal(same.code, 0, same.stderr)
    assert.doesNotMatch(same.stderr, /warning|does not run/)
    assert.equal((await run('up', web('d'), scaleTo(2))).code, 0)
  })

  test('succeeds if the node keeps a version of its own', async (t) => {
    const { run } = await openShop(t)
    assert.equal((await run('up --no-recreate', web('c'))).code, 0)
  })

  test('reports a rollback by the hosts with its cause', async (t) => {
    const { run } = await openShop(t)
    assertFails(await run('up', web('c', 'bad')), /web was not updated and runs as before: exited/)
  })

  test('says that a release does not run, if its service was scaled to 0 before', async (t) => {
    const { run } = await openShop(t)
    assert.equal((await run('scale web=0')).code, 0)
    const { code, stderr } = await run('up', web('c'))
    assert.match(stderr, /^deployed web: release 3.*; it is scaled to 0, and does not run$/m)
    assert.equal(code, 0)
  })

  test('says after --wait-timeout that the hosts go on, only if they have the specs', async (t) => {
    const { run, actions } = await openShop(t)
    const never = () => new Promise<never>(() => {})
    assertFails(await run('up --wait-timeout 2', web('c'), never), /the hosts go on deploying shop/)
    actions.up = never
    assertFails(await run('up --wait-timeout 1'), /the node has not confirmed the request/)
  })
})

describe('rollback', () => {
  for (const [event, reason] of [
    [replace, /web was replaced by another command/],
    [remove, /web was removed by another command/],
    [stop, /a replica of web is stopped/],
  ] as const) {
    test(`fails if ${reason.source}`, async (t) => {
      const { run } = await openShop(t)
      assertFails(await run('rollback web', undefined, event), reason)
    })
  }
})

describe('scale', () => {
  test('fails if another command changes the count or removes the service', async (t) => {
    const { run } = await openShop(t)
    assertFails(await run('scale web=3', undefined, scaleTo(2)), /web was scaled to 2 by another/)
    assertFails(await run('scale web=3', undefined, remove), /web was removed by another/)
  })

  test('succeeds beside an up that keeps its count', async (t) => {
    const { run } = await openShop(t)
    assert.equal((await run('scale web=3', undefined, replace)).code, 0)
  })
})

test('up and rollback warn that an unreachable host may run an earlier release', async (t) => {
  const { run, host } = await openShop(t)
  host.placement['hosts'] = [
    hostView('h1', { capabilities: CAPABILITIES }),
    hostView('h2', { capabilities: CAPABILITIES, state: 'gone' }),
    hostView('h3', { capabilities: CAPABILITIES, state: 'gone', left: true }),
  ]
  const warnings = async (line: string, file?: string) => {
    const { code, stderr } = await run(line, file)
    assert.equal(code, 0, stderr)
    return stderr.match(/h\d(?= .* may go on running an earlier release)/g) ?? []
  }
  assert.deepEqual(await warnings('up', web('c')), ['h2'])
  assert.deepEqual(await warnings('up'), [])
  assert.deepEqual(await warnings('rollback web'), ['h2'])
})
