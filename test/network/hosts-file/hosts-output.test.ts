import assert from 'node:assert/strict'
import { execFileSync, fork } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { writeInPlace } from '../../../src/cluster/outputs/write-in-place.ts'
import { hostsOutput } from '../../../src/network/hosts-file/hosts-output.ts'
import { renderHosts } from '../../../src/network/hosts-file/render-hosts.ts'
import { fakeCatalog, recordingLog, service } from '../../cluster/outputs/fake-catalog.ts'
import { compileProgram } from '../../support/compile-program.ts'
import { eventually } from '../../support/eventually.ts'
import { createRandom } from '../../support/random.ts'

const BASE = '127.0.0.1 localhost\n'
const mysql = service(1, { role: 'mysql', service: '172.17.0.3' })
const web = service(2, { role: 'web', service: '172.17.0.4' })

const tempFolder = async (t: TestContext): Promise<string> => {
  const folder = await mkdtemp(join(tmpdir(), 'sntest-hosts-'))
  t.after(() => rm(folder, { recursive: true }))
  return folder
}

const start = async (
  t: TestContext,
  {
    path,
    aliases = [],
    text = BASE,
  }: { path?: string; aliases?: string[]; text?: string | null } = {},
) => {
  const hostsPath = path ?? join(await tempFolder(t), 'hosts')
  if (text !== null) writeFileSync(hostsPath, text)
  const fake = fakeCatalog([mysql])
  const stop = new AbortController()
  const { log, lines } = recordingLog()
  const context = { catalog: fake.catalog, signal: stop.signal, log }
  const done = hostsOutput.run({ ...context, path: hostsPath, aliases, checkMs: 20 })
  t.after(() => {
    stop.abort()
    return done.catch(() => {}) // A test that expects an error awaits `done` itself.
  })
  const untilMatch = (pattern: RegExp) =>
    eventually(() => assert.match(readFileSync(hostsPath, 'latin1'), pattern), { every: 5 })
  const untilNoMatch = (pattern: RegExp) =>
    eventually(() => assert.doesNotMatch(readFileSync(hostsPath, 'latin1'), pattern), {
      every: 5,
    })
  return { ...fake, path: hostsPath, stop, done, lines, untilMatch, untilNoMatch }
}

describe('the hosts output', () => {
  test('writes the catalog at once, and after each change', async (t) => {
    const { setServices, untilMatch, untilNoMatch, path } = await start(t)
    await untilMatch(/^172\.17\.0\.3 web-1\.node\.serf mysql /m)
    setServices([web])
    await untilMatch(/^172\.17\.0\.4 web-2\.node\.serf web /m)
    await untilNoMatch(/mysql/)
    assert.ok(readFileSync(path, 'utf8').startsWith(BASE))
  })

  test('keeps the inode, since nothing can be renamed over a bind mount', async (t) => {
    const { path, untilMatch, setServices } = await start(t)
    const { ino } = statSync(path)
    await untilMatch(/mysql/)
    setServices([])
    // The names are removed first, and the file is truncated afterwards.
    await eventually(() => assert.equal(readFileSync(path, 'utf8'), BASE))
    assert.equal(statSync(path).ino, ino)
  })

  test('writes nothing while nothing changes', async (t) => {
    const { path, untilMatch, snapshotReads, setServices } = await start(t)
    await untilMatch(/mysql/)
    const { mtimeNs } = statSync(path, { bigint: true })
    const before = snapshotReads()
    // The output stops polling once it watches the file, so the test has to wake it.
    const hasChecked = () => {
      setServices([mysql])
      assert.ok(snapshotReads() > before + 3)
    }
    await eventually(hasChecked, { every: 5 })
    assert.equal(statSync(path, { bigint: true }).mtimeNs, mtimeNs)
  })

  test('repairs the file after another program rewrote it, and keeps the new lines', async (t) => {
    const { path, untilMatch } = await start(t)
    await untilMatch(/mysql/)
    writeFileSync(path, `${BASE}10.1.1.1 added\n`)
    await untilMatch(
      /^127\.0\.0\.1 localhost\n10\.1\.1\.1 added\n# begin.*\n172\.17\.0\.3 web-1\.node\.serf mysql/,
    )
  })

  test('waits one check when the file is empty, since another program may be writing it', async (t) => {
    const { path, untilMatch } = await start(t, { text: '' })
    await untilMatch(/mysql/)
    writeFileSync(path, BASE)
    await untilMatch(/^127\.0\.0\.1 localhost\n# begin/)
  })

  test('warns once about an omitted name', async (t) => {
    const { setServices, untilMatch, lines } = await start(t)
    const invalid = service(3, { role: 'my role' })
    for (const services of [
      [invalid, mysql],
      [invalid, web],
      [invalid, mysql],
    ]) {
      setServices(services)
      await untilMatch(services[1] === web ? / web / : / mysql /)
    }
    const warned = lines.filter(({ line }) => line.includes('left out'))
    assert.deepEqual(warned, [
      {
        line: 'warn update hosts: a name is left out',
        facts: {
          surface: 'hosts',
          left_out: [{ name: 'my role', reason: 'not a host name' }],
          count: 1,
        },
      },
    ])
  })

  test('logs a write failure once, retries, and logs the recovery', async (t) => {
    const path = join(await tempFolder(t), 'hosts')
    const { lines, untilMatch, setServices } = await start(t, { path, text: null })
    await eventually(() => assert.equal(lines.length, 1))
    for (let round = 0; round < 5; round++) {
      setServices([mysql])
      await new Promise(setImmediate)
    }
    assert.match(JSON.stringify(lines[0]), /warn update hosts: failed.*ENOENT/)
    assert.equal(existsSync(path), false, 'it does not create the file')
    writeFileSync(path, BASE)
    await untilMatch(/mysql/)
    await eventually(() => assert.equal(lines.length, 2))
    assert.equal(lines[1]?.line, 'info update hosts: written again')
  })

  test('follows no link, and survives a folder at its path', async (t) => {
    const folder = await tempFolder(t)
    const secret = join(folder, 'secret')
    writeFileSync(secret, 'secret')
    const path = join(folder, 'hosts')
    await symlink(secret, path)
    const { lines, untilMatch } = await start(t, { path, text: null })
    await eventually(() => assert.match(JSON.stringify(lines), /ELOOP/))
    await rm(path)
    await mkdir(path)
    await eventually(() => assert.match(JSON.stringify(lines), /EISDIR/))
    await rm(path, { recursive: true })
    writeFileSync(path, BASE)
    await untilMatch(/mysql/)
    assert.equal(readFileSync(secret, 'utf8'), 'secret')
  })

  test('leaves the old text intact when there is no room for the new one', async (t) => {
    const path = join(await tempFolder(t), 'hosts')
    const few = renderHosts(BASE, { services: [mysql], aliases: [] }).text
    writeFileSync(path, few)
    const many = Array.from({ length: 100 }, (_, i) => service(i + 1, { role: `role-${i}` }))
    const write = () =>
      writeInPlace(path, (text) => renderHosts(text, { services: many, aliases: [] }).text)
    // The soft file size limit stops a write halfway, as a full disk does.
    const limit = (bytes: string) =>
      execFileSync('prlimit', ['--pid', `${process.pid}`, `--fsize=${bytes}:`])
    limit('4096')
    try {
      await assert.rejects(write, { code: 'EFBIG' })
    } finally {
      limit('unlimited')
    }
    assert.equal(readFileSync(path, 'utf8'), few)
    await write()
    assert.match(readFileSync(path, 'utf8'), /role-99 /)
  })

  test('returns on abort, and writes nothing afterwards', async (t) => {
    const { stop, done, untilMatch, setServices, path } = await start(t)
    await untilMatch(/mysql/)
    stop.abort()
    await done
    setServices([web])
    assert.doesNotMatch(readFileSync(path, 'utf8'), / web /)
  })

  test('throws when the catalog ends', async (t) => {
    const { end, done, untilMatch } = await start(t)
    await untilMatch(/mysql/)
    end()
    await assert.rejects(done, { name: 'OutputError', code: 'catalog-ended' })
  })
})

describe('a reader of the hosts file', () => {
  type ReaderCounts = Record<
    'reads' | 'empty' | 'withoutLocalhost' | 'torn' | 'withoutLasting' | 'versions',
    number
  >

  const readWhile = async (t: TestContext, path: string, write: () => Promise<unknown>) => {
    const program = await compileProgram('test/network/hosts-file/hosts-reader.ts')
    const reader = fork(program, [path, '20000'], { execArgv: [] })
    t.after(() => reader.kill('SIGKILL'))
    await once(reader, 'message')
    let counts: ReaderCounts | undefined
    reader.once('message', (message) => {
      counts = message as ReaderCounts
    })
    const exit = once(reader, 'exit')
    while (!counts && reader.exitCode === null && reader.signalCode === null) await write()
    await exit
    assert.ok(counts, 'the reader saw 100 versions of the file')
    return counts
  }

  const churn = () => {
    const random = createRandom(8)
    return () =>
      [99, ...Array.from({ length: 40 }, (_, i) => i + 1).filter(() => random.below(2))].map((i) =>
        service(i, { role: `role-${i}`, service: `10.0.${random.below(2)}.${i}` }),
      )
  }

  test('sees localhost and every unchanged name in each of 20,000 reads', async (t) => {
    const path = join(await tempFolder(t), 'hosts')
    writeFileSync(path, BASE)
    const next = churn()
    const write = () =>
      writeInPlace(path, (text) => renderHosts(text, { services: next(), aliases: [] }).text)
    await write()
    const counts = await readWhile(t, path, write)
    t.diagnostic(JSON.stringify(counts))
    assert.equal(counts.empty, 0)
    assert.equal(counts.withoutLocalhost, 0)
    assert.equal(counts.withoutLasting, 0)
    // Memory is not copied atomically: a tear within 64 bytes is rare, but not impossible.
    assert.ok(counts.torn * 1_000 <= counts.reads, `${counts.torn} torn`)
  })
})
