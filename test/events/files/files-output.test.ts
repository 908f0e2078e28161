import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { lstatSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { copyFile, mkdir, mkdtemp, rename, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { filesOutput } from '../../../src/events/files/files-output.ts'
import { renderById, renderByRole } from '../../../src/events/files/render-json.ts'
import { HOSTILE } from '../../cluster/catalog/random.ts'
import { fakeCatalog, recordingLog, service } from '../../cluster/outputs/fake-catalog.ts'
import { eventually } from '../../support/eventually.ts'

const young = service(3, { role: 'rabbit', timestamp: '1000' })
const old = service(4, { role: 'rabbit', timestamp: '999' })
const web = service(2, { role: 'my web', ports: '53u53|80t32768' })

describe('the JSON files', () => {
  test('have the node info of 2015 under each member name', () => {
    assert.deepEqual(JSON.parse(renderById([web]))[web.id], {
      id: web.id,
      name: 'web-2',
      role: 'my web',
      ports: { '53/udp': ['53'], '80/tcp': ['32768'] },
      serf_ip: '172.17.0.2',
      serf_port: '7946',
      service_ip: '172.17.0.2',
      service_port: '0',
      timestamp: '1700000002',
    })
  })

  test('have the oldest member first under each role', () => {
    const roles = JSON.parse(renderByRole([young, web, old]))
    assert.deepEqual(Object.keys(roles), ['my web', 'rabbit'])
    assert.deepEqual(
      roles.rabbit.map(({ id }: { id: string }) => id),
      [old.id, young.id],
    )
  })

  test('are the same bytes for the same services in any order', () => {
    assert.equal(renderById([young, web, old]), renderById([old, web, young]))
    assert.equal(renderByRole([young, web, old]), renderByRole([old, web, young]))
  })

  test('are empty objects when there are no services', () => {
    assert.deepEqual([renderById([]), renderByRole([])], ['{}\n', '{}\n'])
  })

  test('treat any role and id as data, even if the catalog let it through', () => {
    for (const text of [...HOSTILE, 'constructor', 'toString', '7']) {
      const services = [{ ...web, role: text, id: text }, old]
      const roundTripped = Buffer.from(text).toString() // a lone surrogate has no UTF-8
      const roles = Object.entries(JSON.parse(Buffer.from(renderByRole(services)).toString()))
      assert.equal(roles.length, 2)
      if (text === roundTripped)
        assert.ok(
          roles.some(([role]) => role === text),
          JSON.stringify(text),
        )
      if (text === roundTripped) assert.ok(Object.hasOwn(JSON.parse(renderById(services)), text))
    }
    assert.equal(({} as Record<string, unknown>)['role'], undefined)
  })
})

describe('the files output', () => {
  const start = async (t: TestContext, extra: string[] = []) => {
    const folder = await mkdtemp(join(tmpdir(), 'sntest-files-'))
    const folders = [...extra, join(folder, 'root'), join(folder, 'shared')]
    for (const path of folders.slice(extra.length)) await mkdir(path)
    const fake = fakeCatalog([old])
    const stop = new AbortController()
    const { log, lines } = recordingLog()
    const context = { catalog: fake.catalog, signal: stop.signal, log }
    const done = filesOutput.run({ ...context, folders, checkMs: 20 })
    t.after(async () => {
      stop.abort()
      await done
      await rm(folder, { recursive: true })
    })
    const paths = ['root', 'shared'].flatMap((part) =>
      ['serfnodes_by_id.json', 'serfnodes_by_role.json'].map((name) => join(folder, part, name)),
    )
    const untilWritten = (...services: (typeof old)[]) =>
      eventually(
        () => {
          for (const path of paths) {
            const render = path.includes('by_id') ? renderById : renderByRole
            assert.equal(readFileSync(path, 'utf8'), render(services))
          }
        },
        { every: 5 },
      )
    return { ...fake, folder, paths, shared: paths[2] as string, untilWritten, lines, stop, done }
  }

  test('writes both files into each folder, at once and after each change', async (t) => {
    const { untilWritten, setServices } = await start(t)
    await untilWritten(old)
    setServices([web, young])
    await untilWritten(web, young)
    setServices([])
    await untilWritten()
  })

  test('writes nothing while nothing changes', async (t) => {
    const { untilWritten, shared, snapshotReads } = await start(t)
    await untilWritten(old)
    const { mtimeNs } = statSync(shared, { bigint: true })
    const before = snapshotReads()
    await eventually(() => assert.equal(snapshotReads() > before + 3, true), { every: 5 })
    assert.equal(statSync(shared, { bigint: true }).mtimeNs, mtimeNs)
  })

  test('restores a file that a child changed, removed or replaced, and follows no link', async (t) => {
    const { untilWritten, shared, folder } = await start(t)
    await untilWritten(old)
    const secret = join(folder, 'secret')
    writeFileSync(secret, 'secret')
    const temporary = join(folder, 'beside')
    // Rename in one step, or the output might restore the file in between.
    const link = (to: string) => symlink(to, temporary).then(() => rename(temporary, shared))
    const asFolder = async (): Promise<void> => {
      await rm(shared, { force: true })
      await mkdir(shared).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'EEXIST') throw error
        return asFolder()
      })
    }
    for (const tamper of [
      () => writeFileSync(shared, '{"mysql": []}'),
      () => rm(shared),
      asFolder,
      () => link(secret),
      () => link('/dev/zero'),
      () => copyFile(shared, join(folder, 'same')).then(() => link(join(folder, 'same'))),
      () => {
        execFileSync('mkfifo', [temporary])
        return rename(temporary, shared)
      },
      () => symlink(secret, `${shared}.new`).then(() => rm(shared)),
    ]) {
      await tamper()
      await eventually(() => assert.equal(Boolean(lstatSync(shared).isFile()), true), {
        every: 5,
      })
      await untilWritten(old)
    }
    assert.equal(readFileSync(secret, 'utf8'), 'secret')
  })

  test('writes the other folders when one is missing, and warns once', async (t) => {
    const { untilWritten, setServices, lines } = await start(t, [
      join(tmpdir(), 'sntest-not-there'),
    ])
    await untilWritten(old)
    setServices([web])
    await untilWritten(web)
    assert.equal(lines.length, 1)
    assert.match(JSON.stringify(lines), /update files: failed.*sntest-not-there.*by_id.*ENOENT/)
  })

  test('returns on abort', async (t) => {
    const { untilWritten, stop, done, setServices, shared } = await start(t)
    await untilWritten(old)
    stop.abort()
    await done
    setServices([web])
    assert.equal(readFileSync(shared, 'utf8'), renderById([old]))
  })
})
