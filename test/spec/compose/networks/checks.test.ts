import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { LINK_RANGE } from '../../../../src/network/router/router-config.ts'
import { checkProject } from '../../../../src/operations/up/request.ts'
import { RESERVED_RANGE } from '../../../../src/spec/compose/networks/check-subnets.ts'
import { ConfigError } from '../../../../src/spec/yaml/config-error.ts'
import { loadProject } from '../load-project.ts'

/** `web` is in line 2, `db` in line 3, and the network `n` in line 5. */
const problemsOf = async ({ web = 'networks: [n]', db = '', n = '', more = '' }) => {
  const text = `services:\n  web: {image: a, ${web}}\n  db: {image: b, ${db}}\nnetworks:\n  n: {${n}}\n${more}`
  try {
    checkProject(await loadProject(text))
    return ''
  } catch (error) {
    assert.ok(error instanceof ConfigError, String(error))
    return error.problems.map(({ line, message }) => `${line} ${message}`).join('\n')
  }
}

type File = Parameters<typeof problemsOf>[0]

const pools = (...entries: string[]): string =>
  `ipam: {config: [${entries.map((entry) => `{${entry}}`)}]}`

const SUBNET = 'subnet: 172.28.0.0/24'
const n = pools(SUBNET)
const at = (address: string): string => `networks: {n: {ipv4_address: ${address}}}`
const JOINS = 'network_mode: "service:db"'

describe('network keys that cannot work are refused with their line:', () => {
  const cases: [File, RegExp][] = [
    [{ web: 'networks: [m]' }, /^2 .*networks: m is not defined/],
    [{ n: 'name: host' }, /^5 .*use network_mode: host/],
    [{ n: 'name: serfnode' }, /^5 .*choose another name/],
    [{ n: 'name: "a b"' }, /^5 .*cannot name a network/],
    [{ n: 'x-serfnode: {subnet_pool: 10.0.0.0/28}' }, /^5 .*at least \/24/],
    [{ n: pools('subnet: 172.28.0.0') }, /^5 .*subnet: found "172.28.0.0", expected a range/],
    [{ n: pools('subnet: 172.28.0.0/30') }, /^5 .*no room .* a \/28 holds/],
    [{ n: pools('subnet: 10.0.0.0/7') }, /^5 .*use a \/8 at most/],
    [{ n: pools('subnet: 240.77.1.0/24') }, /^5 .*subnet: .*overlaps 240.77.0.0\/16/],
    [{ n: 'x-serfnode: {subnet_pool: 240.0.0.0/8}' }, /^5 .*subnet_pool: .*overlaps 240.77/],
    [{ more: 'x-serfnode: {subnet_pool: 240.0.0.0/8}' }, /^6 .*subnet_pool: .*overlaps 240.77/],
    [{ web: 'ports: ["[fe80::1%eth0]:80:80"]' }, /^2 .*ports: .*fe80::1%eth0.* interface/],
    [{ n: pools('gateway: 172.28.0.1') }, /^5 .*gateway: needs a subnet/],
    [{ n: pools(`${SUBNET}, ip_range: 172.28.0.0/16`) }, /^5 .*ip_range: .* is outside/],
    [{ n: pools(`${SUBNET}, aux_addresses: {a: x}`) }, /^5 .*aux_addresses.a: found "x"/],
    [{ n: pools(SUBNET, 'subnet: 172.29.0.0/24') }, /^5 .*config.1.subnet: .*only one IPv4/],
    [{ n, more: `  default: {${pools('subnet: 172.28.0.0/16')}}` }, /^5 .*overlaps .* default/],
    [{ web: 'networks: [n, default]', n: 'name: shop_default' }, /^2 .*n is the network/],
    [{ web: at('172.28.0.5') }, /^2 .*needs an IPv4 subnet; add one to networks.n.ipam/],
    [{ n, web: at('"fd00::5"') }, /^2 .*expected an IPv4 address/],
    [{ n, web: at('172.29.0.5') }, /^2 .*is outside 172.28.0.0\/24/],
    [{ n, web: at('172.28.0.1') }, /^2 .*is the gateway/],
    [{ n, web: at('172.28.0.255') }, /^2 .*is the broadcast address/],
    [{ n, web: at('172.28.0.5'), db: at('172.28.0.5') }, /^3 .*already the address of web/],
    [{ n, web: `${at('172.28.0.5')}, scale: 2` }, /^2 .*the service has 2 replicas/],
    [{ n, web: `${at('172.28.0.5')}, deploy: {mode: global}` }, /^2 .*has mode: global/],
    [{ n, web: 'networks: {n: {ipv6_address: "fd00::5"}}' }, /^2 .*needs an IPv6 subnet/],
    [{ web: 'networks: {n: {mac_address: x}}' }, /^2 .*expected a MAC address/],
    [{ web: 'dns: [dns.example.org]' }, /^2 .*dns.0: .*expected an IP address/],
    [{ web: 'network_mode: "service:vpn"' }, /^2 .*network_mode: vpn is not a service/],
    [{ web: 'links: ["vpn:a"]' }, /^2 .*links: vpn is not a service/],
    [{ web: JOINS, db: 'pid: "service:web"' }, /^2 .*cycle: web -> db -> web/],
    [{ web: JOINS, db: 'deploy: {mode: global}' }, /^2 .*both or neither/],
    [{ web: JOINS, db: 'scale: 0' }, /^2 .*db has no replica/],
    [{ web: `${JOINS}, ports: ["80:80"]` }, /^2 .*ports: cannot be combined .*move it to db/],
    [{ web: `${JOINS}, dns: [9.9.9.9]` }, /^2 .*dns: cannot be combined/],
    [{ web: 'network_mode: host, mac_address: "02:00:00:00:00:01"' }, /^2 .*cannot be combined/],
  ]
  for (const [file, expected] of cases) {
    test(JSON.stringify(file), async () => {
      const problems = await problemsOf(file)
      assert.match(problems, expected)
      assert.doesNotMatch(problems, /\n/)
    })
  }
})

test("the reserved range is the router's", () => assert.equal(RESERVED_RANGE, LINK_RANGE))

describe('network keys that work are accepted:', () => {
  const cases: File[] = [
    { n: 'external: true', web: at('192.168.1.5') },
    { n: pools('subnet: 172.28.0.0/29') },
    { n: pools(`${SUBNET}, gateway: 172.28.0.254`), web: at('172.28.0.1') },
    { n: `enable_ipv6: true, ${pools(SUBNET, 'subnet: "fd00::/64"')}` },
    { n: `driver: macvlan, ${pools('subnet: 192.168.1.0/30', SUBNET)}` },
    { web: 'network_mode: host, dns: [9.9.9.9], hostname: a' },
    { web: `${JOINS}, scale: 2, dns_search: [a]` },
    { web: 'ports: ["53:53/udp"], scale: 2' },
  ]
  for (const file of cases)
    test(JSON.stringify(file), async () => assert.equal(await problemsOf(file), ''))
})
