import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parsePortConflict } from '../../../src/drivers/docker/diagnose.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'

const startError = (message: string) => new DockerError('server', 'start', { facts: { message } })

test('the conflicting host port is parsed from the messages of old and new engines', () => {
  const cases: [string, number | undefined][] = [
    ['driver failed: Bind for 0.0.0.0:7946 failed: port is already allocated', 7946],
    ['Error starting userland proxy: listen tcp4 0.0.0.0:80: bind: address already in use', 80],
    ['listen udp6 [::]:7946: bind: address already in use', 7946],
    ['failed to bind host port 0.0.0.0:53/tcp: address already in use', 53],
    ['failed to bind host port for 0.0.0.0:81:172.17.0.2:80/tcp: address already in use', 81],
    ['failed to bind host port for 0.0.0.0::172.17.0.2:80/tcp: address already in use', undefined],
    ['failed to listen on TCP socket: address already in use', undefined],
    ['Ports are not available: somebody has it', undefined],
  ]
  for (const [message, port] of cases)
    assert.equal(parsePortConflict(startError(message))?.port, port, message)
})

test('other errors are not port conflicts', () => {
  assert.equal(parsePortConflict(startError('no such image')), undefined)
  assert.equal(parsePortConflict(new Error('address already in use')), undefined)
})
