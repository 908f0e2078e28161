import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { describe, test } from 'node:test'
import {
  OPTIONS_AWK,
  parseDnsOptions,
  parseRoutes,
  ROUTES_AWK,
  withoutBridges,
} from '../../../src/drivers/docker/host-routes.ts'

describe("the host's routes", () => {
  test('leave out default routes, the catch-alls of a VPN, and what no network can collide with', () => {
    const line =
      'routes 0.0.0.0/1 128.0.0.0/1 2000::/3 10.0.0.0/8 fd00:1::/64 ff00::/8 default ::1 192.168.1.5 .'
    assert.deepEqual(parseRoutes(line), ['10.0.0.0/8', 'fd00:1::/64', '192.168.1.5/32'])
  })

  test('list a range once for each device, although Docker gives a bridge two IPv6 routes', () => {
    const input = [
      'fd00:1::/64 dev br-1 proto kernel metric 256 pref medium',
      'fd00:1::/64 dev br-1 metric 1024 pref medium',
      '10.5.0.0/24 dev br-1 proto kernel scope link src 10.5.0.1',
      '10.5.0.0/24 via 192.168.1.1 dev eth0',
    ].join('\n')
    const line = execFileSync('awk', [ROUTES_AWK], { input, encoding: 'utf8' }).trim()
    assert.deepEqual(parseRoutes(line), ['fd00:1::/64', '10.5.0.0/24', '10.5.0.0/24'])
  })

  test('come in one line with its DNS options', () => {
    const resolvConf = 'nameserver 10.0.0.2\n# options debug\noptions ndots:5 edns0\noptions rotate'
    const options = execFileSync('awk', [OPTIONS_AWK], { input: resolvConf, encoding: 'utf8' })
    const env = { ...process.env, options }
    const input = '10.5.0.0/24 dev eth0'
    const line = execFileSync('awk', [ROUTES_AWK], { input, env, encoding: 'utf8' }).trim()
    assert.deepEqual(parseDnsOptions(line), ['ndots:5', 'edns0', 'rotate'])
    assert.deepEqual(parseRoutes(line), ['10.5.0.0/24'])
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
