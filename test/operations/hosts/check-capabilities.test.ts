import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findMissingCapabilities } from '../../../src/operations/hosts/check-capabilities.ts'
import {
  advertisedCapabilities,
  capabilityLabels,
  withCapabilityConstraints,
} from '../../../src/spec/versions/capabilities.ts'
import type { HostView, ReplicaView } from '../../../src/views/placement-view.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'

const host = (name: string, changes: Partial<HostView> = {}): HostView => ({
  id: name,
  name,
  member: name,
  state: 'up',
  labels: {},
  replicas: 0,
  fetching: [],
  warnings: [],
  ...changes,
})

const current = host('current', { capabilities: advertisedCapabilities(capabilityLabels()) })
const demanding = withCapabilityConstraints(spec({ restart_unhealthy: { after: 1, times: 1 } }))

const lackingHosts = (hosts: HostView[], web = demanding, replicas: ReplicaView[] = []) =>
  findMissingCapabilities({ hosts, replicas }, 'shop', { web }).map(({ host }) => host.name)

describe('the capabilities of hosts', () => {
  test('are not needed by an ordinary service, whose spec stays the same', () => {
    assert.deepEqual(withCapabilityConstraints(spec()), spec())
    assert.deepEqual(lackingHosts([host('old')], spec()), [])
  })

  test('are missing on a host that advertises none, or only others', () => {
    const hosts = [current, host('old'), host('between', { capabilities: ['hooks'] })]
    assert.deepEqual(lackingHosts(hosts), ['old', 'between'])
  })

  test('matter on a host that is gone only if it has a replica of the service', () => {
    const hosts = [current, host('old', { state: 'gone' })]
    const replica = {
      project: 'shop',
      number: 1,
      host: 'old',
      ready: false,
      moving: false,
      unfit: {},
    }
    assert.deepEqual(lackingHosts(hosts, demanding, [{ ...replica, service: 'db' }]), [])
    assert.deepEqual(lackingHosts(hosts, demanding, [{ ...replica, service: 'web' }]), ['old'])
  })
})
