import assert from 'node:assert/strict'
import { test } from 'node:test'
import { findClosedPort } from '../../../src/operations/routes/check-listening.ts'

const ROUTE = { scheme: 'https', name: 'a.test', path: '', port: 80 } as const

const judge = (address: string, port = 80, protocol = 'tcp'): string =>
  findClosedPort('web', [ROUTE], [{ address, port, protocol }]) ?? ''

test('a routed port counts as open only if the proxy can connect to it', () => {
  for (const address of ['0.0.0.0', '::', '10.0.0.2']) assert.equal(judge(address), '')
  for (const address of ['127.0.0.1', '::1']) assert.match(judge(address), /listen at 0.0.0.0/)
  assert.match(judge('::', 81), /not listen on port 80, but on 81$/)
  assert.match(judge('::', 80, 'udp'), /not listen on port 80$/)
})
