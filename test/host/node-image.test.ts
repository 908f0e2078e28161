import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { bindNodeImage } from '../../src/host/node-image.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { toReport } from '../scheduler/simulated-container.ts'

const SYSTEM = spec({ system: { inputs: '', revision: 1 } })

const assignOn = (image: string, service = SYSTEM) =>
  bindNodeImage(image).toLocalAssignments({
    a: { services: { b: { spec: service, numbers: [1], updateUpTo: 0 } } },
  })['a']!.services['b']!

describe("the image of a host's node", () => {
  test('replaces the container of a system service, without waiting for other hosts', () => {
    const { spec, updateUpTo } = assignOn('new')
    assert.deepEqual([spec.image, updateUpTo], ['new', undefined])
    assert.notEqual(spec.version, assignOn('old').spec.version)
  })

  test("is not used for a user's service", () => {
    assert.deepEqual(assignOn('new', spec()), { spec: spec(), numbers: [1], updateUpTo: 0 })
  })

  test('decides whether other hosts hear that a replica is up to date', () => {
    const isUpToDate = (image: string): boolean => {
      const report = toReport({ spec: assignOn(image).spec, createdAt: 0, upAt: 0 }, 1)
      return (
        bindNodeImage('new')
          .toSharedReports(new Map([['a', report]]))
          .get('a')?.version === SYSTEM.version
      )
    }
    assert.deepEqual(['old', 'new'].map(isUpToDate), [false, true])
  })
})
