// Hosts of all releases share one table. A new kind of record adds a line to `stored-bytes.txt`;
// the lines that are there must not change.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import type { TableEntry } from '../../../src/cluster/store/entry.ts'
import { isJsonObject } from '../../../src/lib/json-schemas.ts'
import { findKind } from '../../../src/scheduler/records/find-kind.ts'
import * as kinds from '../../../src/scheduler/records/kinds.ts'
import { SCHEDULER_RETENTION } from '../../../src/scheduler/records/retention.ts'
import { keepUsableEntries } from '../../../src/scheduler/records/usable-entries.ts'
import { writeEveryKind } from './every-kind.ts'

const kindsOf = (entries: readonly TableEntry[]): string =>
  [...new Set(entries.map(({ key }) => key.split('/')[0]))].sort().join(' ')

describe('the records of every kind', () => {
  const entries = writeEveryKind().all()
  const withUnknown = [...entries, { key: 'future/1', epoch: 1, by: 'h9', value: { wishes: {} } }]

  test('are all in this test, each kind with a prefix of its own', () => {
    assert.deepEqual(
      new Set(entries.map(({ key }) => findKind(key))),
      new Set(Object.values(kinds)),
    )
  })

  test("keep a newer host's fields when they are read and written again", () => {
    for (const { key, value } of entries) {
      const kind = findKind(key)!
      if (!isJsonObject(value) || kind.isTombstone?.(value)) continue
      const stored = { ...value, future: [1] }
      assert.deepEqual(kind.encode(kind.decode(stored) as never), stored, key)
    }
  })

  test('are stored byte for byte as 1.9.4 stores them', () => {
    assert.deepEqual(
      entries.map(({ key, value }) => `${key} ${JSON.stringify(value)}`).sort(),
      readFileSync(join(import.meta.dirname, 'stored-bytes.txt'), 'utf8')
        .trimEnd()
        .split('\n'),
    )
  })

  test('expire only if they are transient or say that a service was removed', () => {
    assert.equal(
      kindsOf(withUnknown.filter(SCHEDULER_RETENTION.isTransient)),
      'alert alert-error move notice schedule-request schedule-vote',
    )
    assert.deepEqual(
      withUnknown.filter(SCHEDULER_RETENTION.isTombstone).map(({ key }) => key),
      ['service/shop/removed'],
    )
  })

  test('count as intact, also beside one of an unknown kind', () => {
    assert.equal(keepUsableEntries(withUnknown, true), withUnknown)
  })

  test('are dropped for an invalid value only if the scheduler decides by them', () => {
    const broken = withUnknown.map((entry) => ({ ...entry, value: 7 }))
    assert.equal(
      kindsOf(keepUsableEntries(broken, true)),
      'acme-budget alert alert-error alerts certificate-failure deploy floating future handlers image proxy reported schedule-request schedule-vote setting',
    )
  })

  test('are dropped if they are history under a name that does not fit', () => {
    const misnamed = entries.flatMap((entry) => [
      ...(entry.key.startsWith('release-spec/') ? [{ ...entry, key: `${entry.key}0` }] : []),
      ...(entry.key.startsWith('release/') ? [{ ...entry, key: 'release/Shop/web/r1' }] : []),
    ])
    assert.equal(misnamed.length, 2)
    assert.deepEqual(keepUsableEntries(misnamed, true), [])
  })

  test('go with a damaged service only if they are its sibling or a run log', () => {
    const rest = entries.filter(({ key }) => key !== 'service/shop/web')
    const kept = keepUsableEntries(rest, false)
    assert.equal(kindsOf(rest.filter((entry) => !kept.includes(entry))), 'run service')
  })
})
