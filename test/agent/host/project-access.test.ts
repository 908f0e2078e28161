import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createProjectActions } from '../../../src/agent/host/project-actions.ts'
import { REMOVED_HOST_MESSAGE } from '../../../src/scheduler/host-removal.ts'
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
