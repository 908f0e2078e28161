import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openHostImages } from '../../src/agent/host/images/host-images.ts'
import { deploy, version } from '../scheduler/releases/fixtures.ts'
import { createSimulation } from '../scheduler/simulation.ts'
import { recordingLogger } from '../support/recording-logger.ts'

test('a host without the records of any project, which may be lost, gives up no image', async () => {
  const tag = 'serfnode-release:unknown'
  const image = { Id: 'old', RepoTags: ['web:1', tag] }
  const removed: string[] = []
  const docker = {
    listImages: async () => [image],
    inspectImage: async (ref: string) => (ref === tag ? image : undefined),
    removeImage: async (ref: string) => removed.push(ref),
  }
  const sim = createSimulation(1)
  const removedAfterPass = async (): Promise<string[]> => {
    const table = { index: () => '1', records: () => [], get: () => undefined }
    const parts = { docker, table, remoteEngines: () => [], log: recordingLogger() }
    const images = await openHostImages(parts as never)
    images.update(sim.host('h1').view!)
    // It is queued behind the removal.
    await images.api.resolve([])
    return removed
  }
  sim.run(5_000)
  assert.deepEqual(await removedAfterPass(), [])
  deploy(sim, 'h1', version('a'))
  assert.deepEqual(await removedAfterPass(), [tag])
})
