// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { openRegistry } from '../../support/registry.ts'

const socketPath = (process.env['DOCKER_HOST'] ?? '/var/run/docker.sock').replace('unix://', '')

test("a registry tells an image's architectures, and a private one's only with the login", async (t) => {
  const registry = await openRegistry()
  t.after(registry.close)
  await registry.publish('both', { text: '', arches: ['amd64', 'arm64'] })
  const logins = { forImage: async () => registry.login, all: async () => ({}) }
  const image = `${registry.at}/both:latest`
  const docker = connectDocker({ socketPath, logins })
  assert.deepEqual(await docker.listArchitectures(image), ['amd64', 'arm64'])
  await assert.rejects(connectDocker({ socketPath }).listArchitectures(image))
})
