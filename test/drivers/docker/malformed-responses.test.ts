import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { describe, test } from 'node:test'
import { readAll } from '../../../src/drivers/docker/transport/connection.ts'
import {
  catchDockerError,
  chunk,
  chunked,
  errorKind,
  http,
  malformed,
  withFakeEngine,
} from './fake-engine.ts'

describe('a faulty response', () => {
  const cases: [string, string, string, boolean][] = [
    ['JSON truncated by a closed connection', 'HTTP/1.1 200 OK\r\n\r\n{"ID":', 'malformed', true],
    ['truncated JSON with a matching length', http(200, '{"ID":'), 'malformed', true],
    [
      'a body shorter than its length',
      'HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{"ID":',
      'closed',
      true,
    ],
    ['chunks without an end', chunked('{"ID":"a"}'), 'closed', true],
    ['a broken chunk', `${chunked('{"ID":"a"')}zz\r\n`, 'closed', true],
    ['no response at all', '', 'closed', true],
    ['something that is not HTTP', '+OK POP3 ready\r\n', 'malformed', false],
    ['HTML', http(200, '<html>'), 'malformed', true],
    ['an empty body', http(200, ''), 'malformed', true],
    ['an array instead of an object', http(200, '[]'), 'malformed', false],
    ['a missing field', http(200, '{"ID":"a","Name":"b"}'), 'malformed', false],
    [
      'a field of another type',
      http(200, '{"ID":"a","Name":"b","ServerVersion":1}'),
      'malformed',
      false,
    ],
  ]
  for (const [description, bytes, code, retryable] of cases) {
    test(`${description} is ${code}`, () =>
      withFakeEngine(
        (socket) => socket.end(bytes),
        async ({ docker }) => {
          const error = await catchDockerError(docker.info())
          assert.deepEqual(errorKind(error), { code, retryable }, error.message)
          assert.match(error.message, /^read the engine's system information: ./)
        },
      ))
  }

  test('the error names a missing field', () =>
    withFakeEngine(
      (socket) =>
        socket.end(http(200, '{"Id":"a","Name":"/b","Created":"","Image":"","State":{}}')),
      async ({ docker }) => {
        const { message } = await catchDockerError(docker.inspectContainer('b'))
        assert.equal(message, 'inspect container b: State.Status is missing')
      },
    ))

  test('the error names a field of the wrong type', () =>
    withFakeEngine(
      (socket) => socket.end(http(200, '{"Id":"a","Config":[]}')),
      async ({ docker }) => {
        const { message } = await catchDockerError(docker.inspectImage('b'))
        assert.equal(message, 'inspect image b: expected Config to be object, got array')
      },
    ))

  test('a server whose ping has no API version is not an engine', () =>
    withFakeEngine(
      () => assert.fail('a request was sent after the failed ping'),
      async ({ docker }) => {
        assert.deepEqual(errorKind(await catchDockerError(docker.info())), {
          code: 'malformed',
          retryable: false,
        })
      },
      { apiVersion: () => 'none' },
    ))

  test('a body over the size limit is not read further', async () => {
    let bytesRead = 0
    const endless = async function* () {
      for (;;) {
        bytesRead += 1000
        yield Buffer.alloc(1000)
      }
    }
    const error = await catchDockerError(readAll(endless(), 'list containers', 5000))
    assert.deepEqual(errorKind(error), { code: 'malformed', retryable: false })
    assert.equal(bytesRead, 6000)
  })
})

test('null lists and maps become empty', () =>
  withFakeEngine(
    (socket, request) =>
      socket.end(
        http(
          200,
          request.includes('/json')
            ? '[{"Id":"a","Names":["/b"],"State":"running","Created":1,"Labels":null}]'
            : '{"Volumes":null}',
        ),
      ),
    async ({ docker }) => {
      const [container] = await docker.listContainers()
      assert.deepEqual(
        [container?.Labels, container?.Ports, container?.NetworkSettings.Networks],
        [{}, [], {}],
      )
      assert.deepEqual(await docker.listVolumes(), [])
    },
  ))

test('a response that arrives byte by byte is parsed as a whole', () =>
  withFakeEngine(
    async (socket) => {
      socket.setNoDelay(true)
      for (const byte of `${chunked(...'[{"Id":"é"}]')}0\r\n\r\n`) {
        await new Promise((resolve) => socket.write(byte, resolve))
      }
      socket.end(chunk(''))
    },
    async ({ docker }) => {
      const { message } = await catchDockerError(docker.listContainers())
      assert.equal(message, 'list containers: 0.Names is missing')
    },
  ))

test('a response truncated at any byte gives a DockerError and leaks no listener', async () => {
  const whole = http(200, '[{"Id":"a","Names":["/a"],"State":"running","Created":1}]')
  let end = 0
  const { signal } = new AbortController()
  await withFakeEngine(
    (socket) => socket.end(whole.slice(0, end)),
    async ({ docker }) => {
      for (; end < whole.length; end += 1) {
        const error = await catchDockerError(docker.exec('web', { cmd: ['true'], signal }))
        assert.ok(['closed', 'malformed'].includes(error.code), `at ${end}: ${error.message}`)
      }
      assert.equal((await docker.listContainers()).length, 1)
    },
  )
  assert.equal(getEventListeners(signal, 'abort').length, 0)
})

test('an archive response without file metadata is malformed', () =>
  withFakeEngine(
    (socket) => socket.end(http(200, 'tar')),
    async ({ docker }) => assert.rejects(docker.readFile('web', '/x'), malformed),
  ))

test('a truncated tar is malformed', () =>
  withFakeEngine(
    (socket) => {
      const stat = Buffer.from('{"name":"x","size":3,"mode":420,"linkTarget":""}').toString(
        'base64',
      )
      socket.end(http(200, 'x'.repeat(700), [`X-Docker-Container-Path-Stat: ${stat}`]))
    },
    async ({ docker }) => assert.rejects(docker.readFile('web', '/x'), malformed),
  ))
