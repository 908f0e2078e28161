import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { toVolumeViews } from '../../src/views/volume-view.ts'
import { placed } from '../runtime/replicas/fixtures.ts'
import { deployed, job } from '../scheduler/job-fixtures.ts'

const user = placed({ has_data: true, volumes: ['data'] })
const backup = job('job', { placement: user.placement })

/** The job mounts the volume before the other services are deployed. */
const listOwners = (others: Record<string, ServiceSpec>): string[] => {
  const sim = deployed({ backup }, 1)
  sim.up('h1', { backup, ...others })
  sim.run(8_000)
  return toVolumeViews(sim.host('h1').view!.state).map(({ service }) => service)
}

describe('a volume that a job has mounted first', () => {
  test('is listed as the data of the service that shares it', () => {
    assert.deepEqual(listOwners({ db: user }), ['db'])
  })

  test("stays the job's without such a service, or with a global one, whose data leave would give up", () => {
    assert.deepEqual(listOwners({}), ['backup'])
    const agent = placed({ ...user.placement, is_global: true })
    assert.deepEqual(listOwners({ agent }), ['backup'])
  })
})
