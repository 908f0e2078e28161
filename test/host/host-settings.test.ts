import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { createHostSettings } from '../../src/host/host-settings.ts'
import { deferred } from '../../src/lib/async.ts'
import type { Advice } from '../../src/lib/steps.ts'
import { untilAborted } from '../../src/lib/time.ts'
import { settingsHash, writeHostSettings } from '../../src/scheduler/host-settings.ts'
import type { HostSettings } from '../../src/spec/settings/host-settings.ts'
import { untilEqual } from '../support/eventually.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { createMemoryTable, signalOf } from './fixtures.ts'

const STORED = { api_publish: '7000' }

const setUp = (t: TestContext, save = async () => {}, stored: HostSettings = STORED) => {
  const calls: string[] = []
  const table = createMemoryTable()
  writeHostSettings(table, stored)
  const [relay, binding] = [deferred<string | Advice | undefined>(), deferred<string | undefined>()]
  const settings = createHostSettings({
    shared: { stored, effective: stored, problems: [] },
    table: { ...table, save: () => save().then(() => void calls.push('save table')) },
    saveSettings: async ({ api_publish }) => void calls.push(`save ${api_publish}`),
    publishPorts: async ([port], onRelay, signal) => {
      void relay.promise.then((problem) => onRelay(port!.api, problem))
      await untilAborted(signal)
      calls.push('end relays')
    },
    confirmBinding: async (report) => report(await binding.promise),
    onChange: () => {},
    onProblem: () => {},
    restart: () => calls.push('restart'),
    log: recordingLogger(),
    signal: signalOf(t),
  })
  return { facts: settings.facts, running: settings.run(), table, relay, binding, calls }
}

describe('the settings of the hosts', () => {
  test('with cluster_bind count as applied only when the engine has confirmed it', async (t) => {
    const stored = { ...STORED, cluster_bind: 'address' }
    const { facts, relay, binding } = setUp(t, undefined, stored)
    relay.resolve(undefined)
    await setImmediate()
    assert.deepEqual(facts(), {})
    binding.resolve('fixed')
    await untilEqual(facts, {
      appliedSettings: { hash: settingsHash(stored)!, problems: ['fixed'] },
    })
  })

  test('count as applied only when each port is published, or has failed', async (t) => {
    const { facts, relay } = setUp(t)
    assert.deepEqual(facts(), {})
    const steps = [{ text: 'choose another', command: 'serfnode host set api_publish=PORT' }]
    relay.resolve({ text: 'taken', steps })
    await untilEqual(facts, {
      appliedSettings: { hash: settingsHash(STORED)!, problems: ['taken'], steps },
    })
  })

  test('restart the agent when they change, after they are saved', async (t) => {
    const { table, calls } = setUp(t)
    writeHostSettings(table, { api_publish: '7001' })
    await untilEqual(() => calls, ['save table', 'save 7001', 'restart'])
  })

  test('do not restart it if they cannot be saved', async (t) => {
    const { table, calls, running } = setUp(t, () => Promise.reject(new Error('disk full')))
    writeHostSettings(table, { api_publish: '7001' })
    await assert.rejects(running, /disk full/)
    assert.deepEqual(calls, ['end relays'])
  })
})
