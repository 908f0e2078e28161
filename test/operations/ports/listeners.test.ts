import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseListeners } from '../../../src/operations/ports/listeners.ts'
import { formatHostPort, portsCollide } from '../../../src/spec/service/host-ports.ts'

const row = (table: string, local: string, state: string): string =>
  `/proc/net/${table}:   0: ${local} 00000000:0000 ${state} 00000000:00000000 00:00000000 00000000     0        0 4711 1 0`

test("the kernel's tables give the listening sockets of both families", () => {
  const listeners = parseListeners([
    '/proc/net/tcp:  sl  local_address rem_address   st',
    row('tcp', '0100007F:1F90', '0A'),
    row('tcp', '0100007F:1F91', '01'),
    row('tcp', '0100007F:1F92', '07'),
    row('udp', '00000000:0035', '07'),
    row('tcp6', '00000000000000000000000001000000:0050', '0A'),
    row('tcp6', '0000000000000000FFFF00000100007F:0051', '0A'),
  ])
  assert.deepEqual(listeners.map(formatHostPort), [
    '127.0.0.1:8080',
    '0.0.0.0:53/udp',
    '[::1]:80',
    '127.0.0.1:81',
  ])
  assert.equal(listeners[0]?.inode, '4711')
})

test('ports collide unless their protocols or addresses keep them apart', () => {
  const collide = (a?: string, b?: string, protocol = 'tcp'): boolean =>
    portsCollide({ port: 53, protocol: 'tcp', address: a }, { port: 53, protocol, address: b })
  assert.deepEqual(
    [collide(undefined, '::1'), collide('0.0.0.0', '127.0.0.53'), collide('::1', '0::1')],
    [true, true, true],
  )
  assert.deepEqual(
    [collide('192.0.2.1', '127.0.0.53'), collide('0.0.0.0', '::1'), collide('::', '::', 'udp')],
    [false, false, false],
  )
})
