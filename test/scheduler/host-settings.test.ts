import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  planHostSettings,
  readHostSettings,
  toSettingsStatuses,
  writeHostSettings,
} from '../../src/scheduler/host-settings.ts'
import { listHostPorts, toEnvironment } from '../../src/spec/settings/host-settings.ts'
import { capabilityLabels } from '../../src/spec/versions/capabilities.ts'
import { createSimulation } from './simulation.ts'

const { state } = createSimulation(1).host('h1').view!
const plan = (changes: Record<string, string>, current = {}) =>
  planHostSettings(current, changes, state)

test('a published API gets a token, which stays until it is renewed', async () => {
  const first = await plan({ api_publish: '127.0.0.1:7381' })
  assert.match(first.api_token ?? '', /^[\w-]{32}$/)
  assert.equal((await plan({ log_level: 'debug' }, first)).api_token, first.api_token)
  assert.notEqual((await plan({ api_token: '' }, first)).api_token, first.api_token)
  assert.deepEqual(listHostPorts(first), [{ api: 'api', port: 7381, address: '127.0.0.1' }])
  assert.equal(toEnvironment(first)['SERFNODE_API_PUBLISH'], '7381')
})

test('what a node would not start with is refused under the name of the setting', async () => {
  const refusals: [Record<string, string>, RegExp][] = [
    [{ loglevel: 'debug' }, /there is no setting loglevel; there are: api, /],
    [{ log_level: 'loud' }, /^log_level: .*expected/],
    [{ consul: 'yes!', consul_publish: '8501' }, /^consul: [^\n]*$/],
    [{ consul_publish: '8501' }, /^consul_publish is set although consul is off/],
    [
      { api_publish: '9000', metrics_publish: '9000' },
      /metrics_publish and api_publish are both 9000/,
    ],
    [{ metrics_publish: '7947' }, /the node itself uses port 7947/],
    [
      { api_publish: '7381', api_token: 'hunter2' },
      /^api_token: expected one word of 16 characters or more$/,
    ],
  ]
  for (const [changes, message] of refusals) await assert.rejects(plan(changes), { message })
})

test('a host that is only suspect is waited for, and one that is down is not', () => {
  const sim = createSimulation(2)
  sim.run(5_000)
  const view = sim.host('h1').view!
  const host = { ...view.state.hosts.get('h2')!, engineLabels: capabilityLabels() }
  const state = { ...view.state, hosts: new Map([['h2', host]]) }
  const stateOf = (liveness: 'suspect' | 'down') =>
    toSettingsStatuses(
      { ...view, state, liveness: new Map([['h2', liveness]]) },
      { consul: 'on' },
    )[0]?.state
  assert.deepEqual([stateOf('suspect'), stateOf('down')], ['pending', 'unreachable'])
})

test('two sides of a partition that set different settings both keep theirs', () => {
  const sim = createSimulation(2)
  sim.partition({ side: ['h2'], between: [] })
  sim.on('h1', (table) => writeHostSettings(table, { consul: 'on' }))
  sim.on('h2', (table) => writeHostSettings(table, { log_level: 'warn' }))
  sim.partition({ side: [], between: [] })
  sim.run(5_000)
  for (const { table } of sim.hosts)
    assert.deepEqual(readHostSettings(table), { consul: 'on', log_level: 'warn' })
})
