import assert from 'node:assert/strict'
import { test } from 'node:test'
import { requireHost } from '../../../src/connect/nodes/find-host.ts'
import { checkSettings } from '../../../src/operations/doctor/check-settings.ts'
import { createStockedHost, hostView } from '../../cli/stocked-host.ts'
import { capabilitiesOf } from '../../support/host-versions.ts'

test('doctor recommends missing_variables until it is set, and only to a node that knows it', async (t) => {
  const host = createStockedHost(t)
  await host.startNode()
  const fixes = async (settings: object, capabilities = capabilitiesOf('current')) => {
    host.placement['hosts'] = [hostView('h1', { capabilities })]
    host.answers['/v1/settings'] = { settings }
    return (await checkSettings(await requireHost(host.context()))).map(({ fix }) => fix)
  }
  assert.match(`${await fixes({})}`, /serfnode host set missing_variables=refuse$/)
  for (const mode of ['refuse', 'warn'])
    assert.deepEqual(await fixes({ missing_variables: mode }), [])
  assert.deepEqual(await fixes({}, capabilitiesOf('1.9.4')), [])
  await host.refuses('host set missing_variables=refuse', /too old for missing_variables/)
})
