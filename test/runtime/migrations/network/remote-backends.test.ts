import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerEndpoint } from '../../../../src/network/topology/topology.ts'
import type { ServiceVersions } from '../../../../src/runtime/migrations/network/legacy-version.ts'
import { findRemoteBackends } from '../../../../src/runtime/migrations/network/remote-backends.ts'
import type { ReplicaReport } from '../../../../src/runtime/replicas/replica-report.ts'
import type { ServiceSpec } from '../../../../src/spec/service/service-spec.ts'

const LEGACY = {} as ServiceSpec
const ROUTED = { networking: {} } as ServiceSpec

/** Whether the other host, which has two ready replicas, counts as running legacy ones. */
const isBackend = (service: ServiceVersions, states: ContainerEndpoint['state'][]): boolean => {
  const claim = { phase: 'active', report: { serves: 'ready' } as ReplicaReport }
  const endpoints = states.map((state) => ({ service: 'shop/web', state }) as ContainerEndpoint)
  const claims = { 'shop/web/1': claim, 'shop/web/2': claim }
  const hosts = new Map([['b', { member: 'h2', proxyPort: 7840, claims, network: { endpoints } }]])
  const state = { hosts, services: new Map([['shop/web', service]]) }
  const cluster = { self: 'a', state, liveness: new Map([['b', 'up']]) }
  return findRemoteBackends(cluster, new Map([['h2', '10.0.0.2']])).has('shop/web')
}

describe("another host's proxy", () => {
  test('is a backend of a moving service until all its ready replicas have moved', () => {
    const moving = { spec: ROUTED, rollbackTarget: LEGACY }
    assert.equal(isBackend(moving, []), true)
    assert.equal(isBackend(moving, ['ready', 'running']), true)
    assert.equal(isBackend(moving, ['ready', 'ready']), false)
  })

  test('is one during a move that may not be rolled back, and not afterwards', () => {
    const moving = { spec: ROUTED, lastStable: { spec: LEGACY } }
    assert.equal(isBackend(moving, []), true)
    assert.equal(isBackend({ ...moving, converged: true }, []), false)
  })

  test('is never one of a service without a legacy version, which would open its project', () => {
    assert.equal(isBackend({ spec: ROUTED }, []), false)
    assert.equal(isBackend({ spec: LEGACY }, []), true)
  })
})
