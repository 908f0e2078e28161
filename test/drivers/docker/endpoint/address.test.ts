import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  formatEngineAddress,
  parseEngineAddress,
} from '../../../../src/drivers/docker/endpoint/address.ts'

describe('the address of an engine', () => {
  // The Docker CLI parses these the same way.
  const cases: [string, ReturnType<typeof parseEngineAddress>, string?][] = [
    ['unix:///run/x.sock', { type: 'unix', path: '/run/x.sock' }],
    ['unix://', { type: 'unix', path: '/var/run/docker.sock' }, 'unix:///var/run/docker.sock'],
    ['tcp://10.0.0.5:2376', { type: 'tcp', host: '10.0.0.5', port: 2376 }],
    ['tcp://10.0.0.5', { type: 'tcp', host: '10.0.0.5', port: 2375 }, 'tcp://10.0.0.5:2375'],
    ['tcp://', { type: 'tcp', host: 'localhost', port: 2375 }, 'tcp://localhost:2375'],
    ['h1:80', { type: 'tcp', host: 'h1', port: 80 }, 'tcp://h1:80'],
    ['tcp://[::1]:99', { type: 'tcp', host: '::1', port: 99 }],
    ['ssh://h1', { type: 'ssh', host: 'h1' }],
    ['ssh://ops@h1:2222', { type: 'ssh', host: 'h1', user: 'ops', port: 2222 }],
    ['ssh://h1/run/x.sock', { type: 'ssh', host: 'h1', socket: '/run/x.sock' }],
    ['ssh://[::1]/', { type: 'ssh', host: '::1' }, 'ssh://[::1]'],
  ]
  for (const [text, address, formatted = text] of cases) {
    test(`is parsed from ${text} and formatted again`, () => {
      assert.deepEqual(parseEngineAddress(text), address)
      assert.equal(formatEngineAddress(address), formatted)
    })
  }

  test('is refused if it is invalid, or could inject an ssh option or command', () => {
    const invalid = [
      'ssh://-oProxyCommand=x',
      'ssh://-oProxyCommand%3Dx@h1',
      'ssh://h1/x;reboot',
      'ssh://h1/$(reboot)',
      'ssh://h1?x=1',
      'ssh://',
      'npipe:////./pipe/x',
      'tcp://h1:2375/path',
      'tcp://h1:nonsense',
    ]
    for (const text of invalid)
      assert.throws(() => parseEngineAddress(text), { code: 'bad-address' }, text)
  })

  test('is refused with a password, which the error does not repeat', () => {
    for (const address of ['h1', 'h1:nonsense']) {
      assert.throws(
        () => parseEngineAddress(`ssh://ops:hunter2:x@${address}`),
        (error: Error) =>
          /ssh:\/\/ops:\.\.\.@h1/.test(error.message) && !/hunter/.test(error.message),
      )
    }
  })
})
