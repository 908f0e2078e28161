import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ComposeProject } from '../../../src/spec/compose/model.ts'
import { withUnhealthyRestarts } from '../../../src/spec/compose/restart-policy.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { withCapabilityConstraints } from '../../../src/spec/versions/capabilities.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import { requiredCapabilities } from '../../support/required-capabilities.ts'

const NO = { restart: { policy: 'no' } } as const

const after = (time?: string) =>
  time && { 'x-serfnode': { restart_unhealthy: { after: time, times: 2 } } }

const convert = (times: { project?: string; own?: string }, changes: Partial<ServiceSpec> = {}) => {
  const project = { ...after(times.project), services: { web: { ...after(times.own) } } }
  return withUnhealthyRestarts(project as unknown as ComposeProject, 'web', spec(changes))
}

describe('x-serfnode.restart_unhealthy', () => {
  test("of a service overrides the project's", () => {
    assert.deepEqual(convert({ project: '2m0s' }).restart_unhealthy, { after: 120_000, times: 2 })
    assert.equal(convert({ project: '2m0s', own: '5s' }).restart_unhealthy?.after, 5_000)
  })

  test('of the project does not apply with restart: "no" or to a job, but their own does', () => {
    for (const changes of [NO, { is_job: true }]) {
      assert.equal(convert({ project: '2m0s' }, changes).restart_unhealthy, undefined)
      assert.equal(convert({ own: '5s' }, changes).restart_unhealthy?.after, 5_000)
    }
  })

  test('needs newer hosts, which restart: "no" alone does not', () => {
    const needs = (each: ServiceSpec) => requiredCapabilities(withCapabilityConstraints(each))
    assert.deepEqual(needs(convert({ own: '5s' })), ['restart-unhealthy'])
    assert.deepEqual(needs(convert({}, NO)), [])
  })
})
