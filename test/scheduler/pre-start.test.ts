import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findSharedHookRoles } from '../../src/scheduler/pre-start.ts'
import { createStateDecoder } from '../../src/scheduler/records/state-reader.ts'
import type { Slot } from '../../src/scheduler/slots.ts'
import type { TaskStatus } from '../../src/spec/task/status.ts'
import { spec } from '../runtime/replicas/fixtures.ts'

type Replica = Partial<Pick<TaskStatus, 'state' | 'waiting_for'>> & {
  version?: string
  hasRun?: boolean
  isHostDown?: boolean
}

/** The role of each replica, where replica N is on the host hN. */
const roles = (...replicas: Replica[]): string => {
  const service = { spec: spec() }
  const slots = replicas.map(({ version = service.spec.version, hasRun, ...status }, index) => {
    const owner = { host: `h${index + 1}`, claim: { report: { version, hasRun, status } } }
    return { number: index + 1, service, owner, claimants: [owner] } as unknown as Slot
  })
  const liveness = new Map(
    replicas.map(({ isHostDown }, index) => [`h${index + 1}`, isHostDown ? 'down' : 'up'] as const),
  )
  const on = (self: string) =>
    Object.values(findSharedHookRoles(slots, { self, liveness, state: createStateDecoder()([]) }))
  return [...liveness.keys()].flatMap(on).join(' ')
}

describe("a service's shared pre_start", () => {
  const starting = { state: 'starting' } as const
  const running = { state: 'running', hasRun: true } as const

  test('is run by the first replica while the others wait', () => {
    assert.equal(roles(starting, starting, starting), 'run wait wait')
  })

  test('is skipped while another replica is running, or between two of its runs', () => {
    assert.match(roles(starting, running), /^skip/)
    assert.match(roles(starting, { state: 'backoff', hasRun: true }), /^skip/)
  })

  test('is run for a new version although the old one is running', () => {
    assert.equal(roles(starting, { ...running, version: 'bbbbbbbb' }), 'run wait')
  })

  test('is not left to a replica that is stopped, or whose host is down', () => {
    assert.match(roles({ state: 'stopped', hasRun: true }, starting), / run$/)
    assert.match(roles({ ...running, isHostDown: true }, starting), / run$/)
  })

  test('is not begun while a later replica is running it', () => {
    assert.match(
      roles(starting, { ...starting, hasRun: true, waiting_for: ['pre_start'] }),
      /^wait/,
    )
  })
})
