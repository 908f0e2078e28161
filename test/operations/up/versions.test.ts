import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { refuseNewerKeys } from '../../../src/operations/up/guards/versions.ts'
import { withStandbyOf } from '../../../src/scheduler/custody/protection.ts'
import { resolveSpec } from '../../../src/scheduler/recreate.ts'
import type { ServiceRecord } from '../../../src/scheduler/state.ts'
import type { HostView } from '../../../src/views/placement-view.ts'
import { FAILOVER, withStandby } from '../../policies/custody/simulated-custody.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { capabilitiesOf, type HostVersion } from '../../support/host-versions.ts'
import { requiredCapabilities } from '../../support/required-capabilities.ts'
import { firstRefusal } from './verdicts.ts'

const host = (name: string, version: HostVersion, changes: Partial<HostView> = {}): HostView => ({
  ...{ id: name, name, member: name, labels: {}, capabilities: capabilitiesOf(version) },
  ...{ state: 'up', replicas: 0, fetching: [], warnings: [], ...changes },
})

const refuse = (other: HostView, web = spec({ reachable_from: ['nodes'] })): string =>
  firstRefusal(
    refuseNewerKeys({ specs: { web }, cluster: { hosts: [host('new', 'current'), other] } }),
  )

describe('a key that is newer than the last release', () => {
  test('is refused while such a host is a member, even an absent one', () => {
    assert.equal(
      refuse(host('old', '1.18.0')),
      'web uses x-serfnode.reachable_from, but the Serfnode on old is too old for that\nupdate old with: serfnode upgrade old',
    )
    assert.match(refuse(host('old', '1.18.0', { state: 'gone' })), /too old.*host rm old/s)
  })

  test('passes if it is not used, or all hosts that have not left are current', () => {
    assert.equal(refuse(host('old', '1.18.0'), spec()), '')
    assert.equal(refuse(host('old', '1.18.0', { state: 'gone', left: true })), '')
    assert.equal(refuse(host('other', 'current')), '')
  })
})

test('an earlier version that takes over a short failover needs its capability', () => {
  const earlier = withStandby({ failover: FAILOVER })
  const current = withStandby({ failover: { ...FAILOVER, after: 30_000 } })
  const rolledBack = withStandbyOf(current, withStandbyOf(current, earlier))
  const kept = resolveSpec(current, { spec: earlier } as ServiceRecord, { recreate: false })
  for (const each of [rolledBack, kept])
    assert.deepEqual(requiredCapabilities(each), ['short-failover'])
  assert.deepEqual(withStandbyOf(earlier, earlier), earlier)
})
