import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseRoutes, withoutBridges } from '../../src/network/host-routes.ts'

describe("the host's routes", () => {
  test('leave out default routes, the catch-alls of a VPN, and what no network can collide with', () => {
    const line =
      'routes 0.0.0.0/1 128.0.0.0/1 2000::/3 10.0.0.0/8 fd00:1::/64 ff00::/8 default ::1 192.168.1.5 .'
    assert.deepEqual(parseRoutes(line), ['10.0.0.0/8', 'fd00:1::/64', '192.168.1.5/32'])
  })

  test('leave out the last word of a line that was cut off', () => {
    assert.deepEqual(parseRoutes('routes 10.1.0.0/16 10.2.0.0/1'), ['10.1.0.0/16'])
    assert.deepEqual(parseRoutes('routes 10.1.0.0/16 10.2.0.1'), ['10.1.0.0/16'])
  })

  test("leave out Docker's bridges, but not a LAN that has the same range or lies within it", () => {
    const network = (Driver: string, Subnet: string) => ({ Driver, IPAM: { Config: [{ Subnet }] } })
    const networks = [
      network('bridge', '172.17.0.0/16'),
      network('bridge', '10.5.0.0/24'),
      network('macvlan', '192.168.1.0/24'),
    ]
    const ofBridges = ['172.17.0.0/16', '172.17.0.1/32', '10.5.0.0/24', '10.5.0.1/32']
    const others = ['10.5.0.0/24', '172.17.8.0/24', '192.168.1.0/24']
    assert.deepEqual(withoutBridges([...ofBridges, ...others, '192.168.1.5/32'], networks), others)
  })
})
