import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ContainerInspect } from '../../../src/drivers/docker/client.ts'
import { type EnsureRouterDocker, ensureRouter } from '../../../src/network/router/ensure-router.ts'
import type { RouterSpec } from '../../../src/network/router/router-container.ts'

test("a user's container that has the router's name is not replaced", async () => {
  const docker = { removeContainer: () => assert.fail('removed') } as unknown as EnsureRouterDocker
  const spec = { uplink: { network: 'serfnode' } } as RouterSpec
  const other = { Config: { Labels: {} }, NetworkSettings: { Networks: {} } } as ContainerInspect
  await assert.rejects(
    ensureRouter(docker, 'serfnode-router', spec, other),
    /another container has the name serfnode-router/,
  )
})
