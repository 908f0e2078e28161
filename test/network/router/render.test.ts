import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { toReverseZones, toZoneFileName } from '../../../src/network/router/dns-names.ts'
import { orderAttempts } from '../../../src/network/router/render-balancing.ts'
import type { RouterConfig, RouterNetwork } from '../../../src/network/router/router-config.ts'
import { packChangedFiles, renderRouterFiles } from '../../../src/network/router/router-files.ts'

const UPLINK = {
  network: 'serfnode',
  address: '172.18.127.255',
  gateway: '172.18.0.1',
  subnet: '172.18.0.0/16',
  node: '172.18.128.0',
}
const ABSENT: RouterNetwork = {
  name: 'shop_default',
  subnet: '10.210.0.0/24',
  subnet6: 'fd00::/64',
  address: { ipv4: '10.210.0.2', ipv6: 'fd00::2' },
  transit: { ipv4: '10.210.0.3' },
  hostLocal: ['10.210.0.1', '10.210.0.240/28'],
}
const NETWORK = { ...ABSENT, dockerId: 'abc' }

const render = (parts: Partial<RouterConfig>) =>
  renderRouterFiles({ networks: [NETWORK], virtualAddresses: [], views: [], ...parts }, UPLINK)
const peerWith = (...addresses: string[]) => ({ peers: [{ publicKey: 'key', addresses }] })
const linesOf = (kind: string, text = ''): string[] =>
  text.split('\n').filter((line) => line.startsWith(kind))

describe("the router's files", () => {
  test('route to another host only addresses that it can have', () => {
    const foreign = ['10.210.0.1', '10.210.0.241', '172.18.0.1', '8.8.8.8', '10.210.0.0/24']
    const { addresses } = render({ tunnel: peerWith('10.210.0.9', 'FD00:0::9', ...foreign) })
    assert.deepEqual(linesOf('remote', addresses), [
      'remote 10.210.0.9 10.210.0.2',
      'remote fd00::9 10.210.0.2',
    ])
  })

  test('give connections to a host with outdated routes the transit address as their source', () => {
    const rules = render({ masqueraded: ['10.210.0.9', '10.99.0.9', 'fd00::9'] })['rules.nft'] ?? ''
    assert.deepEqual(rules.match(/\S+ daddr \{.*snat.*/g), [
      'ip daddr { 10.210.0.9 } snat ip to 10.210.0.3',
    ])
  })

  test('rewrite no packet on a lone host without a port table, since a rootless engine may not', () => {
    assert.doesNotMatch(render({})['rules.nft'] ?? '', /addr set /)
  })

  test('return the answers to stand-ins on an engine with a port table, also while its update fails', () => {
    const config = { networks: [NETWORK], virtualAddresses: [], views: [] }
    const files = renderRouterFiles(config, { ...UPLINK, allowsTable: true })
    assert.match(files['rules.nft'] ?? '', /daddr set 192\.88\.99\.4/)
  })

  test('route the addresses of a network that this host lacks, but hold none of them', () => {
    const { addresses, backends } = render({
      networks: [ABSENT],
      virtualAddresses: ['10.210.0.5', '240.77.0.1'].map((address) => ({
        address,
        backends: ['10.210.0.9'],
      })),
      tunnel: peerWith('10.210.0.9'),
    })
    assert.equal(addresses, 'own 172.18.127.255 172.18.127.255\nremote 10.210.0.9 -\n')
    assert.equal(backends, '240.77.0.1 10.210.0.9\n')
  })

  test('have each backend once, and none of the other family', () => {
    const backends = ['10.210.0.9', 'fd00::9', '10.210.0.9']
    const files = render({ virtualAddresses: [{ address: '10.210.0.5', backends }] })
    assert.equal(files['backends'], '10.210.0.5 10.210.0.9\n')
  })

  test('take no text for an address, and no name for a setting', () => {
    const bad = '10.210.0.9\n#end\nINJECTED'
    const records = [
      { name: 'web', addresses: [bad] },
      { name: 'x"\ninclude: /etc/passwd', addresses: ['10.210.0.9'] },
    ]
    const files = render({
      networks: [
        { ...NETWORK, name: bad, transit: { ipv4: bad }, hostLocal: [bad] },
        { ...NETWORK, subnet: bad, subnet6: bad },
        { ...NETWORK, address: { ipv4: bad } },
      ],
      virtualAddresses: [bad, '10.210.0.5'].map((address) => ({ address, backends: [bad] })),
      views: [
        {
          clients: [bad, '10.210.0.9'],
          records,
          overrides: [{ clients: [bad, '10.210.0.9'], records }],
          pointers: [{ address: bad, name: 'web' }],
          otherNames: 'forward',
        },
      ],
      tunnel: peerWith(bad),
      masqueraded: [bad],
    })
    assert.doesNotMatch(Object.values(files).join(''), /INJECTED|#end|include:/)
  })

  test('accept from a network only what stays within its subnet', () => {
    const rules = (render({})['rules.nft'] ?? '').split('\n').map((line) => line.trim())
    assert.deepEqual(
      rules.filter((rule) => rule.startsWith('iifname "@10.210.0.2@"')),
      [
        'iifname "@10.210.0.2@" ip saddr 10.210.0.0/24 ip daddr 10.210.0.0/24 accept',
        'iifname "@10.210.0.2@" ip6 saddr fd00::/64 ip6 daddr fd00::/64 accept',
      ],
    )
  })

  test('deny all other names only to the clients of a view that asks for it', () => {
    const views = (['forward', 'refuse', 'nxdomain'] as const).map((otherNames, index) => ({
      clients: [`10.210.0.1${index}`],
      records: [],
      pointers: [],
      otherNames,
    }))
    const closed = render({ views })['views.conf']?.match(
      /(?<=access-control-tag: )\S+(?=.*closed)/g,
    )
    assert.deepEqual(closed, ['10.210.0.12/32'])
  })

  test('are sent only if they changed', () => {
    const input = packChangedFiles({ a: '1\n', b: '2\n', c: '' }, { a: '1\n', b: '1\n' })
    assert.equal(input, '#file b\n2\n#file c\n#end\n')
  })
})

describe('the attempts of a connection', () => {
  const hosts = new Map([
    ['a1', 'a'],
    ['a2', 'a'],
    ['b1', 'b'],
  ])

  test('go to hosts that it has not tried', () => {
    assert.deepEqual(orderAttempts(['a1', 'a2', 'b1', 'local'], 0, hosts), ['a1', 'b1', 'local'])
    assert.deepEqual(orderAttempts(['a1', 'a2', 'local'], 0, hosts), ['a1', 'local', 'a2'])
  })

  test('go round the backends of one host, at most three', () => {
    assert.deepEqual(orderAttempts(['1', '2', '3', '4'], 3, hosts), ['4', '1', '2'])
    assert.deepEqual(orderAttempts(['1'], 0, hosts), ['1'])
  })
})

describe('DNS names', () => {
  test('have each special byte escaped', () => {
    assert.equal(toZoneFileName('my_db-1.shop'), 'my_db-1.shop.')
    assert.equal(toZoneFileName('a b;é'), 'a\\032b\\059\\195\\169.')
  })

  test('cannot have an empty or a long label, or be too long', () => {
    for (const name of ['', 'a..b', '.a', 'a'.repeat(64), 'a.'.repeat(127).concat('a')])
      assert.equal(toZoneFileName(name), undefined, name)
  })

  test('of the reverse zones cover a range exactly', () => {
    assert.deepEqual(toReverseZones('10.210.0.0/24'), ['0.210.10.in-addr.arpa.'])
    assert.deepEqual(toReverseZones('10.210.2.0/23'), [
      '2.210.10.in-addr.arpa.',
      '3.210.10.in-addr.arpa.',
    ])
    assert.deepEqual(toReverseZones('fd00:a::/32'), ['a.0.0.0.0.0.d.f.ip6.arpa.'])
  })
})
