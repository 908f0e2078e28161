import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ObservedContainer } from '../../../../src/runtime/observed-container.ts'
import { type ExitEvent, recordExitEvent } from '../../../../src/runtime/reconciler/exit-events.ts'
import {
  desiredStateOf,
  nextOutcome,
  type Outcome,
  type ReplicaFacts,
  recordFinalState,
} from '../../../../src/runtime/replicas/outcomes/outcome.ts'
import type { Replica } from '../../../../src/runtime/replicas/rollout.ts'
import type { ServiceSpec } from '../../../../src/spec/service/service-spec.ts'
import type { FinalState } from '../../../../src/spec/task/status.ts'
import { container, spec } from '../fixtures.ts'

const ID = 'shop/web/1'
const NOW = 9_000
const RUNNING = container(ID)
const EXITED = container(ID, undefined, { status: 'exited', finishedAt: 5_000, exitCode: 3 })
const CREATED = container(ID, undefined, { id: 'new', status: 'created', startedAt: 0 })

const replica = (changes: Partial<ServiceSpec> = {}): Replica => ({
  project: 'shop',
  service: 'web',
  number: 1,
  id: ID,
  intent: 'run',
  spec: spec(changes),
})

const facts = (changes: Partial<ReplicaFacts> = {}): ReplicaFacts => ({
  replica: replica(),
  containers: [],
  isStopRequested: false,
  now: NOW,
  ...changes,
})

const ended = (state: FinalState, last: ObservedContainer = EXITED): Outcome =>
  recordFinalState(undefined, replica(), { state, container: last }, NOW)!

/** What the engine's events, such as `die 3`, say about the container. */
const exitAfter = (...actions: string[]): ExitEvent | undefined => {
  const exits = new Map<string, ExitEvent>()
  for (const action of actions) {
    const [Action = '', exitCode = ''] = action.split(' ')
    const Actor = { ID: RUNNING.id, Attributes: { 'io.serfnode.replica': ID, exitCode } }
    recordExitEvent(exits, { Action, Actor, timeNano: 5_000e6 }, () => false)
  }
  return exits.get(ID)
}

describe('the outcome of a replica', () => {
  test('keeps the state, exit code and time when the container is removed', () => {
    const { state, exitCode, since } = nextOutcome(ended('failed'), facts()) ?? {}
    assert.deepEqual([state, exitCode, since], ['failed', 3, 5_000])
  })

  test('ends with a new version', () => {
    const updated = facts({ replica: replica({ version: 'bbbbbbbb' }), containers: [EXITED] })
    assert.equal(nextOutcome(ended('stopped'), updated), undefined)
  })

  test('ends when its container is started, even if that run is already over', () => {
    for (const again of [RUNNING, { ...EXITED, startedAt: 6_000, finishedAt: 7_000 }]) {
      assert.equal(nextOutcome(ended('stopped'), facts({ containers: [again] })), undefined)
    }
  })

  test('becomes stopped if the exit turns out to be a docker stop', () => {
    const late = facts({ containers: [EXITED], exitEvent: exitAfter('die 0', 'stop') })
    assert.equal(nextOutcome(ended('done'), late)?.state, 'stopped')
  })

  test('is not taken from a container of another version', () => {
    const outdated = { ...EXITED, specHash: 'bbbbbbbb' }
    assert.equal(
      recordFinalState(undefined, replica(), { state: 'done', container: outdated }, NOW),
      undefined,
    )
  })
})

describe('a request to stop', () => {
  const stop = (containers: ObservedContainer[], previous?: Outcome) =>
    nextOutcome(previous, facts({ containers, isStopRequested: true }))

  test('stops a replica that waits, without an exit code', () => {
    assert.deepEqual([stop([])?.state, stop([])?.exitCode], ['stopped', undefined])
  })

  test('stops a replica in backoff, with its last exit code', () => {
    assert.deepEqual([stop([EXITED])?.state, stop([EXITED])?.exitCode], ['stopped', 3])
  })

  test('waits for a running or paused container to exit', () => {
    assert.equal(stop([RUNNING]), undefined)
    assert.equal(stop([{ ...RUNNING, status: 'paused' }]), undefined)
  })

  test('leaves a finished replica finished', () => {
    assert.equal(stop([EXITED], ended('done'))?.state, 'done')
  })

  test('cancels a start that has not happened yet', () => {
    const outcome = stop([], { ...ended('done'), isResuming: true })
    assert.equal(desiredStateOf(outcome, facts()), 'stopped')
  })
})

describe('a container that is gone before its exit was observed', () => {
  const stateAfter = (policy: 'always' | 'no', ...actions: string[]) =>
    nextOutcome(
      undefined,
      facts({
        replica: replica({ restart: { policy } }),
        lastContainer: RUNNING,
        exitEvent: exitAfter(...actions),
      }),
    )?.state

  test('is stopped after docker stop, in either order of the events', () => {
    assert.equal(stateAfter('always', 'die 137', 'stop'), 'stopped')
    assert.equal(stateAfter('always', 'stop', 'die 0'), 'stopped')
    assert.equal(stateAfter('always', 'die 0', 'stop', 'start'), undefined)
  })

  test('follows its restart policy after an exit of its own', () => {
    assert.equal(stateAfter('no', 'die 0'), 'done')
    assert.equal(stateAfter('no', 'die 1'), 'failed')
    assert.equal(stateAfter('always', 'die 0'), undefined)
  })

  test('is replaced after docker rm --force, even with restart: "no"', () => {
    assert.equal(stateAfter('no', 'kill', 'die 137'), undefined)
  })
})

describe('no_start', () => {
  const desired = (outcome: Outcome | undefined, containers: ObservedContainer[]) =>
    desiredStateOf(outcome, { replica: replica({ no_start: true }), containers })

  test('creates a missing container, also that of a removed replica', () => {
    assert.equal(desired(undefined, []), 'created')
    assert.equal(desired({ ...ended('done'), isRemoved: true }, []), 'created')
  })

  test('leaves a finished container, and yields to a request to start', () => {
    assert.equal(desired(ended('done'), [EXITED]), 'done')
    assert.equal(desired({ ...ended('stopped', CREATED), isResuming: true }, [CREATED]), 'running')
  })
})
