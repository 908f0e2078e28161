// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { before, describe, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { collectText, realEngine } from './real-engine.ts'

const { docker, prefix, create, run } = realEngine('inside')

describe('inside a container', () => {
  let id = ''
  before(async () => {
    id = await run('inside')
  })

  test('a command returns its stdout, stderr and exit code', async () => {
    const script = 'echo "$A $(id -u)"; echo oops >&2; exit 3'
    assert.deepEqual(
      await docker.exec(id, { cmd: ['sh', '-c', script], env: ['A=ä'], user: '1000' }),
      { exitCode: 3, stdout: 'ä 1000\n', stderr: 'oops\n' },
    )
  })

  test('a command receives its whole input, followed by EOF', async () => {
    const stdin = 'x'.repeat(1_000_000)
    const { stdout, exitCode } = await docker.exec(id, { cmd: ['cat'], stdin })
    assert.equal(exitCode, 0)
    assert.ok(stdout === stdin, `${stdout.length} bytes came back`)
  })

  test('a missing command exits with 126 or 127', async () => {
    const { exitCode } = await docker.exec(id, { cmd: ['/no/such/command'] })
    assert.ok(exitCode === 126 || exitCode === 127, String(exitCode))
  })

  test('a command that takes too long times out', async () => {
    const call = docker.exec(id, { cmd: ['sleep', '60'], timeoutMs: 200 })
    await assert.rejects(call, { code: 'timeout' })
  })

  test('a command whose output exceeds the limit is rejected', async () => {
    const call = docker.exec(id, { cmd: ['head', '-c', '9000000', '/dev/zero'] })
    await assert.rejects(call, { code: 'malformed', retryable: false })
  })

  test('output streams while the command runs, and an abort ends it', async () => {
    const stop = new AbortController()
    const { output } = await docker.execStream(id, {
      cmd: ['sh', '-c', 'echo one; sleep 60'],
      signal: stop.signal,
    })
    for await (const { data } of output) {
      assert.equal(data.toString(), 'one\n')
      stop.abort()
    }
    assert.ok(stop.signal.aborted)
    const { output: whole, exitCode } = await docker.execStream(id, { cmd: ['sh', '-c', 'exit 4'] })
    assert.equal(await collectText(whole), '')
    assert.equal(await exitCode(), 4)
  })

  test('a command sees its stdin close when the caller disconnects', async () => {
    const stop = new AbortController()
    const { output } = await docker.execStream(id, {
      cmd: ['sh', '-c', 'echo on; cat; echo alone >/tmp/told'],
      holdsStdin: true,
      signal: stop.signal,
    })
    for await (const { data } of output) {
      assert.equal(data.toString(), 'on\n')
      stop.abort()
    }
    await eventually(async () => {
      const { stdout } = await docker.exec(id, { cmd: ['cat', '/tmp/told'] })
      assert.equal(stdout, 'alone\n')
    })
    const ended = await docker.execStream(id, { cmd: ['sh', '-c', 'exit 4'], holdsStdin: true })
    assert.equal(await collectText(ended.output), '')
    assert.equal(await ended.exitCode(), 4)
  })
})

describe('files', () => {
  test('are written and read, whether or not the container is running', async () => {
    const id = await create('files')
    await docker.writeFiles(id, '/', [
      { name: 'me.json', content: '{"a":"ä"}', mode: 0o600, uid: 1000 },
      { name: 'opt/deep/er.txt', content: Buffer.from('deep'), mode: 0o644 },
    ])
    for (const started of [false, true]) {
      if (started) await docker.startContainer(id)
      assert.equal(await docker.readFile(id, '/me.json'), '{"a":"ä"}')
      assert.equal(await docker.readFile(id, '/opt/deep/er.txt'), 'deep')
      assert.equal(await docker.readFile(id, '/none'), undefined)
      assert.equal(await docker.readFile(id, '/none/none'), undefined)
    }
    const { stdout } = await docker.exec(id, { cmd: ['stat', '-c', '%a %u %g', '/me.json'] })
    assert.equal(stdout, '600 1000 1000\n')
  })

  test('are read through symlinks; directories, devices and large files are refused', async () => {
    const script =
      'echo here > /a; ln -s a /b; ln -s /b /c; ln -s loop /loop; ln -s none /d; truncate -s 1048577 /large; truncate -s 1048576 /fits; sleep 600'
    const id = await run('links', { Cmd: ['sh', '-c', script] })
    await eventually(async () => assert.equal(Boolean(await docker.readFile(id, '/fits')), true))
    assert.equal(await docker.readFile(id, '/c'), 'here\n')
    assert.equal(await docker.readFile(id, '/d'), undefined)
    assert.equal((await docker.readFile(id, '/fits'))?.length, 1 << 20)
    for (const path of ['/large', '/etc', '/', '/dev/null']) {
      await assert.rejects(docker.readFile(id, path), { code: 'bad-request' }, path)
    }
    await assert.rejects(docker.readFile(id, '/loop'))
    await assert.rejects(docker.readFile(`${prefix}-none`, '/a'), { code: 'not-found' })
    await assert.rejects(docker.writeFiles(id, '/none', []), { code: 'not-found' })
  })

  test('are copied from one container to another as an archive', async () => {
    const [from, to] = [await create('from'), await create('to')]
    await docker.writeFiles(from, '/srv', [{ name: 'a', content: 'x', mode: 0o644 }])
    await docker.putArchive(to, '/opt', await docker.getArchive(from, '/srv'))
    assert.equal(await docker.readFile(to, '/opt/srv/a'), 'x')
  })
})

describe('logs', () => {
  test('are separated by stream, and can be tailed and followed', async () => {
    // The engine reads the two streams concurrently, so the third line waits for the second.
    const script =
      'echo one; echo two >&2; until [ -e /go ]; do sleep 0.05; done; echo three; exec sleep 600'
    const id = await run('logs', { Cmd: ['sh', '-c', script] })
    await eventually(async () => assert.match(await collectText(docker.logs(id)), /two/))
    await docker.writeFiles(id, '/', [{ name: 'go', content: '', mode: 0o644 }])
    await eventually(async () => assert.match(await collectText(docker.logs(id)), /three/))
    const streams = { stdout: '', stderr: '' }
    for await (const { stream, data } of docker.logs(id)) streams[stream] += data
    assert.deepEqual(streams, { stdout: 'one\nthree\n', stderr: 'two\n' })
    assert.match(
      await collectText(docker.logs(id, { tail: 1, timestamps: true })),
      /^20\d\d-\S+ three\n$/,
    )
    const later = Date.now() / 1000 + 60
    assert.equal(await collectText(docker.logs(id, { since: later })), '')

    const followed = collectText(docker.logs(id, { follow: true, tail: 1 }))
    await docker.stopContainer(id, { timeoutS: 0 })
    assert.equal(await followed, 'three\n')
  })

  test('of a silent container can be followed until the abort', async () => {
    const id = await run('quiet')
    const signal = AbortSignal.timeout(300)
    assert.equal(await collectText(docker.logs(id, { follow: true, signal })), '')
  })

  test('of a container with a TTY are raw', async () => {
    const id = await run('tty', { Cmd: ['echo', 'hello'], Tty: true })
    await eventually(async () => assert.equal(await collectText(docker.logs(id)), 'hello\r\n'))
  })
})
