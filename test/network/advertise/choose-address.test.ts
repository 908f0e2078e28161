import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  chooseAddress,
  chooseBindAddress,
  locateAddress,
} from '../../../src/network/advertise/host-address/choose-address.ts'
import { hostWith } from '../../support/host-network.ts'

const PUBLIC = '203.0.113.2/24'
const VPN = { address: '10.8.0.2', network: '10.8.0.0/24' }
const at = (address: string) => ({ address, local: address })
const awaiting = { preferred: VPN, isAwaited: true }

describe('the address of a host', () => {
  test('is that of the route to the other hosts if none is preferred', () => {
    const host = hostWith([PUBLIC, '10.8.0.2/24'], { routed: '10.8.0.2' })
    const inputs = { preferred: undefined, isAwaited: true }
    assert.deepEqual(chooseAddress(host, inputs), at('10.8.0.2'))
    assert.equal(chooseAddress(hostWith([]), inputs), undefined)
  })

  test('stays the preferred one whatever the routes say, and follows DHCP in its network', () => {
    assert.deepEqual(chooseAddress(hostWith([PUBLIC, '10.8.0.2/24']), awaiting), at('10.8.0.2'))
    assert.deepEqual(chooseAddress(hostWith([PUBLIC, '10.8.0.9/24']), awaiting), at('10.8.0.9'))
  })

  test('waits for an interface that is away, unless nobody knows the node by it', () => {
    const host = hostWith([PUBLIC])
    assert.deepEqual(chooseAddress(host, awaiting), { ...at('10.8.0.2'), isAway: true })
    assert.deepEqual(chooseAddress(host, { ...awaiting, isAwaited: false }), at('203.0.113.2'))
  })

  test('moves to another interface on which hosts answer, but never from private to public', () => {
    const restored = hostWith([PUBLIC, '10.1.0.7/32'], { answered: '10.1.0.7' })
    assert.deepEqual(chooseAddress(restored, awaiting), at('10.1.0.7'))
    const exposed = hostWith([PUBLIC], { answered: '203.0.113.2' })
    assert.equal(chooseAddress(exposed, awaiting)?.isAway, true)
    const preferred = { address: '198.51.100.2', network: '198.51.100.2/32' }
    assert.deepEqual(chooseAddress(exposed, { preferred, isAwaited: true }), at('203.0.113.2'))
  })

  test('behind 1:1 NAT is the public one, but not on a clone with another private one', () => {
    const preferred = { address: '198.51.100.2', local: '10.0.0.2', network: '10.0.0.0/24' }
    const on = (cidr: string) => chooseAddress(hostWith([cidr]), { preferred, isAwaited: true })
    assert.deepEqual(on('10.0.0.2/24'), { address: '198.51.100.2', local: '10.0.0.2' })
    assert.deepEqual(on('10.0.0.3/24'), at('10.0.0.3'))
    assert.equal(on('172.31.0.5/20')?.isAway, true)
  })

  test('that was chosen while its VPN was down moves to the VPN when that is up', () => {
    const preferred = { address: '10.8.0.2', local: '203.0.113.2', network: '203.0.113.0/24' }
    const on = (...cidrs: string[]) =>
      chooseAddress(hostWith(cidrs), { preferred, isAwaited: true })!
    assert.equal(chooseBindAddress(on(PUBLIC), undefined, true), undefined)
    assert.deepEqual(on(PUBLIC, '10.8.0.2/24'), at('10.8.0.2'))
  })

  test('from SERF_IP is away only if the host has had it', () => {
    assert.deepEqual(
      locateAddress(hostWith(['10.8.0.2/24']), '10.8.0.2', undefined),
      at('10.8.0.2'),
    )
    assert.deepEqual(locateAddress(hostWith([PUBLIC]), '10.8.0.2', undefined), {
      address: '10.8.0.2',
    })
    assert.equal(locateAddress(hostWith([PUBLIC]), '10.8.0.2', VPN).isAway, true)
  })
})

describe("the cluster's ports", () => {
  test('by default listen at a private address only, and on an upgraded host everywhere', () => {
    for (const address of ['10.8.0.2', '172.31.0.2', '192.168.0.2', '100.100.0.2']) {
      assert.equal(chooseBindAddress(at(address), undefined, true), address)
      assert.equal(chooseBindAddress(at(address), undefined, false), undefined)
    }
    assert.equal(chooseBindAddress(at('203.0.113.2'), undefined, true), undefined)
  })

  test('follow the setting, behind NAT at the address of the interface', () => {
    assert.equal(chooseBindAddress(at('10.8.0.2'), 'all', true), undefined)
    const translated = { address: '198.51.100.2', local: '10.0.0.2' }
    assert.equal(chooseBindAddress(translated, 'address', false), '10.0.0.2')
  })
})
