import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createTunnelChecks, type Divert } from '../../../src/network/tunnel/tunnel-checks.ts'
import { key } from './fixtures.ts'

const TARGET = { hostId: 'h2', address: '192.0.2.2', port: 7840, publicKey: key(2) }

/** `results` is by command. */
const setUp = (results: Record<string, string>, changes = {}) => {
  const commands: string[] = []
  const run = async (command: string | number) => {
    commands.push(`${command}`)
    return results[command]
  }
  const target = () => ({ ...TARGET, transits: ['10.210.0.2'], ...changes })
  return { ...createTunnelChecks(run, 'h1', target), commands }
}

const divert: Divert = (length, onDatagram) => {
  onDatagram(Buffer.alloc(length))
  return () => {}
}

describe('the checks of a tunnel', () => {
  test('tell a silent peer from a router that cannot be asked, and ask nothing without a route', async () => {
    const idle = [setUp({}, { transits: [] }), setUp({}, { transits: undefined })]
    const echoes = [setUp({ ping: 'no' }), setUp({}), ...idle].map(({ echo }) => echo())
    assert.deepEqual(await Promise.all(echoes), ['silent', undefined, 'unrouted', undefined])
    assert.deepEqual(
      idle.flatMap(({ commands }) => commands),
      [],
    )
  })

  test('notice an overdue handshake, but not a clock that was set', async () => {
    const echoes = ['125', '140', '4000', '-50'].map((age) => setUp({ ping: 'yes', age }).echo())
    assert.deepEqual(await Promise.all(echoes), [
      'answered',
      'no-handshake',
      'answered',
      'answered',
    ])
  })

  test('read the handshake again only when it is due', async () => {
    const { echo, commands } = setUp({ ping: 'yes', age: '3' })
    await echo()
    await echo()
    assert.deepEqual(commands, ['ping', 'age', 'ping'])
  })

  test('call a trial dropped only if the ping over TCP was answered and the one over UDP was not', async () => {
    const trial = (ping: string, send: string) => setUp({ ping, send }).tryUdp(divert)
    assert.deepEqual(
      await Promise.all([
        trial('yes', 'udp'),
        trial('no', 'yes'),
        trial('no', 'no'),
        trial('yes', 'yes'),
      ]),
      ['passed', 'dropped', undefined, undefined],
    )
  })
})
