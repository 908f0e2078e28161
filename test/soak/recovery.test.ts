// @test tier=fast needs=none
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { HostView, ReplicaView } from '../../src/views/placement-view.ts'
import type { RunningReplica } from '../support/soak/evidence/engines.ts'
import { expectAfter, findWrongExit, learn } from '../support/soak/expectation.ts'
import { findDisagreements, findUnsettled } from '../support/soak/invariants/ps.ts'
import {
  expectExactly,
  findMisplacedReplicas,
  findMissingTakeovers,
  findWrongVersions,
} from '../support/soak/invariants/replicas.ts'

/** From `web.1@h2`. */
const running = (...names: string[]): RunningReplica[] =>
  names.map((name) => {
    const [service = '', number, host = ''] = name.split(/[.@]/)
    return { service, number: Number(number), host, container: name }
  })

const CURRENT = { release: 4, build: 2, replicas: 2 }
const EXPECTED = expectExactly(CURRENT)
const WELL = ['db.1@h1', 'singleton.1@h2', 'web.1@h1', 'web.2@h3']

describe("the soak test's invariants on the engines", () => {
  const misplaced = (names: string[], expected = EXPECTED) =>
    findMisplacedReplicas(running(...names), expected)

  test('want each replica exactly once, and no job', () => {
    assert.deepEqual(misplaced(WELL), [])
    assert.deepEqual(misplaced(WELL.slice(1)), ['wanted 1 of db, found none'])
    assert.match(`${misplaced([...WELL, 'migrate.1@h1'])}`, /^wanted 0 of migrate/)
    assert.deepEqual(misplaced(WELL.with(3, 'web.1@h3')), [
      'wanted 2 of web, found web.1 on h1, web.1 on h3',
    ])
  })

  test('accept either number of replicas after an interrupted scale', () => {
    const three = [...WELL, 'web.3@h2']
    assert.deepEqual(misplaced(three, expectAfter(CURRENT, { replicas: [3] }, false)), [])
    assert.deepEqual(misplaced(WELL, expectAfter(CURRENT, { replicas: [3] }, false)), [])
    assert.equal(misplaced(WELL, expectAfter(CURRENT, { replicas: [3] }, true)).length, 1)
  })

  test('leave only the database on a drained host', () => {
    assert.deepEqual(misplaced(WELL, { ...EXPECTED, drained: 'h1' }), [
      'the drain left web.1 on h1',
    ])
  })

  test('want one version on all web replicas, which the user asked for', () => {
    const next = { ...CURRENT, release: 5 }
    const either = expectAfter(CURRENT, { release: [5] }, false)
    assert.deepEqual(findWrongVersions([next, next], either), [])
    assert.deepEqual(findWrongVersions([CURRENT, next], either), [
      'web runs release 4 and 5, wanted 4 or 5',
    ])
    assert.deepEqual(findWrongVersions([{ ...CURRENT, build: 1 }], EXPECTED), [
      'web runs build 1, wanted 2',
    ])
  })

  test('do not count two containers of one replica as a takeover', () => {
    assert.deepEqual(findMissingTakeovers(running(...WELL.slice(1)), EXPECTED), [])
    assert.deepEqual(findMissingTakeovers(running('web.1@h1', 'web.1@h2'), EXPECTED), [
      'wanted 2 of web, found web.1 on h1, web.1 on h2',
      'wanted 1 of singleton, found none',
    ])
  })
})

describe("the soak test's invariants on ps", () => {
  const host = (name: string, state = 'up') => ({ id: `id-${name}`, name, state }) as HostView
  const web = {
    service: 'web',
    number: 1,
    host: 'id-h1',
    ready: true,
    status: { state: 'running' },
  }
  const listing = (replicas: object[], hosts = [host('h1'), host('h2', 'drained')]) => {
    return { host: 'h2', view: { hosts, replicas: replicas as ReplicaView[] } }
  }

  test('find what it shows without a container, and what it does not show', () => {
    assert.deepEqual(findDisagreements(listing([web]), running('web.1@h1', 'migrate.1@h1')), [])
    assert.deepEqual(findDisagreements(listing([web]), running('web.1@h2')), [
      'ps on h2 shows web.1 on h1, which does not run',
      'ps on h2 does not show that web.1 on h2 runs',
    ])
  })

  test('accept a database that stays on a drained host, but on no other', () => {
    const db = { ...web, service: 'db', stuck: 'stays with its data' }
    assert.deepEqual(findUnsettled(listing([{ ...db, host: 'id-h2' }]), ['h1', 'h2']), [])
    assert.deepEqual(findUnsettled(listing([db]), ['h1', 'h2']), [
      'ps on h2 shows db.1: stays with its data',
    ])
  })

  test('want all hosts up, all replicas ready and the job ended', () => {
    const job = (state: string) => ({
      service: 'migrate',
      number: 1,
      host: 'id-h1',
      run: { state },
    })
    assert.deepEqual(findUnsettled(listing([web, job('failed')]), ['h1', 'h2']), [])
    const unwell = listing([{ ...web, ready: false }, job('unknown')], [host('h1', 'gone')])
    assert.deepEqual(findUnsettled(unwell, ['h1']), [
      'ps on h2 shows h1 gone',
      'ps on h2 shows web.1: running, not ready',
      'ps on h2 shows migrate.1: unknown',
    ])
  })
})

describe("what the soak test's user expects", () => {
  const knowledge = { current: CURRENT, previous: undefined, builds: [2] }

  test('is that a rollback returns to the release before, whatever was scaled since', () => {
    const updated = learn(knowledge, { release: 5, build: 2 }, { ...CURRENT, release: 5 })
    assert.deepEqual(
      learn(updated, undefined, { ...updated.current, replicas: 4 }).previous,
      CURRENT,
    )
  })

  test('is either image after a build that did not get deployed, until one is', () => {
    const unsure = learn(knowledge, { release: 5, build: 5 }, CURRENT)
    assert.deepEqual(unsure.builds, [2, 5])
    const file = { release: 6, build: 6 }
    assert.deepEqual(learn(unsure, file, { ...CURRENT, ...file }).builds, [6])
  })

  test('is that a good command fails only in a fault, and a broken release always', () => {
    const [good, broken] = [{ argv: ['up'], outcome: {} }, { argv: ['up'] }]
    const [ok, failed] = [
      { code: 0, stderr: '' },
      { code: 1, stderr: 'no\n' },
    ]
    assert.deepEqual(findWrongExit(good, failed, false), ['up failed: no'])
    assert.deepEqual(findWrongExit(broken, ok, true), ['up succeeded, but must fail'])
    assert.deepEqual(findWrongExit(good, failed, true), [])
    assert.deepEqual(findWrongExit(broken, failed, false), [])
  })
})
