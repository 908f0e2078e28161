import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readHostSettings, writeHostSettings } from '../../../src/scheduler/host-settings.ts'
import { planSettings } from '../../../src/scheduler/ingress/plan-settings.ts'
import { readIngressSettings } from '../../../src/scheduler/ingress/settings.ts'
import { INVALID_DIRECTORY } from '../../../src/spec/ingress/settings.ts'
import { PROXY_SERVICE } from '../../../src/spec/ingress/system-project.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { createSimulation } from '../simulation.ts'

const DEFAULTS = { ports: { http: 80, https: 443 }, hasIpv6: false }

const open = () => {
  const sim = createSimulation(1)
  sim.up('h1', { web: spec({ host: { PortBindings: { '80/tcp': [{ HostPort: '80' }] } } }) })
  const { table, view } = sim.host('h1')
  const set = async (changes: Record<string, string>) =>
    (await planSettings(table, changes, view!.state))(table)
  return { table, set }
}

test('the settings of ingress are stored apart from those that restart a node', async () => {
  const { table, set } = open()
  const changes = {
    acme_directory: 'https://ca.test:14000/dir',
    acme_email: 'ops@example.com',
    ingress_ports: '8080,8443',
    ingress_ipv6: 'on',
    floating_address: '192.168.1.50',
    trusted_proxies: 'proxy-protocol:10.0.0.5, 2001:DB8::1/32',
  }
  await set(changes)
  assert.deepEqual(readHostSettings(table), {})
  // As an older host does it.
  writeHostSettings(table, { log_level: 'debug' })
  assert.deepEqual(readIngressSettings(table), {
    acmeDirectory: 'https://ca.test:14000/dir',
    acmeEmail: 'ops@example.com',
    ports: { http: 8080, https: 8443 },
    hasIpv6: true,
    floatingAddress: '192.168.1.50',
    trustedProxies: { ranges: ['10.0.0.5/32', '2001:db8::/32'], via: 'proxy-protocol' },
  })
  await set(Object.fromEntries(Object.keys(changes).map((name) => [name, ''])))
  assert.deepEqual(readIngressSettings(table), DEFAULTS)
})

test('a bad value or a taken port is refused by name, and nothing is stored', async () => {
  const { table, set } = open()
  const refusals: [name: string, values: string[], cause: string][] = [
    ['acme_directory', ['http://ca.test', 'https://me:pw@ca.test/', 'staging'], 'expected'],
    ['acme_ca', ['root.pem'], 'expected'],
    ['acme_ca', ['-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----'], '.*damaged'],
    ['acme_email', ['ops', 'a@b.test,c@d.test'], 'expected'],
    ['ingress_ports', ['81', '81,81', '0,443', '81,65536'], 'expected'],
    ['ingress_ports', ['7946,443', '81,53'], 'the node itself uses'],
    ['ingress_ports', ['80,8443'], 'shop/web publishes port 80'],
    ['ingress_ports', ['81,9380'], 'metrics_publish has port 9380'],
    ['ingress_ipv6', ['maybe'], 'expected'],
    ['floating_address', ['10.0.0.5/24', 'fd00::1', '127.0.0.2', '224.0.0.1'], 'expected'],
    [
      'trusted_proxies',
      [
        'lb.test',
        '10.0.0.0/33',
        'proxy-protocol:',
        '10.0.0.1\nbind',
        '10/8',
        'tunnel',
        'proxy-protocol:shop/tunnel',
      ],
      'expected',
    ],
    ['default_certificate', ['a.test/x', '10.0.0.1', 'a b'], 'expected'],
  ]
  for (const [name, values, cause] of refusals) {
    for (const value of values) {
      const message = RegExp(`^${name}: ${cause}`)
      await assert.rejects(set({ metrics_publish: '9380', [name]: value }), { message }, value)
    }
  }
  assert.deepEqual([readIngressSettings(table), readHostSettings(table)], [DEFAULTS, {}])
})

test("the proxies' own ports and UDP ports are free for ingress_ports, and a reset is checked too", async () => {
  const { table, view } = createSimulation(1).host('h1')
  const publishing = (port: string) => ({
    spec: spec({ host: { PortBindings: { [port]: [{ HostPort: port.split('/')[0]! }] } } }),
  })
  const services = new Map([
    [PROXY_SERVICE, publishing('8080/tcp')],
    ['shop/quic', publishing('8443/udp')],
    ['shop/web', publishing('80/tcp')],
  ])
  const plan = (changes: Record<string, string>) =>
    planSettings(table, changes, { ...view?.state, services } as never)
  await plan({ ingress_ports: '8080,8443' })
  await plan({ ingress_ipv6: 'on' })
  await assert.rejects(plan({ ingress_ports: '' }), /shop\/web publishes port 80/)
})

test('an invalid stored directory does not mean the public authority', () => {
  const { table } = open()
  for (const stored of ['ftp://ca.test', '', 5, null, {}]) {
    table.put('setting/acme_directory', stored)
    assert.equal(readIngressSettings(table).acmeDirectory, INVALID_DIRECTORY)
  }
})
