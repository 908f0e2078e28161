import assert from 'node:assert/strict'
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { dnsOutput } from '../../../src/network/dns/dns-output.ts'
import { fakeCatalog, recordingLog, service } from '../../cluster/outputs/fake-catalog.ts'
import { eventually } from '../../support/eventually.ts'

const web = service(1, { service: '172.17.0.3' })
const db = service(2, { role: 'db', service: '172.17.0.4' })

const start = async (t: TestContext, folder?: string) => {
  const root = folder ?? (await mkdtemp(join(tmpdir(), 'sntest-dns-')))
  if (!folder) t.after(() => rm(root, { recursive: true }))
  mkdirSync(join(root, 'hosts'), { recursive: true })
  const fake = fakeCatalog([web])
  const stop = new AbortController()
  const { log, lines } = recordingLog()
  const done = dnsOutput.run({
    catalog: fake.catalog,
    signal: stop.signal,
    log,
    folder: root,
    checkMs: 20,
  })
  t.after(() => {
    stop.abort()
    return done
  })
  const hosts = join(root, 'hosts')
  const files = () => readdirSync(hosts).map((file) => join(hosts, file))
  const text = () =>
    files()
      .map((file) => readFileSync(file, 'utf8'))
      .join('')
  const untilLines = (...lines: string[]) =>
    eventually(() => assert.deepEqual(text().split('\n').filter(Boolean).sort(), lines.sort()), {
      every: 5,
    })
  return { ...fake, lines, folder: root, files, text, untilLines, stop, done }
}

const WEB = '172.17.0.3 web-1.node.serf web.serf oldest.web.serf leader.web.serf'
const DB = '172.17.0.4 web-2.node.serf db.serf oldest.db.serf leader.db.serf'

describe('the DNS output', () => {
  test('writes the catalog at once, and after each change', async (t) => {
    const { setServices, untilLines } = await start(t)
    await untilLines(WEB)
    setServices([db, web])
    await untilLines(WEB, DB)
    setServices([db])
    await untilLines(DB)
  })

  test('leaves only name files in the hosts folder, since dnsmasq reads every file there', async (t) => {
    const { setServices, untilLines, files } = await start(t)
    await untilLines(WEB)
    setServices([db])
    await untilLines(DB)
    for (const file of files()) assert.match(file, /\/names-\d+$/)
  })

  test('does not rewrite unchanged files after an agent restart', async (t) => {
    const first = await start(t)
    await first.untilLines(WEB)
    first.stop.abort()
    await first.done
    const inodes = () => first.files().map((file) => statSync(file).ino)
    const before = inodes()
    const second = await start(t, first.folder)
    await eventually(() => assert.equal(second.snapshotReads() > 3, true))
    assert.deepEqual(inodes(), before)
  })

  test('removes names that only a previous agent knew', async (t) => {
    const first = await start(t)
    first.setServices([web, db])
    await first.untilLines(WEB, DB)
    first.stop.abort()
    await first.done
    const second = await start(t, first.folder)
    await second.untilLines(WEB)
  })

  test('rewrites one small file when one of a thousand services changes', async (t) => {
    const { setServices, files, text } = await start(t)
    const many = Array.from({ length: 1_000 }, (_, i) =>
      service(i + 1, { service: `10.0.${i >> 8}.${i & 255}` }),
    )
    const began = performance.now()
    setServices(many)
    await eventually(() => assert.equal(text().trim().split('\n').length, 1_000))
    const inodes = () => new Map(files().map((file) => [file, statSync(file).ino]))
    const before = inodes()
    setServices([...many.slice(0, -1), { ...many.at(-1)!, name: 'another' }])
    await eventually(() => assert.match(text(), / another\.node\.serf /))
    const changed = [...inodes()].filter(([file, ino]) => before.get(file) !== ino)
    assert.equal(changed.length, 1)
    assert.ok(statSync(changed[0]![0]).size < 100 * 40)
    // The output paused for dnsmasq to read the first thousand.
    assert.ok(performance.now() - began >= 190)
  })

  test('omits invalid DNS names, with one warning for a node and none for a role', async (t) => {
    const { setServices, lines, untilLines } = await start(t)
    const base = service(3, { role: 'my role', service: '172.17.0.5' })
    const invalid = { ...base, name: 'a..b', id: 'web-3' }
    const INVALID = '172.17.0.5 web-3.node.serf'
    setServices([web, invalid])
    await untilLines(WEB, INVALID)
    setServices([db, invalid])
    await untilLines(DB, INVALID)
    assert.deepEqual(
      lines.map(({ line }) => line),
      ['warn update dns: a name is left out'],
    )
  })
})
