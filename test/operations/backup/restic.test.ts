// What Serfnode makes of restic's output. A shell script stands in for restic, with the messages of
// 0.18.0; real-restic.test.ts shows that restic prints them.
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { describe, type TestContext, test } from 'node:test'
import { pause } from '../../../src/lib/time.ts'
import { openRestic, type Restic } from '../../../src/operations/backup/worker/restic.ts'
import { createFaultReader } from '../../../src/operations/backup/worker/restic-faults.ts'
import { eventually } from '../../support/eventually.ts'
import { SETTINGS } from './fixtures.ts'

const REFUSED = 'Save(<data/0a1b>) failed: unexpected HTTP response (403): 403 Forbidden'
const retried = (request: string, reason = 'connection refused') =>
  `${request} returned error, retrying after 1.2s: ${reason}`
const ignored = (id: string) => `Ignoring "${id}": failed to load snapshot ${id}: invalid data`
const SNAPSHOT = { id: '0a1b2c3d', time: '2027-01-01T00:00:00Z', paths: [], tags: [] }

/** `feed` runs the command after `--`, and `finish` prints the summary of a backup. */
const PRELUDE = `#!/bin/sh
cd "$(dirname "$0")"
echo "$1" >>commands; echo "$@" >arguments
feed() { while [ "$1" != -- ]; do shift; done; shift; "$@"; }
finish() { echo '{"snapshot_id":"0a1b","total_bytes_processed":4,"data_added_packed":2}'; }
`

const standIn = async (t: TestContext, script: string, patienceMs?: number, lateMs = 3_600_000) => {
  const folder = await mkdtemp(join(tmpdir(), 'restic-'))
  const stop = new AbortController()
  t.after(async () => {
    stop.abort()
    await rm(folder, { recursive: true, force: true })
  })
  await writeFile(join(folder, 'restic'), `${PRELUDE}${script}`, { mode: 0o755 })
  const log: string[] = []
  const context = {
    env: { PATH: `${folder}:${process.env['PATH']}` },
    err: { line: (text: string) => log.push(text) } as never,
  }
  return {
    restic: openRestic(SETTINGS, stop.signal, context, patienceMs, lateMs),
    stop,
    log,
    has: (file: string) => existsSync(join(folder, file)),
    read: (file: string) => readFile(join(folder, file), 'utf8'),
  }
}

/** Its chunk is more than the pipes hold, and no second one comes. */
const endlessDump = () => {
  const state = { hasBegun: false, hasEnded: false }
  async function* chunks() {
    state.hasBegun = true
    try {
      yield Buffer.alloc(50_000_000)
      await new Promise(() => {})
    } finally {
      await pause(50)
      state.hasEnded = true
    }
  }
  return { state, chunks: chunks() }
}

describe("a line of restic's errors", () => {
  const judge = (command: string, line: string) => createFaultReader(command, 100)(line, 0)

  test('ends an upload that was refused for good, or has found the storage full', () => {
    assert.equal(judge('backup', REFUSED), 'failed')
    for (const reason of ['507 Insufficient Storage', 'write: no space left on device'])
      assert.equal(judge('backup', retried('Save(<data/0a1b>)', reason)), 'failed')
    assert.equal(judge('backup', retried('Save(<data/0a1b>)')), undefined)
    assert.equal(judge('backup', 'Load(<lock/0a1b>, 0, 0) failed: does not exist'), undefined)
  })

  test('ends only a request that has itself been failing for too long', () => {
    const read = createFaultReader('backup', 100)
    const [first, second] = [retried('Save(<data/0a>)'), retried('Save(<data/0b>)')]
    assert.deepEqual(
      [read(first, 1_000), read(first, 1_099), read(second, 1_100), read(first, 1_100)],
      [undefined, undefined, undefined, 'failed'],
    )
  })

  test('tells a key that may not delete from a storage that fails', () => {
    for (const reason of [
      'client.RemoveObject: Access Denied.',
      'client.RemoveObject: User: shop is not authorized to perform: s3:DeleteObject',
      'unexpected HTTP response (403): 403 Forbidden',
    ]) {
      assert.equal(judge('forget', `Remove(<snapshot/0a1b>) failed: ${reason}`), 'denied')
      assert.equal(judge('unlock', retried('Remove(<lock/0a1b>)', reason)), 'denied')
      assert.equal(judge('backup', `Remove(<lock/0a1b>) failed: ${reason}`), undefined)
    }
    assert.equal(judge('prune', 'Remove(<data/403>) failed: dial tcp 10.0.0.1:403: EOF'), 'failed')
  })

  test('never ends the creation of a repository', () => {
    assert.equal(judge('init', retried('Save(<config/0000>)', 'no space left')), undefined)
  })
})

describe('storing with restic', () => {
  test('passes on the data, whatever restic says of its lock, and logs one retry', async (t) => {
    const retry = `echo '${retried('Save(<data/0a>)')}' >&2`
    const { restic, read, log } = await standIn(
      t,
      `echo 'Remove(<lock/0a>) failed: Access Denied.' >&2; ${retry}; ${retry}; feed "$@" >data && finish`,
    )
    const stored = await restic.store('db.dump', ['a=b'], [Buffer.from('ro'), Buffer.from('ws')])
    assert.deepEqual(stored, { snapshot: '0a1b', bytes: 4, sentBytes: 2 })
    assert.equal(await read('data'), 'rows')
    assert.deepEqual(log, ['restic tries again: connection refused'])
    assert.match(await read('arguments'), /--force --retry-lock 10m .*--tag a=b/)
    await restic.store('probe', [], [Buffer.from('a')], { waitsForLock: false })
    assert.match(await read('arguments'), /--retry-lock 10s/)
  })

  test('names the first refusal, and has ended a source that was blocked in a write', async (t) => {
    const { restic } = await standIn(
      t,
      `feed "$@" | { head -c 1 >/dev/null; printf '%s\\n' '${REFUSED} secret' 'Save(<data/0b>) failed: later' >&2; sleep 0.5; }`,
    )
    const { state, chunks } = endlessDump()
    await assert.rejects(restic.store('db.dump', [], chunks), {
      code: 'failed',
      message: `restic backup has failed: ${REFUSED} ***`,
    })
    assert.equal(state.hasEnded, true)
  })

  test('blames the storage, also if the source then fails to clean up', async (t) => {
    const { restic } = await standIn(
      t,
      `feed "$@" | { head -c 1 >/dev/null; echo '${REFUSED}' >&2; cat >/dev/null; sleep 0.2; }`,
    )
    const chunks = {
      [Symbol.asyncIterator]: () => ({
        next: async () => ({ value: Buffer.alloc(65_536) }),
        return: () => Promise.reject(new Error('the connection is closed')),
      }),
    }
    await assert.rejects(restic.store('db.dump', [], chunks), /403 Forbidden/)
  })

  test('says what the key needs if a lock cannot be renewed', async (t) => {
    const { restic } = await standIn(t, `echo 'failed to refresh stale lock: Access Denied.' >&2`)
    await assert.rejects(restic.store('a', [], []), /allowed to delete in locks\/.*Access Denied/)
  })

  test('begins no dump while the repository is locked', async (t) => {
    const { restic } = await standIn(t, 'exit 11')
    const { state, chunks } = endlessDump()
    await assert.rejects(restic.store('db.dump', [], chunks), { code: 'locked' })
    assert.equal(state.hasBegun, false)
  })

  test('makes no snapshot of a source that fails, and throws its error', async (t) => {
    const { restic, has } = await standIn(t, 'feed "$@" >data && touch snapshot')
    function* half() {
      yield Buffer.from('half')
      throw new Error('out of memory')
    }
    await assert.rejects(restic.store('db.dump', [], half()), { message: 'out of memory' })
    assert.deepEqual([has('data'), has('snapshot')], [true, false])
  })

  test('gives up when restic moves no data, during the source or after it', async (t) => {
    const { state, chunks } = endlessDump()
    for (const source of [chunks, [Buffer.from('rows')]]) {
      const { restic } = await standIn(t, 'echo >&4; exec sleep 60', 120)
      await assert.rejects(restic.store('db.dump', [], source), /has stopped taking data/)
    }
    assert.equal(state.hasEnded, true)
  })

  test('waits for a source that is silent, before its first chunk and after it', async (t) => {
    const { restic } = await standIn(t, 'feed "$@" >data && finish', 1_200)
    async function* slow() {
      for (const text of ['ro', 'ws']) {
        await pause(1_600)
        yield Buffer.from(text)
      }
    }
    assert.equal((await restic.store('db.dump', [], slow())).bytes, 4)
  })

  test('waits for a restic that takes no data, but still sends its buffers', async (t) => {
    const send = `for _ in $(seq 70); do printf '%40000s' >/dev/null; sleep 0.03; done`
    const { restic } = await standIn(t, `echo >&4; ${send}; cat <&3 >/dev/null; finish`, 1_200)
    assert.equal((await restic.store('db.dump', [], [Buffer.alloc(4_000_000)])).bytes, 4)
  })

  test('ends at the timeout, even if the source hangs, and starts nothing after it', async (t) => {
    const { restic, stop, has } = await standIn(t, 'feed "$@" >data')
    async function* hanging() {
      yield await new Promise<Buffer>(() => {})
    }
    const stored = restic.store('db.dump', [], hanging())
    await eventually(() => assert.equal(has('data'), true))
    stop.abort()
    await assert.rejects(stored, { message: 'restic backup did not finish in time' })
    await assert.rejects(restic.run(['prune']), { name: 'AbortError' })
  })
})

describe('listing with restic', () => {
  const listing = (t: TestContext, ...warnings: string[]) =>
    standIn(
      t,
      `${warnings.map((line) => `echo '${line}' >&2`).join('\n')}
      echo '${JSON.stringify([SNAPSHOT])}'`,
    )

  test("gives the project's snapshots", async (t) => {
    const { restic, read } = await listing(t, 'unable to open cache: read-only file system')
    assert.deepEqual(await restic.list(), [SNAPSHOT])
    assert.match(await read('arguments'), /--no-lock .*--tag project=shop/)
    assert.equal(await read('commands'), 'snapshots\n')
  })

  test('fails if the storage gives no list, although restic exits with 0', async (t) => {
    const { restic } = await listing(t, 'could not load snapshots: 403 Forbidden')
    for (const skipsUnreadable of [false, true])
      await assert.rejects(restic.list({ skipsUnreadable }), /could not load snapshots: 403/)
  })

  test('names what is unreadable, and goes on without it only if told to', async (t) => {
    const { restic, log } = await listing(t, ignored('aa'), 'x'.repeat(5_000), ignored('bb'))
    const message = /2 of the files in snapshots\/ cannot be read.*"aa".*invalid data; "bb"/
    await assert.rejects(restic.list(), { code: 'unreadable', message })
    assert.deepEqual(await restic.list({ skipsUnreadable: true }), [SNAPSHOT])
    assert.match(log.join(), message)
  })

  test('says why the repository cannot be opened', async (t) => {
    for (const [script, error] of [
      ['exit 10', { code: 'no-repository' }],
      ['exit 12', { code: 'wrong-password' }],
      ['exit 1', { message: 'cannot open the repository: no answer' }],
      ['echo "Fatal: denied" >&2; exit 1', { message: 'cannot open the repository: denied' }],
    ] as const)
      await assert.rejects((await standIn(t, script)).restic.list(), error)
  })
})

describe('a restic that is late', () => {
  const late = (t: TestContext, cases: string) =>
    standIn(t, `case $1 in ${cases} ;; esac`, undefined, 0)
  const after = (file: string) => `until [ -e ${file} ]; do sleep 0.05; done; sleep 0.2`
  const store = (restic: Restic) => restic.store('db.dump', [], [Buffer.from('rows')])

  test('is ended if the repository cannot be opened', async (t) => {
    const { restic } = await late(t, 'cat) echo "Fatal: no route" >&2; exit 1 ;; *) exec sleep 600')
    const message = 'cannot open the repository: no route'
    await assert.rejects(restic.list(), { message })
    await assert.rejects(store(restic), { message })
  })

  test('goes on with a long listing if it can be opened', async (t) => {
    const { restic } = await late(t, `cat) touch ok ;; snapshots) ${after('ok')}; echo []`)
    assert.deepEqual(await restic.list(), [])
  })

  test('has stale locks removed for its backup, and waits for a storage that has answered before', async (t) => {
    const backup = `${after('unlocked')}; feed "$@" >data && finish`
    for (const [isOpened, others] of [
      [false, 'unlock) touch unlocked'],
      [true, 'cat) exit 1 ;; unlock) touch unlocked; exit 1'],
    ] as const) {
      const { restic } = await late(t, `${others} ;; backup) ${backup}`)
      if (isOpened) await restic.run(['init'])
      assert.equal((await store(restic)).bytes, 4)
    }
  })
})

describe('other commands of restic', () => {
  test('fail if a removal was refused, although restic exits with 0', async (t) => {
    const { restic } = await standIn(t, `echo 'Remove(<snapshot/0a>) failed: 403 Forbidden' >&2`)
    await assert.rejects(restic.run(['forget', '0a']), { code: 'denied' })
  })

  test('give the data of a part, and fail if it breaks off', async (t) => {
    const part = { snapshot: '0a1b', file: 'db.dump' }
    const whole = await standIn(t, 'printf rows')
    assert.equal(String(await buffer(whole.restic.read(part))), 'rows')
    const broken = await standIn(
      t,
      `printf ro; printf '%s\\n' 'Fatal: no pack' 'error: context canceled' 'a hint' >&2; exit 1`,
    )
    await assert.rejects(buffer(broken.restic.read(part)), {
      message: 'restic dump has failed: no pack',
    })
  })
})
