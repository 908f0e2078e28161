import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createTable } from '../../../src/cluster/store/table.ts'
import { advanceSchedules } from '../../../src/policies/schedules/advance-schedules.ts'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import { recordDeployedImages } from '../../../src/scheduler/images/deployed-images.ts'
import { dropOneOffRecords } from '../../../src/scheduler/one-off-records.ts'
import { getRecord, putRecord } from '../../../src/scheduler/records/define-record.ts'
import { serviceCodec } from '../../../src/scheduler/records/kinds.ts'
import { SCHEDULER_RETENTION } from '../../../src/scheduler/records/retention.ts'
import {
  findSpecChanges,
  findSurplusReleases,
  MAX_RELEASES,
} from '../../../src/scheduler/releases/retention.ts'
import type { ServiceRecord } from '../../../src/scheduler/state.ts'
import type { ClusterView } from '../../../src/scheduler/view.ts'
import { writeEdits } from '../../../src/scheduler/write-edits.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'

const service = (changes: object = {}, record: object = {}): ServiceRecord => ({
  spec: spec(changes),
  home: 'h1',
  versionVector: {},
  ...record,
})

const viewOf = (state: Record<string, object>) =>
  ({
    self: 'h1',
    state: Object.fromEntries(
      Object.entries({ hosts: {}, ...state }).map(([name, map]) => [
        name,
        new Map(Object.entries(map)),
      ]),
    ),
  }) as unknown as ClusterView

const tableWith = (keys: string[] = [], value: object = {}) => {
  const table = createTable({ by: 'h1', incarnation: '1', now: () => 1, records: [] })
  for (const key of keys) table.put(key, value)
  return { table, left: () => keys.filter((key) => table.get(key)?.value) }
}

describe('the record of one-off containers', () => {
  const oneOff = (record = {}) => service({ one_off_of: 'web' }, record)

  test('outlasts down only while one of them runs', () => {
    const fate = (endpoint: object) => {
      const { table } = tableWith()
      const view = viewOf({
        services: { 'shop/run': oneOff() },
        hosts: { h2: { network: { endpoints: [endpoint] } } },
      })
      deleteServices(table, view, 'shop', ['web'])
      return getRecord(table, serviceCodec, 'shop/run')?.deleting ? 'goes' : 'stays'
    }
    assert.equal(fate({ service: 'shop/run', state: 'ready' }), 'stays')
    assert.equal(fate({ service: 'shop/run', state: 'reserved' }), 'goes')
    assert.equal(fate({ service: 'shop2/run', state: 'ready' }), 'goes')
  })

  test('is dropped only by its own host, and only once', () => {
    const isDropped = (record: object) =>
      dropOneOffRecords(tableWith().table, viewOf({ services: { 'shop/run': oneOff(record) } }), [
        'shop/run',
      ])
    assert.deepEqual([{}, { home: 'h2' }, { deleting: true }].map(isDropped), [true, false, false])
  })
})

describe('the records that belong to a service', () => {
  test('of its policies stay for as long as it has them', () => {
    const keys = ['schedule/shop/web', 'autoscale/shop/web']
    const leftAfter = (edit: ServiceRecord) => {
      const { table, left } = tableWith(keys)
      writeEdits(table, 'h1', [['shop/web', edit]])
      return left()
    }
    const policies = { schedule: {}, autoscale: {} }
    assert.deepEqual(leftAfter(service(policies)), keys)
    assert.deepEqual(leftAfter(service(policies, { deleting: true })), [])
  })

  test('of its schedule stay if this release cannot read the service', () => {
    const schedules = { 'shop/newer': {}, 'shop/gone': {}, 'shop/going': {}, 'shop/plain': {} }
    const { table, left } = tableWith(Object.keys(schedules).map((key) => `schedule/${key}`))
    table.put(serviceCodec.key('shop/newer'), { spec: 'of a newer release' })
    putRecord(table, serviceCodec, 'shop/gone', { versionVector: {} })
    const services = {
      'shop/going': service({ schedule: {} }, { deleting: true }),
      'shop/plain': service(),
    }
    advanceSchedules(table, viewOf({ schedules, services }))
    assert.deepEqual(left(), ['schedule/shop/newer'])
  })

  test('of its images stay while it or its history exists', () => {
    const keys = ['image/shop/web', 'image/shop/removed', 'image/shop/forgotten']
    const { table, left } = tableWith(keys, { current: [], earlier: [] })
    recordDeployedImages(
      table,
      viewOf({ services: { 'shop/web': service() }, histories: { 'shop/removed': {} } }),
      'shop2',
      { services: {} },
    )
    assert.deepEqual(left(), keys.slice(0, 2))
  })

  test('of its releases stay up to the limit, and the one that runs beyond it', () => {
    const { version } = spec()
    for (const outcome of ['rolled-back', 'overruled']) {
      const failures = Array.from({ length: MAX_RELEASES }, (_, id) => ({ id, version, outcome }))
      assert.deepEqual(findSurplusReleases(failures.slice(1) as never, service()), [])
      assert.deepEqual(findSurplusReleases([{ version }, ...failures] as never, service()), [
        failures[0],
      ])
    }
    const specs = new Map([[version, { spec: spec(), home: 'h1' }]])
    assert.deepEqual(findSpecChanges({ releases: [{ version }], specs } as never, service()), [])
  })

  test('do not expire for looking like a deleted service', () => {
    const value = serviceCodec.encode({ versionVector: {} })
    assert.equal(
      SCHEDULER_RETENTION.isTombstone({ key: 'image/shop/web', epoch: 0, by: 'h1', value }),
      false,
    )
  })
})
