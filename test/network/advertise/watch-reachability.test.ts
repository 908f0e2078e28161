import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createWaker } from '../../../src/lib/async.ts'
import type { ReachabilityDecision } from '../../../src/network/advertise/decide-reachability.ts'
import { watchReachability } from '../../../src/network/advertise/watch-reachability.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const ENGINE: ReachabilityDecision = {
  reach: 'engine',
  why: '',
  at: 'own',
  serf_ip: '172.17.0.2',
  warnings: [],
}
const HOSTS: ReachabilityDecision = { reach: 'hosts', why: '', at: 'host', warnings: [] }

/** A node on its engine, for which `next` is decided at each look. */
const follow = (changed: () => Promise<boolean> = async () => true) => {
  const stop = new AbortController()
  const wake = createWaker()
  const seen = { next: ENGINE, looks: 0, changes: 0, warnings: [] as (string | undefined)[] }
  const done = watchReachability({
    advertised: { reach: 'engine', serf_ip: '172.17.0.2' },
    decide: async () => {
      seen.looks++
      return seen.next
    },
    onChanged: () => {
      seen.changes++
      return changed()
    },
    onWarning: (warning) => seen.warnings.push(warning),
    wake,
    log: recordingLogger(),
    signal: stop.signal,
    members: () => 1,
    waitMs: (looks) => (looks === 0 ? 1 : 60_000),
  })
  const until = (isSo: () => boolean) =>
    eventually(() => {
      if (!isSo()) throw new Error(JSON.stringify(seen))
    })
  const end = async () => {
    stop.abort()
    await done
  }
  return { seen, wake, until, end }
}

describe('a node that is reached on its engine only', () => {
  test('becomes one of the hosts when something that starts there demands it', async () => {
    const { seen, wake, until, end } = follow()
    await until(() => seen.looks === 1)
    assert.equal(seen.changes, 0)
    seen.next = HOSTS
    wake.now()
    await until(() => seen.changes === 1)
    await end()
    assert.equal(seen.changes, 1)
  })

  test('tells another of its own addresses when the others are on that network', async () => {
    const { seen, wake, until, end } = follow()
    seen.next = { ...ENGINE, serf_ip: '172.18.0.2' }
    wake.now()
    await until(() => seen.changes === 1)
    await end()
  })

  test('says why it cannot change, tries again, and says when all is well', async () => {
    const { seen, wake, until, end } = follow(async () => {
      throw new Error('the name is taken')
    })
    seen.next = HOSTS
    wake.now()
    await until(() => seen.warnings.some((one) => one?.includes('the name is taken')))
    wake.now()
    await until(() => seen.changes > 1)
    seen.next = { ...ENGINE, warnings: ['db is on another Docker network'] }
    wake.now()
    await until(() => seen.warnings.at(-1) === 'db is on another Docker network')
    seen.next = ENGINE
    wake.now()
    await until(() => seen.warnings.at(-1) === undefined)
    await end()
  })
})
