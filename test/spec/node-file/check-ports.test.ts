import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { load } from '../load.ts'

describe('the ports of children', () => {
  test('a child on port 53 turns off DNS, with a single warning', async () => {
    const children = 'children: {a: {image: x, ports: [22]}, b: {image: x, expose: [53/udp, 53]}}'
    const { settings, warnings } = await load(children)
    assert.equal(settings.dns, false)
    assert.deepEqual(warnings, [
      '/app/serfnode.yml:1:63: children.b.expose[0]: DNS is off: child "b" has port 53; cluster names are in the hosts file only',
    ])
    const disabled = await load(children, { env: { SERFNODE_DNS: 'off' } })
    assert.deepEqual([disabled.settings.dns, disabled.warnings], [false, []])
    const hostPortOnly = await load('children: {a: {image: x, ports: ["53:5353"]}}')
    assert.deepEqual([hostPortOnly.settings.dns, hostPortOnly.warnings], [true, []])
  })

  test('the peer channel moves to the next port if a child or gossip uses its default', async () => {
    const child = 'children: {a: {image: x, ports: ["7947"], expose: [7949]}}'
    const { settings } = await load(child, { env: { SERF_PORT: '7948' } })
    assert.deepEqual([settings.peer_port, settings.given_ports], [7950, ['serf_port']])
    const defaults = (await load('')).settings
    assert.deepEqual(
      [defaults.peer_port, defaults.given_ports, defaults.reach],
      [7947, [], undefined],
    )
    await assert.rejects(load('serfnode: {peer_port: 7947}\n'.concat(child)), /SERFNODE_PEER_PORT/)
  })

  test('two children that declare the same port cause a warning', async () => {
    const text = 'children:\n  a: {image: x, ports: ["1:80"]}\n  b: {image: x, expose: 80}\n'
    const { warnings } = await load(text)
    assert.deepEqual(warnings, [
      '/app/serfnode.yml:3:25: children.b.expose: "a" has port 80/tcp too; children share a network, so only one of them can listen on it',
    ])
  })
})
