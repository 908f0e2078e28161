import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { after, describe, test } from 'node:test'
import { readSavedSettings } from '../../../src/agent/host/settings/saved-settings.ts'
import { readBoot } from '../../../src/agent/node/boot.ts'
import { readOwnInspect } from '../../../src/agent/node/local-node.ts'
import * as paths from '../../../src/agent/node/paths.ts'
import { readSavedRole } from '../../../src/agent/node/saved-role.ts'
import {
  followDamageWarnings,
  logDamagedFiles,
  STATE_FILES,
} from '../../../src/agent/node/state-files.ts'
import { readPeers } from '../../../src/cluster/partition/peers-file.ts'
import {
  backUpDamagedSecret,
  readSecret,
  STATE_DIR,
} from '../../../src/cluster/secret/secret-file.ts'
import { readTableFile } from '../../../src/cluster/store/table-file.ts'
import { listDamagedFiles } from '../../../src/lib/state-file.ts'
import {
  readAddressChoice,
  readAddressMemory,
} from '../../../src/network/advertise/host-address/address-files.ts'
import { loadKnownPeers } from '../../../src/network/tunnel/known-peers.ts'
import { createHookJournal } from '../../../src/runtime/hooks/hook-journal.ts'
import { readNameNotes } from '../../../src/runtime/images/image-names.ts'
import { readOwnedNotes } from '../../../src/runtime/images/owned-images.ts'
import { readFinalStates } from '../../../src/runtime/reconciler/final-states.ts'
import { readRestartRecords } from '../../../src/runtime/reconciler/restart-records.ts'
import { openHostStore } from '../../../src/runtime/replicas/host-store.ts'
import { readOutcomes } from '../../../src/runtime/replicas/outcomes/outcome-file.ts'
import { eventually } from '../../support/eventually.ts'

/** By file name: how the agent reads it. */
const READERS: Record<string, (path: string) => Promise<unknown>> = {
  'secret.json': (path) =>
    readSecret(dirname(path)).catch(() => backUpDamagedSecret(dirname(path))),
  'peers.json': (path) => readPeers(dirname(path)),
  'address.json': readAddressMemory,
  'address-choice.json': (path) => readAddressChoice(undefined, path),
  'kv.json': readTableFile,
  'work.json': readTableFile,
  'services.json': openHostStore,
  'tunnel-peers.json': loadKnownPeers,
  'service-ends.json': readFinalStates,
  'service-outcomes.json': readOutcomes,
  'hooks.json': (path) => createHookJournal(new Map(), path, assert.ifError).load(),
  'ends.json': readFinalStates,
  'restarts.json': readRestartRecords,
  'service-restarts.json': readRestartRecords,
  'image-names.json': readNameNotes,
  'owned-images.json': readOwnedNotes,
  'host-settings.json': readSavedSettings,
  'role.json': readSavedRole,
  'boot.json': readBoot,
  'own.json': readOwnInspect,
}

const writing = (content: string | Buffer) => (path: string) =>
  writeFile(path, content, { mode: 0o600 })

const DAMAGES: Record<string, (path: string) => Promise<unknown>> = {
  empty: writing(''),
  truncated: writing('{"format":1,"records":[{"key":"a","ep'),
  zeros: writing(Buffer.alloc(4096)),
  null: writing('null'),
  'a list of numbers': writing('[1]'),
  'wrong fields': writing('{"format":1,"records":7,"addresses":7,"lead":"x"}'),
  'a directory': (path) => mkdir(join(path, 'inner'), { recursive: true }),
  'a pipe': async (path) => execFileSync('mkfifo', [path]),
  unreadable: (path) => symlink(path, path),
}

const root = await mkdtemp(join(tmpdir(), 'state-files-'))
after(() => rm(root, { recursive: true }))
const newPath = async (name: string) => join(await mkdtemp(join(root, 'node-')), name)

describe('the list of state files', () => {
  test('has every file of the state directory, and each has a reader here', () => {
    const src = join(import.meta.dirname, '../../../src')
    const named = readdirSync(src, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .map((file) => readFileSync(join(src, file), 'utf8'))
      .filter((text) => text.includes('STATE_DIR') && !text.includes('RUN_DIR ='))
      .flatMap((text) => [...text.matchAll(/_FILE = .*?([\w-]+\.json)/g)].map(([, name]) => name))
    // A folder of logs, from which no decision is made; test/runtime/logs damages its files.
    const { SAVED_LOGS_DIR: _, ...files } = paths
    const inPaths = Object.values(files).filter((path) => String(path).startsWith(STATE_DIR))
    const listed = Object.keys(STATE_FILES).map((path) => basename(path))
    const unlisted = [...named, ...inPaths]
      .map((path) => basename(String(path)))
      .filter((name) => !listed.includes(name))
    assert.deepEqual(unlisted, [], 'add it to STATE_FILES, and read it with readStateFile')
    assert.deepEqual(listed.toSorted(), Object.keys(READERS).sort())
  })
})

for (const [name, read] of Object.entries(READERS)) {
  describe(name, () => {
    test('is set aside, whatever the damage', async () => {
      for (const [kind, damage] of Object.entries(DAMAGES)) {
        const path = await newPath(name)
        await damage(path)
        await read(path)
        await read(path)
        const copies = await listDamagedFiles(dirname(path))
        assert.deepEqual(
          copies.map((copy) => copy.path),
          [path],
          kind,
        )
      }
    })

    test('is not reported if it is missing', async () => {
      const path = await newPath(name)
      await read(path)
      assert.deepEqual(await readdir(dirname(path)), [])
    })

    if (name === 'secret.json') return
    test('is refused and left in place if it has a newer format', async () => {
      const path = await newPath(name)
      await writeFile(path, '{"format":2}')
      await assert.rejects(read(path), /newer version of Serfnode/)
      assert.deepEqual(await readdir(dirname(path)), [name])
    })
  })
}

describe('a damaged file', () => {
  test('keeps its valid records, and its copy has all of them and its mode', async () => {
    const path = await newPath('kv.json')
    const valid = { key: 'a', epoch: 1, by: 'b', value: 'v' }
    const text = JSON.stringify({ format: 1, records: [{ key: 7 }, valid] })
    await writeFile(path, text, { mode: 0o640 })
    assert.deepEqual((await readTableFile(path)).records, [valid])
    const again = await readTableFile(path)
    assert.deepEqual([again.records, again.isDamaged], [[valid], false])
    const [{ copy = '' } = {}] = await listDamagedFiles(dirname(path))
    assert.deepEqual([await readFile(copy, 'utf8'), (await stat(copy)).mode & 0o777], [text, 0o640])
  })

  test('has at most three copies, the latest ones', async () => {
    const path = await newPath('role.json')
    for (const text of ['a', 'b', 'c', 'd', 'e']) {
      await writeFile(path, text)
      await readSavedRole(path)
    }
    const copies = await listDamagedFiles(dirname(path))
    const texts = await Promise.all(copies.map(({ copy }) => readFile(copy, 'utf8')))
    assert.deepEqual([texts, existsSync(path)], [['c', 'd', 'e'], false])
  })

  test('is named in the log, and in a warning for a day or until its copy is deleted', async (t) => {
    const path = await newPath('kv.json')
    await writeFile(`${dirname(path)}/role.json.damaged-${Date.now() - 25 * 3_600_000}`, '')
    const [logged, stop] = [[] as string[], new AbortController()]
    t.after(() => stop.abort())
    const log = {
      warn: (facts: object, text: string) => logged.push(JSON.stringify([facts, text])),
    }
    let warnings: string[] = []
    t.after(logDamagedFiles(log))
    const report = (next: string[]): void => {
      warnings = next
    }
    void followDamageWarnings(report, stop.signal, [dirname(path)])
    await writeFile(path, '{"password": hunter2')
    await readTableFile(path)
    await eventually(() => assert.equal(warnings.length, 1))
    assert.match(
      String(warnings),
      /kv\.json was damaged, and is set aside as kv\.json\.damaged-\d+/,
    )
    assert.match(String(logged), /not valid JSON.*kv\.json was damaged/)
    assert.doesNotMatch(String(logged), /hunter2/)
    for (const { copy } of await listDamagedFiles(dirname(path))) await rm(copy)
    await eventually(() => assert.deepEqual(warnings, []))
  })
})
