import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { ACME_POLICIES } from '../../src/agent/host/certificates/acme-policies.ts'
import { createCatalog } from '../../src/cluster/catalog/catalog.ts'
import type { Docker } from '../../src/drivers/docker/client.ts'
import { createHostPolicies } from '../../src/host/policies/host-policies.ts'
import type { PolicyContext } from '../../src/host/policies/policy-context.ts'
import { setAlertSettings } from '../../src/policies/alerts/alert-settings.ts'
import { createOwnPauses } from '../../src/runtime/volumes/copies/own-pauses.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { withStandby } from '../policies/custody/simulated-custody.ts'
import { SETTINGS } from '../policies/simulated-alerts.ts'
import { createFakeEngine } from '../runtime/fake-engine.ts'
import { untilEqual } from '../support/eventually.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { createMemoryTable, runHost, signalOf } from './fixtures.ts'
import { NEVER } from './idle-parts.ts'

const setUp = (t: TestContext, services?: Record<string, ServiceSpec>) => {
  const { table, state, view } = runHost(services)
  const [log, wake] = [recordingLogger(), t.mock.fn()]
  const sent: string[] = []
  const context: PolicyContext = {
    self: 'h1',
    table: { ...createMemoryTable(), ...table },
    cluster: 'default',
    secret: () => ({ id: undefined, wasReplaced: false }),
    engine: { docker: createFakeEngine().docker as Docker, image: 'node', socket: '' },
    readLogLines: async function* () {},
    catalog: createCatalog({ self: 'h1.1' }),
    channel: { fetch: () => assert.fail('there is no other host') },
    sendAlert: async (url) => {
      sent.push(url)
      return 'it answered 503'
    },
    deliverFile: async () => undefined,
    ingressExports: {
      addresses: () => ({}),
      hairpins: () => [],
      hostAddresses: () => [],
      isApplied: () => true,
    },
    remoteEngines: () => [],
    pauses: createOwnPauses(),
    state,
    now: () => 0,
    problems: () => [],
    wake,
    log,
    signal: signalOf(t),
  }
  const policies = createHostPolicies(context, ACME_POLICIES)
  return { policies, table, view, log, sent, wakes: () => wake.mock.callCount() }
}

describe('the policies of a host', () => {
  test('are loaded when a project first uses one, which then asks for a pass', async (t) => {
    const { policies, table, view, wakes } = setUp(t)
    assert.equal(policies.update(view), NEVER)
    setAlertSettings(table, 'shop', SETTINGS)
    policies.update(view)
    policies.update(view)
    await untilEqual(wakes, 1)
  })

  test('include custody for a service with a standby copy', async (t) => {
    const { policies, view, wakes } = setUp(t, { db: withStandby() })
    policies.update(view)
    await untilEqual(wakes, 1)
  })

  test('go on if one of them throws, and are due when the first is', async (t) => {
    const { policies, view, log } = setUp(t)
    t.mock.method(await policies.schedules(), 'update', () => assert.fail('a bug'))
    t.mock.method(await policies.autoscaling(), 'update', () => 500)
    assert.equal(policies.update(view), 500)
    assert.deepEqual(
      log.lines.map(({ level }) => level),
      ['error'],
    )
  })

  test('report a test alert that its receiver has refused', async (t) => {
    const { policies, table, view, sent } = setUp(t)
    setAlertSettings(table, 'shop', SETTINGS)
    const [result] = await (await policies.alerts()).test(view)
    assert.deepEqual([sent, result?.error], [[SETTINGS.destinations[0]!.url], 'it answered 503'])
  })
})
