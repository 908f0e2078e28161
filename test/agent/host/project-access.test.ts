import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createHostEngines } from '../../../src/agent/host/host-engines.ts'
import { createCatalog } from '../../../src/cluster/catalog/catalog.ts'
import { createProjectActions } from '../../../src/host/project-actions.ts'
import { REMOVED_HOST_MESSAGE } from '../../../src/scheduler/host-removal.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { withFakeEngine } from '../../drivers/docker/fake-engine.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

/** The actions of a host whose records may say that it was removed. */
const setUp = ({ isRemoved = false } = {}) => {
  const sim = createSimulation(1)
  sim.run(1_000)
  const { table, view } = sim.host('h1')
  assert.ok(view)
  const hostSpecs = new Map([[view.self, isRemoved ? { removed: { member: 'a', at: 0 } } : {}]])
  const calls: string[] = []
  const host = {
    table: { ...table, save: async () => calls.push('save') },
    anchorsSettled: async () => {},
    step: () => {},
    openEngine: async (_: unknown, id: string) => calls.push(id),
  }
  const awaitHost = async () => ({ host, view: { ...view, state: { ...view.state, hostSpecs } } })
  return { ...createProjectActions({ awaitHost } as never), self: view.self, calls }
}

test("a caller that may not be forwarded gets only this host's engine", async () => {
  const { engine, self, calls } = setUp()
  await assert.rejects(engine('h2', false), { code: 'not-found' })
  await engine(self, false)
  await engine('h3', true)
  assert.deepEqual(calls, [self, 'h3'])
})

test('a removed host refuses to edit the records', async () => {
  const [member, removed] = [setUp(), setUp({ isRemoved: true })]
  await member.rebalance()
  await assert.rejects(removed.rebalance(), { message: REMOVED_HOST_MESSAGE })
  assert.deepEqual([member.calls, removed.calls], [['save'], []])
})

test('no tunnel leads to a host that is unknown, down or degraded', () =>
  withFakeEngine(
    () => {},
    async ({ socketPath }) => {
      const catalog = createCatalog({ self: 'web-1.000001' })
      catalog.apply([listedMember(2), listedMember(3, { status: 'failed' }), listedMember(4)])
      const hosts = new Map([
        ['up', { member: 'web-2.000002' }],
        ['down', { member: 'web-3.000003' }],
        ['degraded', { member: 'web-4.000004', engineFault: {} }],
      ])
      const view = { self: 'own', state: { hosts } } as never
      const channel = { tunnel: async ({ id }: { id: string }) => `tunnel to ${id}` as never }
      const { open } = createHostEngines({
        socketPath,
        catalog,
        channel,
        signal: new AbortController().signal,
      })
      for (const id of ['unknown', 'down']) await assert.rejects(open(view, id), /is not up/)
      await assert.rejects(open(view, 'degraded'), /does not answer/)
      assert.equal(await open(view, 'up'), 'tunnel to web-2.000002')
      const own = await open(view, 'own')
      own.destroy()
    },
  ))
