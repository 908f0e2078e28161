import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { describeError } from '../../../src/lib/errors.ts'
import { listBackups } from '../../../src/operations/backup/backup-catalog.ts'
import {
  applyRetention,
  prepareRepository,
} from '../../../src/operations/backup/worker/repository.ts'
import { ResticError } from '../../../src/operations/backup/worker/restic.ts'
import type { BackupSettings } from '../../../src/spec/service/backup.ts'
import { failEachCall, type Watch } from '../../support/failing-calls.ts'
import { SETTINGS, taken } from './fixtures.ts'

const [OLD, OLDER, NEW] = ['2020-01-02T03', '2020-01-01T03', '2020-01-03T03']

type Storage = {
  snapshots?: ReturnType<typeof taken>
  /** By command. */
  failures?: Record<string, ResticError['code']>
  hasUnreadable?: boolean
  /** It confirms each removal, and does none. */
  ignoresRemovals?: boolean
  keep?: BackupSettings['keep']
}

const openRepository = (
  { failures = {}, keep = { last: 1 }, ...storage }: Storage = {},
  watch: Watch = (fake) => fake,
) => {
  const state = { snapshots: storage.snapshots ?? [OLDER, OLD, NEW].flatMap((id) => taken(id)) }
  const [commands, log]: [string[], string[]] = [[], []]
  const failIfTold = (command: string): void => {
    if (failures[command]) throw new ResticError(failures[command], `no ${command}`)
  }
  const restic = watch({
    list: async ({ skipsUnreadable = false } = {}) => {
      failIfTold('list')
      if (storage.hasUnreadable && !skipsUnreadable) throw new ResticError('unreadable', 'damaged')
      return state.snapshots
    },
    run: async ([command = '', ...ids]: string[]) => {
      commands.push(command)
      failIfTold(command)
      if (command !== 'forget' || storage.ignoresRemovals) return
      const isStored = (id: string) => state.snapshots.some((each) => each.id === id)
      assert.ok(ids.length > 0 && ids.every(isStored), 'forget takes only stored snapshots')
      state.snapshots = state.snapshots.filter(({ id }) => !ids.includes(id))
    },
  })
  const err = { line: (text: string) => log.push(text) }
  const context = { restic, err, settings: { ...SETTINGS, keep } }
  return {
    state,
    commands,
    log,
    restic,
    prepare: () => prepareRepository(context as never),
    run: () => applyRetention(NEW, 'a', context as never),
  }
}

describe('preparing a repository', () => {
  test('creates one only if there is none', async () => {
    const missing = openRepository({ failures: { list: 'no-repository' } })
    assert.deepEqual(await missing.prepare(), [])
    assert.deepEqual(missing.commands, ['init'])
    for (const code of ['failed', 'wrong-password'] as const) {
      const { prepare, commands } = openRepository({ failures: { list: code } })
      await assert.rejects(prepare(), { code })
      assert.deepEqual(commands, [])
    }
  })

  test('says what to do about one without its config', async () => {
    const { prepare, restic } = openRepository({
      failures: { list: 'no-repository', init: 'failed' },
    })
    await assert.rejects(prepare(), { message: 'no init' })
    restic.run = () => Promise.reject(new ResticError('failed', 'repository already contains keys'))
    await assert.rejects(prepare(), /bring config back and delete nothing.*another folder/)
  })

  test('is not hindered by a damaged snapshot, and needs nothing but the listing', async () => {
    const { prepare, state, commands } = openRepository({ hasUnreadable: true })
    assert.deepEqual([await prepare(), commands], [state.snapshots, []])
  })
})

describe('removing old backups', () => {
  test('never leaves a backup listed without its parts, or a failure unreported', async () => {
    const good = await failEachCall(
      (watch) => openRepository({}, watch),
      ({ state, calls, error, log }) => {
        const backups = listBackups(state.snapshots)
        assert.equal(backups.at(-1)?.id, NEW)
        for (const { files } of backups) assert.deepEqual(files, { 'shop.tar': 100 })
        if (!calls.some(({ hasFailed }) => hasFailed)) return
        assert.match(
          describeError(error),
          /is complete, but old ones cannot be removed: the planted/,
        )
        assert.deepEqual(log, [])
      },
    )
    assert.deepEqual(good.state.snapshots, taken(NEW))
    assert.deepEqual(good.commands, ['unlock', 'forget', 'forget', 'prune'])
    assert.deepEqual(good.log, ['old backups removed: 2'])
  })

  test('also removes parts without an index, and an index without parts', async () => {
    for (const rest of [taken(OLD, { kind: 'none' }), taken(OLD, { files: {} })]) {
      const { run, state } = openRepository({ snapshots: [...rest, ...taken(NEW)] })
      await run()
      assert.deepEqual(state.snapshots, taken(NEW))
    }
  })

  test('only clears stale locks if all is kept, as far as the key may', async () => {
    for (const keep of ['all', { last: 3 }] as const)
      for (const storage of [{}, { failures: { unlock: 'denied' } }] as const) {
        const { run, commands, log } = openRepository({ keep, ...storage })
        await run()
        assert.deepEqual([commands, log], [['unlock'], []])
      }
  })

  test('is left out, and says so, if the key may not delete or another program has a lock', async () => {
    for (const [failures, commands, reason] of [
      [{ unlock: 'denied' }, ['unlock'], /the key may not delete/],
      [{ forget: 'denied' }, ['unlock', 'forget'], /the key may not delete/],
      [{ forget: 'locked' }, ['unlock', 'forget'], /the repository is locked/],
    ] as const) {
      const repository = openRepository({ failures })
      await repository.run()
      assert.deepEqual(repository.commands, commands)
      assert.match(repository.log.join(), reason)
    }
  })

  test('fails if the storage removes snapshots, but not their data', async () => {
    await assert.rejects(
      openRepository({ failures: { prune: 'denied' } }).run(),
      /cannot be removed/,
    )
  })

  test('stops at the indexes if the storage only claims to have removed them', async () => {
    const { run, commands } = openRepository({ ignoresRemovals: true })
    await assert.rejects(run(), (error) => /still has/.test(describeError(error)))
    assert.deepEqual(commands, ['unlock', 'forget'])
  })

  test('removes nothing, and fails, while a snapshot cannot be read', async () => {
    for (const [keep, message] of [
      ['all', /cannot be listed/],
      [{ last: 1 }, /cannot be removed/],
    ] as const) {
      const { run, commands } = openRepository({ keep, hasUnreadable: true })
      await assert.rejects(run(), message)
      assert.deepEqual(commands, ['unlock'])
    }
  })
})
