import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createMemberLocator } from '../../../src/network/endpoints/member-locations.ts'
import { createEndpointResolver } from '../../../src/network/endpoints/resolve-endpoints.ts'
import { service } from '../../cluster/outputs/fake-catalog.ts'

/** Members of the role web with the ports 80 and 9100, one for each value of the tag `out`. */
const resolverFor = (outs: readonly string[]) => {
  const members = outs.map((out, i) => {
    const ip = `10.0.0.${i + 1}`
    const ports = ['80t80', '9100t9100'].filter(
      (port) => !out.split('|').includes(port.split('t')[0]!),
    )
    const nodeInfo = service(i + 1, {
      role: 'web',
      ip,
      service: ip,
      timestamp: `${i + 1}`,
      ports: ports.join('|'),
    })
    return {
      info: nodeInfo,
      member: {
        id: nodeInfo.id,
        port: 7946,
        tags: Object.fromEntries(out === '' ? [] : [['out', out]]),
      },
    }
  })
  const locations = createMemberLocator()(
    members.map(({ member }) => member),
    new Map(),
    { hasCertificate: false },
  )
  const endpoints = createEndpointResolver()(
    members.map(({ info }) => info),
    locations,
  )
  return (name: string, port: number): string[] => {
    const endpoint = endpoints.find((candidate) => candidate.name === name)
    assert.ok(endpoint)
    if (!endpoint.isProxied) return [endpoint.ip]
    return (endpoint.ports.get(port) ?? endpoint.backends).map(({ ip }) => ip)
  }
}

describe('a port whose child is unhealthy', () => {
  test('gets no connections, while the other ports of the node do', () => {
    const backendIps = resolverFor(['80', '', ''])
    assert.deepEqual(backendIps('all.web', 80), ['10.0.0.2', '10.0.0.3'])
    assert.deepEqual(backendIps('all.web', 9100), ['10.0.0.1', '10.0.0.2', '10.0.0.3'])
  })

  test('fails over to the next member for a name that stands for one member', () => {
    const backendIps = resolverFor(['80', '80', ''])
    assert.deepEqual([backendIps('web', 80), backendIps('web', 9100)], [['10.0.0.3'], ['10.0.0.1']])
    assert.deepEqual(resolverFor(['', '80'])('web', 80), ['10.0.0.1'])
  })

  test('refuses connections at once when no member has it healthy', () => {
    assert.deepEqual(resolverFor(['80'])('web', 80), ['127.0.0.1'])
  })
})
