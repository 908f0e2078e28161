import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { renderWireGuardConfig, tunnelMtu } from '../../../src/network/tunnel/wireguard-config.ts'
import { key } from './fixtures.ts'

describe("WireGuard's configuration", () => {
  test('is empty without a tunnel, and has a safe MTU before the first measurement', () => {
    assert.equal(renderWireGuardConfig(undefined), '')
    assert.equal(renderWireGuardConfig({ peers: [] }), '# MTU = 1216\n')
  })

  test('sends keepalives only to peers to which something is routed', () => {
    const peers = [
      { publicKey: key(1), endpoint: '10.0.0.2:7840', addresses: ['10.210.0.9', 'fd00::/120'] },
      { publicKey: key(2), addresses: [], revision: 'a 1' },
    ]
    assert.deepEqual(renderWireGuardConfig({ peers, mtu: 1440 }).split('\n\n'), [
      '# MTU = 1440',
      `[Peer]\nPublicKey = ${key(1)}\nEndpoint = 10.0.0.2:7840\nPersistentKeepalive = 25\nAllowedIPs = 10.210.0.9\nAllowedIPs = fd00::/120`,
      `[Peer]\nPublicKey = ${key(2)}\n# Revision = "a 1"\n`,
    ])
  })

  test('leaves out what `wg` would refuse, or read as another line', () => {
    const peers = [
      { publicKey: `${key(1)}\nAllowedIPs = 0.0.0.0/0`, addresses: [] },
      { publicKey: `${'A'.repeat(42)}B=`, addresses: [] },
      {
        publicKey: key(2),
        endpoint: 'db.example:1',
        addresses: ['10.0.0.1\n[Peer]', '1.2.3.4/33'],
      },
      { publicKey: key(3), endpoint: '10.0.0.2:70000', addresses: [], revision: '\n[Peer]' },
    ]
    assert.deepEqual(renderWireGuardConfig({ peers }).split('\n\n').slice(1), [
      `[Peer]\nPublicKey = ${key(2)}`,
      `[Peer]\nPublicKey = ${key(3)}\n# Revision = "\\n[Peer]"\n`,
    ])
  })

  test('has an MTU that leaves room for the headers and the padding', () => {
    assert.deepEqual([1500, 1400, 1280].map(tunnelMtu), [1440, 1328, 1216])
  })
})
