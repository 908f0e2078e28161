// @test tier=fast needs=none
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type Life, readHandledMarks, readLives } from '../support/soak/evidence/journal.ts'
import type { Write } from '../support/soak/evidence/writes.ts'
import { findGrowth } from '../support/soak/invariants/growth.ts'
import { findMiscountedJobs } from '../support/soak/invariants/jobs.ts'
import { findStrangers } from '../support/soak/invariants/replicas.ts'
import { findLostRequests, findUnservedHosts } from '../support/soak/invariants/requests.ts'
import { findDoubledRows, findLostRows } from '../support/soak/invariants/rows.ts'
import { findDoubledSingletons } from '../support/soak/invariants/singleton.ts'
import { assertHolds } from '../support/soak/invariants/violation.ts'
import { selectKinds } from '../support/soak/kinds/all.ts'
import type { Step } from '../support/soak/plan.ts'
import { summarizeKinds } from '../support/soak/report.ts'

const write = (at: number, error?: string, host = 'h1'): Write => {
  return { host, row: `r${at}`, at, end: at + 1, ...(error && { error }) }
}

const life = (program: string, host: string, from: number, to = from, release = 1): Life => {
  return { program, host, container: 'c', release, build: 0, from, to }
}

describe("the soak test's invariants over a run", () => {
  test('miss an acknowledged row, but not one whose request failed', () => {
    const writes = [write(1), write(2), write(3, 'status 503')]
    assert.deepEqual(findLostRows(writes, ['r1', 'r2']), [])
    assert.deepEqual(findLostRows(writes, ['r1', 'r3']), [
      'r2, acknowledged to h1 at 00:00:00.003, is gone',
    ])
  })

  test('find a database that serves on two hosts', () => {
    const lives = [life('db', 'h1', 0, 9), life('db', 'h2', 10, 20), life('db', 'h1', 15)]
    assert.match(`${findDoubledSingletons(lives, [], 'db')}`, /^it ran on h2 and on h1 [^,]*$/)
  })

  test('find a row that was written twice', () => {
    assert.deepEqual(findDoubledRows(['a', 'b', 'a', 'a']), ['a was written more than once'])
  })

  test('allow a failed request only outside the calm periods', () => {
    const writes = [write(5, 'ECONNRESET'), write(15), write(25, 'status 503')]
    assert.deepEqual(findLostRequests(writes, [{ from: 10, to: 20 }]), [])
    assert.match(
      `${findLostRequests(writes, [{ from: 10, to: 30 }])}`,
      /00\.025 failed: status 503$/,
    )
  })

  test('count a host as served after several successes in a row, all of them recent', () => {
    const writes = [write(1, 'ECONNRESET'), ...[2, 3, 4, 5].map((at) => write(at))]
    assert.deepEqual(findUnservedHosts(writes, ['h1'], 0), [])
    assert.deepEqual(findUnservedHosts(writes, ['h1'], 2), ['requests on h1 are not answered'])
    assert.deepEqual(findUnservedHosts([...writes, write(6, 'EPIPE'), write(7)], ['h1', 'h2'], 0), [
      'requests on h1 fail: EPIPE',
      'requests on h2 are not answered',
    ])
  })

  test('find two singletons at the same time, also if a third began in between', () => {
    const first = life('singleton', 'h1', 0, 100)
    assert.deepEqual(findDoubledSingletons([life('singleton', 'h2', 101, 200), first], []), [])
    const lives = [first, life('singleton', 'h2', 10, 20), life('singleton', 'h3', 90, 200)]
    assert.deepEqual(findDoubledSingletons([...lives, life('web', 'h1', 0, 200)], []), [
      'it ran on h1 and on h2 from 00:00:00.010 to 00:00:00.020',
      'it ran on h1 and on h3 from 00:00:00.090 to 00:00:00.100',
    ])
  })

  test('excuse a second singleton only beside a frozen one, and only until the recovery', () => {
    const lives = [life('singleton', 'h1', 0, 100), life('singleton', 'h2', 60, 200)]
    const count = (host: string, from: number, to: number) =>
      findDoubledSingletons(lives, [{ host, from, to }]).length
    assert.equal(count('h1', 20, 110), 0)
    assert.deepEqual([count('h2', 20, 110), count('h1', 70, 110), count('h1', 20, 90)], [1, 1, 1])
  })

  test('want one run of the job for an up that succeeded, and at most one for any other', () => {
    const runs = [life('migrate', 'h1', 1, 1, 1), life('migrate', 'h1', 2, 2, 2)]
    assert.deepEqual(findMiscountedJobs([...runs, life('web', 'h1', 3, 3, 1)], [1]), [])
    assert.deepEqual(findMiscountedJobs([...runs, life('migrate', 'h2', 9, 9, 2)], [1, 3]), [
      'up succeeded, but the job of release 3 never ran',
      'the job of release 2 ran on h1 at 00:00:00.002 and on h2 at 00:00:00.009',
    ])
  })

  test('find a program that ran on a clone', () => {
    const lives = [life('web', 'h1', 0), life('web', 'h4', 0)]
    assert.deepEqual(findStrangers(lives, ['h1', 'h2']), ['web ran on h4'])
  })

  test('take steady growth for a leak, but not a peak', () => {
    const growth = (counts: number[]) => {
      const rest = { memoryMb: 90, diskMb: 1, objects: 9, images: 3 }
      return findGrowth(counts.map((descriptors) => ({ h1: { ...rest, descriptors } })))
    }
    assert.deepEqual(growth([50, 300]), [])
    assert.deepEqual(growth([50, 52, 50, 300, 51, 50, 53, 400, 52]), [])
    assert.deepEqual(growth([50, 60, 70, 80, 90, 100, 110, 120, 130]), [
      'descriptors on h1 grew from 60 to 120',
    ])
  })

  test('are reported by name', () => {
    assertHolds({ first: [] })
    assert.throws(() => assertHolds({ first: [], second: ['a', 'b'] }), {
      invariant: 'second',
      message: 'a; b',
    })
  })
})

describe("the soak test's evidence", () => {
  const log = (...lines: string[]) => [{ host: 'h1', id: 'c', name: 'any', lines }]

  test('tells the processes of a restarted container apart', () => {
    const line = (instance: string, at: number) =>
      `journal ${JSON.stringify({ program: 'singleton', instance, release: 1, build: 0, at })}\n`
    assert.deepEqual(readLives(log(line('a', 1), 'other\n', line('a', 5), line('b', 9))), [
      life('singleton', 'h1', 1, 5),
      life('singleton', 'h1', 9),
    ])
  })

  test("has each run of the node image's handler", () => {
    const lines = ['user.mark.sh: handled mark 12.', 'event mark', 'handled mark 12.']
    assert.deepEqual(readHandledMarks(log(...lines)), ['12', '12'])
  })

  test('gives each kind its count, and how long requests on the other hosts failed or waited', () => {
    const [fault, action] = selectKinds(['power-cut', 'update'])
    const record = (beganAt: number, hitsDatabase: boolean) => {
      const times = { beganAt, faultEndedAt: beganAt + 50, recoveredAt: beganAt + 80 }
      return { step: { fault, action } as Step, host: 'h1', hitsDatabase, ...times }
    }
    const writes = [
      { ...write(7, 'EPIPE', 'h2'), end: 9 },
      { ...write(20, undefined, 'h3'), end: 45 },
      { ...write(60, 'EPIPE'), end: 99 },
      { ...write(155, 'EPIPE', 'h3'), end: 158 },
    ]
    const [cut, update] = summarizeKinds([record(0, false), record(100, true)], writes)
    assert.deepEqual(cut, {
      kind: 'power-cut',
      count: 2,
      shownMs: [],
      serviceBackMs: [7],
      databaseBackMs: [55],
      longestWaitMs: [25, 3],
      recoveredMs: [30, 30],
    })
    assert.deepEqual([update?.count, update?.recoveredMs], [2, []])
  })
})
