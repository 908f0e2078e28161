import assert from 'node:assert/strict'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { createResolvConf } from '../../../src/network/dns/resolv-conf.ts'

const DOCKER =
  '# by Docker\nnameserver 10.0.0.2\nnameserver fd00::53\nsearch a.example b\noptions ndots:0 edns0\n'
const MANAGED =
  '# kept by serfnode; servers before: 10.0.0.2 fd00::53\nnameserver 127.0.0.1\n# by Docker\nsearch a.example b\noptions ndots:0 edns0\n'

const start = async (t: TestContext, text = DOCKER) => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-resolv-'))
  t.after(() => rm(folder, { recursive: true }))
  const path = join(folder, 'etc')
  writeFileSync(path, text, 'latin1')
  const create = () =>
    createResolvConf({
      path,
      folder,
      address: '127.0.0.1',
      localAddresses: ['127.0.0.1', '127.0.0.2'],
    })
  const read = (name = 'etc') => readFileSync(join(folder, name), 'latin1')
  return {
    folder,
    path,
    make: create,
    read,
    write: (content: string) => writeFileSync(path, content),
  }
}

describe('resolv.conf', () => {
  test('names only our DNS server, and keeps search domains and options', async (t) => {
    const { make: create, read, path } = await start(t)
    const { ino } = statSync(path)
    await create().takeOver()
    assert.equal(read(), MANAGED)
    assert.equal(statSync(path).ino, ino, 'nothing can be renamed over a bind mount')
    assert.equal(read('upstream'), 'nameserver 10.0.0.2\nnameserver fd00::53\n')
  })

  test('is restored byte for byte, even by another agent', async (t) => {
    const { make: create, read } = await start(t, `# \xe9\n${DOCKER}nameserver 1.1.1.1`)
    await create().takeOver()
    assert.notEqual(read(), DOCKER)
    await create().restore()
    assert.equal(read(), `# \xe9\n${DOCKER}nameserver 1.1.1.1`)
  })

  test('is taken over again after a rewrite, whose servers become the upstreams', async (t) => {
    const { make: create, read, write } = await start(t)
    const conf = create()
    await conf.takeOver()
    write('nameserver 127.0.0.11\noptions ndots:0\n')
    await conf.takeOver()
    assert.match(read(), /^# kept by serfnode.*127\.0\.0\.11\nnameserver 127\.0\.0\.1\noptions/)
    assert.equal(read('upstream'), 'nameserver 127.0.0.11\n')
    await conf.restore()
    assert.equal(read(), 'nameserver 127.0.0.11\noptions ndots:0\n')
  })

  test('is restored from a managed file that a killed node left in a shared network namespace', async (t) => {
    const { make: create, read } = await start(t, MANAGED)
    await create().saveOriginal()
    assert.equal(read('upstream'), 'nameserver 10.0.0.2\nnameserver fd00::53\n')
    await create().takeOver()
    assert.equal(read(), MANAGED)
    await create().restore()
    assert.equal(
      read(),
      'nameserver 10.0.0.2\nnameserver fd00::53\n# by Docker\nsearch a.example b\noptions ndots:0 edns0\n',
    )
  })

  test('never yields one of our own servers as an upstream', async (t) => {
    const { make: create, read } = await start(t, 'nameserver 127.0.0.1\nnameserver 0.0.0.0\n')
    await create().saveOriginal()
    assert.equal(read('upstream'), '')
    assert.equal(read('resolv.conf'), 'nameserver 127.0.0.1\nnameserver 0.0.0.0\n')
  })

  test('is repaired after the managed file is edited', async (t) => {
    const { make: create, read, write } = await start(t)
    const conf = create()
    await conf.takeOver()
    write(`${MANAGED}nameserver 8.8.8.8\n`)
    await conf.takeOver()
    assert.equal(read(), MANAGED)
    assert.equal(read('upstream'), 'nameserver 10.0.0.2\nnameserver fd00::53\n')
  })

  test('is not treated as a new original while it is briefly empty', async (t) => {
    const { make: create, read, write } = await start(t)
    const conf = create()
    await conf.takeOver()
    write('')
    await conf.takeOver()
    assert.equal(read(), '')
    await conf.takeOver()
    assert.equal(read(), MANAGED)
  })

  test('is left alone by a restore without a takeover', async (t) => {
    const { make: create, read, folder } = await start(t)
    await create().restore()
    assert.equal(read(), DOCKER)
    assert.equal(existsSync(join(folder, 'upstream')), false)
  })

  test('is not read in full when a child has made it huge', async (t) => {
    const { make: create, write, read } = await start(t)
    const conf = create()
    await conf.takeOver()
    write('# x\n'.repeat(100_000))
    await assert.rejects(conf.takeOver(), { name: 'OutputError', message: /more than 65536 bytes/ })
    assert.equal(read('resolv.conf'), DOCKER)
  })

  test('yields at most three upstreams, like a resolver, and only valid addresses', async (t) => {
    const lines = ['x', '1.1.1.1', 'fe80::1%eth0', '127.1', '1.1.1.2', '1.1.1.3', '1.1.1.4']
    const { make: create, read } = await start(
      t,
      lines.map((line) => `nameserver ${line}\n`).join(''),
    )
    await create().saveOriginal()
    assert.equal(
      read('upstream'),
      'nameserver 1.1.1.1\nnameserver fe80::1%eth0\nnameserver 1.1.1.2\n',
    )
  })

  test('is taken over even if it lists no server', async (t) => {
    const { make: create, read } = await start(t, 'search x\n')
    await create().takeOver()
    assert.equal(
      read(),
      '# kept by serfnode; servers before: none\nnameserver 127.0.0.1\nsearch x\n',
    )
  })
})
