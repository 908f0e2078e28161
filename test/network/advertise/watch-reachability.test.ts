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

/** Watches a node with reachability `engine`. Each check decides `observed.next`. */
const watch = (changed: () => Promise<boolean> = async () => true) => {
  const stop = new AbortController()
  const wake = createWaker()
  const observed = { next: ENGINE, checks: 0, changes: 0, warnings: [] as (string | undefined)[] }
  const done = watchReachability({
    advertised: { reach: 'engine', serf_ip: '172.17.0.2' },
    decide: async () => {
      observed.checks++
      return observed.next
    },
    onChanged: () => {
      observed.changes++
      return changed()
    },
    onWarning: (warning) => observed.warnings.push(warning),
    wake,
    log: recordingLogger(),
    signal: stop.signal,
    members: () => 1,
    waitMs: (checks) => (checks === 0 ? 1 : 60_000),
  })
  const until = (condition: () => boolean) =>
    eventually(() => {
      if (!condition()) throw new Error(JSON.stringify(observed))
    })
  const end = async () => {
    stop.abort()
    await done
  }
  return { seen: observed, wake, until, end }
}

describe('a node that is reachable on its engine only', () => {
  test('switches to `hosts` when a node that starts there requires it', async () => {
    const { seen: observed, wake, until, end } = watch()
    await until(() => observed.checks === 1)
    assert.equal(observed.changes, 0)
    observed.next = HOSTS
    wake.now()
    await until(() => observed.changes === 1)
    await end()
    assert.equal(observed.changes, 1)
  })

  test('switches to another of its addresses when its neighbors are on that network', async () => {
    const { seen: observed, wake, until, end } = watch()
    observed.next = { ...ENGINE, serf_ip: '172.18.0.2' }
    wake.now()
    await until(() => observed.changes === 1)
    await end()
  })

  test('reports why it cannot switch, retries, and clears the warning afterwards', async () => {
    const {
      seen: observed,
      wake,
      until,
      end,
    } = watch(async () => {
      throw new Error('the name is taken')
    })
    observed.next = HOSTS
    wake.now()
    await until(() => observed.warnings.some((warning) => warning?.includes('the name is taken')))
    wake.now()
    await until(() => observed.changes > 1)
    observed.next = { ...ENGINE, warnings: ['db is on another Docker network'] }
    wake.now()
    await until(() => observed.warnings.at(-1) === 'db is on another Docker network')
    observed.next = ENGINE
    wake.now()
    await until(() => observed.warnings.at(-1) === undefined)
    await end()
  })
})
