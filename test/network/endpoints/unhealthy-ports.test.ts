import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createMemberLocator } from '../../../src/network/endpoints/member-locations.ts'
import { createEndpointResolver } from '../../../src/network/endpoints/resolve-endpoints.ts'
import { service } from '../../cluster/outputs/fake-catalog.ts'

/** Members of the role web with the ports 80 and 9100; `out` is what the tag says. */
const waysOf = (outs: readonly string[]) => {
  const members = outs.map((out, at) => {
    const ip = `10.0.0.${at + 1}`
    const ports = ['80t80', '9100t9100'].filter(
      (port) => !out.split('|').includes(port.split('t')[0]!),
    )
    const of = service(at + 1, {
      role: 'web',
      ip,
      service: ip,
      timestamp: `${at + 1}`,
      ports: ports.join('|'),
    })
    return {
      of,
      told: { id: of.id, port: 7946, tags: Object.fromEntries(out === '' ? [] : [['out', out]]) },
    }
  })
  const places = createMemberLocator()(
    members.map(({ told }) => told),
    new Map(),
    { hasCertificate: false },
  )
  const endpoints = createEndpointResolver()(
    members.map(({ of }) => of),
    places,
  )
  return (name: string, port: number): string[] => {
    const way = endpoints.find((one) => one.name === name)
    assert.ok(way)
    if (!way.isProxied) return [way.ip]
    return (way.ports.get(port) ?? way.backends).map(({ ip }) => ip)
  }
}

describe('a port whose child is unhealthy', () => {
  test('gets no connections, and the other ports of the node do', () => {
    const leads = waysOf(['80', '', ''])
    assert.deepEqual(leads('all.web', 80), ['10.0.0.2', '10.0.0.3'])
    assert.deepEqual(leads('all.web', 9100), ['10.0.0.1', '10.0.0.2', '10.0.0.3'])
  })

  test('is that of the next member where the name leads to one alone', () => {
    const leads = waysOf(['80', '80', ''])
    assert.deepEqual([leads('web', 80), leads('web', 9100)], [['10.0.0.3'], ['10.0.0.1']])
    assert.deepEqual(waysOf(['', '80'])('web', 80), ['10.0.0.1'])
  })

  test('leads to nobody when no member has it: the connection is refused at once', () => {
    assert.deepEqual(waysOf(['80'])('web', 80), ['127.0.0.1'])
  })
})
