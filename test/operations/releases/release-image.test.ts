import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { HostClient } from '../../../src/connect/api/host-client.ts'
import { assertImageExists } from '../../../src/operations/releases/release-image.ts'
import { deploy, releasesOn, version } from '../../scheduler/releases/fixtures.ts'
import { createSimulation } from '../../scheduler/simulation.ts'

/** The only host of its cluster. Its engine has images for another processor under these names. */
const hostWith = (...refs: string[]) =>
  ({
    hosts: async () => ({ self: 'h1', hosts: [] }),
    docker: {
      version: async () => ({ Arch: 'amd64' }),
      inspectImage: async (ref: string) =>
        refs.includes(ref) ? { Id: ref, Architecture: 'arm64' } : undefined,
    },
  }) as unknown as HostClient

test('a rollback needs a copy of its image, for any processor, or else a registry', async () => {
  const sim = createSimulation(1)
  deploy(sim, 'h1', version('a', { image_digest: 'app@sha256:2' }), version('b'))
  const [built, pulled] = releasesOn(sim, 'h1')
  await assertImageExists(hostWith('sha256:1'), built!)
  await assertImageExists(hostWith(), pulled!)
  await assert.rejects(assertImageExists(hostWith(), built!), /image of release 2 any more/)
})
