import assert from 'node:assert/strict'
import { afterEach, describe, test } from 'node:test'
import { type CommandError, formatHint } from '../../../../src/lib/command-error.ts'
import { formatAdvice } from '../../../../src/lib/steps.ts'
import {
  chooseRecovery,
  parseRecoveryTime,
  toRecovery,
} from '../../../../src/operations/backup/archive/choose-recovery.ts'
import {
  addLaterCommits,
  recoverDump,
  refuseTimeFlags,
} from '../../../../src/operations/backup/restore/restore-source.ts'
import { SETTINGS } from '../fixtures.ts'

const day = (number: number) => `2027-01-${`${number}`.padStart(2, '0')}T00:00:00.000Z`
const window = (archive: string, days: number[], until: number, is_current = false) => ({
  service: 'db',
  archive,
  from: day(days[0]!),
  until: day(until),
  is_current,
  bases: days.map((each) => ({
    backup: `base${each}`,
    time: day(each),
    bytes: 1,
    timeline: 'current',
  })),
})
const refusal = (pattern: RegExp) => (error: CommandError) => {
  assert.match(`${error.message}\n${formatHint(error.hint ?? '')}`, pattern)
  return true
}

describe('the time of --at', () => {
  const zone = process.env.TZ
  afterEach(() => {
    if (zone === undefined) delete process.env.TZ
    else process.env.TZ = zone
  })

  test("is in this machine's zone, which it names, unless it has its own", () => {
    process.env.TZ = 'Europe/Berlin'
    assert.deepEqual(parseRecoveryTime('2027-01-05 14:02'), {
      time: '2027-01-05T13:02:00.000Z',
      words: '2027-01-05 14:02:00 Europe/Berlin (2027-01-05 13:02:00 UTC)',
    })
    assert.equal(parseRecoveryTime('2027-01-05 14:02 utc').words, '2027-01-05 14:02:00 UTC')
    for (const text of [
      '2027-01-05T13:02:30.25Z',
      '2027-01-05 15:02:30.250123+02',
      '2027-01-05 07:32:30.25 -05:30',
      '2027-01-05 14:02:30.25+0100',
    ])
      assert.equal(parseRecoveryTime(text).time, '2027-01-05T13:02:30.250Z', text)
    assert.equal(parseRecoveryTime('latest').time, undefined)
  })

  test('must exist', () => {
    process.env.TZ = 'Europe/Berlin'
    for (const text of ['', 'yesterday', '2027-01-05', '05/01/2027 14:02', '2027-01-05 14:02 CET'])
      assert.throws(() => parseRecoveryTime(text), /expected a date and a time/, text)
    for (const text of [
      '2027-02-30 10:00',
      '2027-02-30 10:00Z',
      '2027-01-05 25:00',
      '2027-03-28 02:30',
    ])
      assert.throws(() => parseRecoveryTime(text), /there is no such time/, text)
  })

  test('needs a service with an archive, and no backup beside it', () => {
    const settings = { ...SETTINGS, archived: ['db'], repository: 'rest:x' }
    refuseTimeFlags({ service: 'db', at: 'latest' }, settings)
    refuseTimeFlags({ service: 'web' }, settings)
    for (const [scope, reason] of [
      [{ at: 'latest' }, /name db after restore/],
      [{ service: 'web', at: 'latest' }, /needs a service with an archive/],
      [{ service: 'db', at: 'soon' }, /expected a date/],
      [{ service: 'db', at: 'latest', from: 'a' }, /cannot be combined/],
      [{ service: 'db', archive: 'a' }, /--archive needs --at/],
    ] as const)
      assert.throws(() => refuseTimeFlags(scope, settings), refusal(reason))
    assert.throws(
      () => refuseTimeFlags({ service: 'db', at: 'latest' }, { ...settings, archived: undefined }),
      /does not speak rest:/,
    )
  })
})

describe('a recovery', () => {
  const windows = [window('a', [1, 3], 5), window('a', [7], 9), window('b', [11], 12)]
  const choose = (time?: string, archive?: string, all = windows) =>
    chooseRecovery(all, { service: 'db', time, archive }, 'again')

  test('begins at the last base backup before its time, and a rehearsal at the one before', () => {
    assert.deepEqual(
      [1, 2, 3, 5, 8, 12].map((each) => choose(day(each)).backup),
      ['base1', 'base1', 'base3', 'base3', 'base7', 'base11'],
    )
    assert.deepEqual(
      windows.map((each) => toRecovery(each, undefined, 1).backup),
      ['base1', 'base7', 'base11'],
    )
  })

  test('is refused outside the windows, which it names', () => {
    for (const time of ['2026-12-31T23:59:59.000Z', day(6), day(13)])
      assert.throws(
        () => choose(time),
        refusal(/cannot return to .*from 2027-01-01 00:00:00 UTC to 2027-01-05.*, and from/s),
      )
    assert.throws(() => choose(day(2), 'b'), /cannot return/)
    assert.throws(() => choose(day(2), 'c'), /no archive c/)
    assert.throws(() => chooseRecovery(windows, { service: 'other' }, ''), /other has no archive/)
  })

  test('of the latest commit takes the last window, but never chooses between two databases', () => {
    assert.equal(choose(undefined, 'a').backup, 'base7')
    assert.throws(
      () => choose(),
      refusal(/several archives.*again --archive a.*again --archive b/s),
    )
  })
})

describe('the commits after the last backup', () => {
  const add = (windows: object[] | Error, isOnNewServers: boolean, scope = {}, kind = 'whole') => {
    const worker = async () => (windows instanceof Error ? Promise.reject(windows) : windows)
    const backup = { id: 'night', time: day(4), kind }
    const source = { backup, words: 'the backup', recoveries: [] } as never
    return addLaterCommits(source, { services: ['db'], scope, isOnNewServers }, worker as never)
  }
  const lost = [window('old', [1], 2), window('a', [3], 5)]

  test('are restored on new servers', async () => {
    const { warnings, ...source } = await add(lost, true)
    assert.deepEqual(
      [source.recoveries.map((each) => [each.archive, each.time]), warnings],
      [[['a', undefined]], []],
    )
    assert.equal(source.words, 'the backup, and the archive of db until 2027-01-05 00:00:00 UTC')
  })

  test('are only offered beside present data, or with a backup that the user has named', async () => {
    for (const { warnings, ...source } of [
      await add(lost, false),
      await add(lost, true, { from: 'night' }),
    ]) {
      assert.deepEqual(source.recoveries, [])
      assert.match(
        warnings.map((each) => formatAdvice(each)).join(),
        /up to 2027-01-05.*serfnode backup restore db --at latest --archive a$/,
      )
    }
    assert.deepEqual((await add([window('a', [3], 5, true)], false)).warnings, [])
  })

  test('are no part of an undo, or of the dump of another service', async () => {
    const undo = await add(lost, true, {}, 'undo')
    assert.deepEqual([undo.recoveries, undo.warnings], [[], []])
    const dump = { services: ['other'] } as never
    const unused = () => assert.fail()
    const source = await add(lost, true)
    assert.deepEqual(await recoverDump(dump, source, {}, unused), [dump])
  })

  test('are not left out in silence, if they cannot be read or two databases have some', async () => {
    await assert.rejects(add(new Error('away'), true), refusal(/backup restore --from night/))
    assert.deepEqual((await add(new Error('away'), false)).warnings, [{ text: 'away' }])
    await assert.rejects(
      add([...lost, window('empty', [6], 7)], true),
      refusal(/--from night.*--archive a.*--archive empty/s),
    )
  })

  test('name the dump as the way out, if the storage takes no write', async () => {
    const worker = () => Promise.reject(new Error('read-only'))
    const dump = { services: ['db'] } as never
    await assert.rejects(
      recoverDump(dump, await add(lost, true), {}, worker),
      refusal(/later commits of db.*backup restore --from night/s),
    )
  })
})
