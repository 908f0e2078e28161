import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ResticSnapshot } from '../../../src/operations/backup/backup-catalog.ts'
import { findObsoleteSnapshots } from '../../../src/operations/backup/worker/retention.ts'
import type { KeepPolicy } from '../../../src/spec/service/backup.ts'
import { backupsOf, taken } from './fixtures.ts'

/** What is left after the retention that follows the last of these backups. */
const apply = (keep: KeepPolicy, snapshots: ResticSnapshot[]): ResticSnapshot[] => {
  const { id: latest = '', time = '' } = backupsOf(snapshots).at(-1) ?? {}
  const obsolete = findObsoleteSnapshots(snapshots, {
    series: 'a',
    latest,
    keep,
    now: Date.parse(time),
  })
  return snapshots.filter((each) => !obsolete.includes(each))
}

const listKept = (keep: KeepPolicy, ...backups: ResticSnapshot[][]): string[] => [
  ...new Set(apply(keep, backups.flat()).map(({ id }) => id.slice(5, 13))),
]

const day = (index: number): string =>
  new Date(Date.UTC(2027, 0, 1 + index, 3)).toISOString().slice(0, 13)

describe('the retention of backups', () => {
  test('levels off at the last days and months', () => {
    let snapshots: ResticSnapshot[] = []
    for (let index = 0; index < 500; index++)
      snapshots = apply({ last: 3, daily: 14, monthly: 12 }, [...snapshots, ...taken(day(index))])
    const kept = backupsOf(snapshots).map(({ id }) => id.slice(0, 10))
    assert.deepEqual(
      [kept.length, kept[0], kept[10], kept[11], kept.at(-1)],
      [25, '2027-06-30', '2028-04-30', '2028-05-01', '2028-05-14'],
    )
    assert.equal(snapshots.length, 2 * kept.length)
  })

  test('keeps the last backup of each period, with weeks from Monday', () => {
    const ids = [
      '2026-12-31T03',
      '2027-01-03T03',
      '2027-01-03T04',
      '2027-01-04T03',
      '2027-01-05T03',
    ]
    const kept = (keep: KeepPolicy) => listKept(keep, ...ids.map((id) => taken(id)))
    assert.deepEqual(kept({ last: 2 }), ['01-04T03', '01-05T03'])
    assert.deepEqual(kept({ hourly: 4 }), ['01-03T03', '01-03T04', '01-04T03', '01-05T03'])
    assert.deepEqual(kept({ daily: 3 }), ['01-03T04', '01-04T03', '01-05T03'])
    assert.deepEqual(kept({ weekly: 2 }), ['01-03T04', '01-05T03'])
    assert.deepEqual(kept({ yearly: 2 }), ['12-31T03', '01-05T03'])
    assert.deepEqual(kept({}), ['01-05T03'])
  })

  test('keeps the new backup even if the clock was set back', () => {
    const snapshots = [...taken(day(1)), ...taken(day(2))]
    assert.deepEqual(
      findObsoleteSnapshots(snapshots, { series: 'a', latest: day(1), keep: { last: 1 }, now: 0 }),
      [],
    )
  })

  test('touches no other series, and no snapshot that is not of a backup', () => {
    const foreign = {
      id: 'xxxx-by hand',
      time: '2020-01-01T00:00:00Z',
      paths: ['/shop.tar'],
      tags: [],
    }
    const kept = listKept(
      { last: 1 },
      [foreign],
      taken(day(0), { series: 'old' }),
      taken(day(1)),
      taken(day(90)),
    )
    assert.deepEqual(kept, ['by hand', '01-01T03', '04-01T03'])
  })

  test('keeps the last backup from before a part was emptied or vanished', () => {
    for (const files of [{ 'shop.tar': 1000, 'db.dump': 4 }, { 'shop.tar': 1000 }] as Record<
      string,
      number
    >[]) {
      let snapshots = taken(day(0), { files: { 'shop.tar': 1000, 'db.dump': 10 } })
      for (let index = 1; index < 5; index++)
        snapshots = apply({ last: 1 }, [...snapshots, ...taken(day(index), { files })])
      assert.deepEqual(
        backupsOf(snapshots).map(({ id }) => id),
        [day(0), day(4)],
      )
    }
    assert.deepEqual(
      listKept({ last: 1 }, taken(day(0)), taken(day(1), { files: { 'shop.tar': 50 } })),
      ['01-02T03'],
    )
  })

  test('lets no partial backup take the place of a complete one, and removes it after 30 days', () => {
    for (const kind of ['partial', 'none']) {
      const backups = [
        taken(day(0)),
        taken(day(1), { kind }),
        taken(day(2), { kind }),
        taken(day(32)),
      ]
      assert.deepEqual(listKept({ last: 2 }, ...backups), ['01-01T03', '01-03T03', '02-02T03'])
    }
  })

  test('keeps what a restore has replaced, and the note of the last rehearsal', () => {
    const rehearsed = { files: { 'shop.tar': 100, rehearsed: 9 } }
    const snapshots = [
      taken(day(0), { kind: 'undo' }),
      taken(day(1), rehearsed),
      taken(day(2), rehearsed),
      taken(day(99)),
    ]
    assert.deepEqual(
      apply({ last: 1 }, snapshots.flat()).map(({ id }) => id.slice(5)),
      [
        '01-01T03 shop.tar',
        '01-01T03 index.json',
        '01-03T03 rehearsed',
        '04-10T03 shop.tar',
        '04-10T03 index.json',
      ],
    )
  })
})
