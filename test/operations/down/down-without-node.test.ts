import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { CommandContext } from '../../../src/cli/command.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { awaitNetworkRemoval } from '../../../src/operations/down/project-networks.ts'
import { needsHostNetworking } from '../../../src/operations/hosts/host-networking.ts'
import { forwarderContainer } from '../../../src/runtime/ports/forwarder-container.ts'

/** An engine with one forwarder for each service, which records what is changed. */
const engineWith = (...services: string[]) => {
  const run = { target: 80, protocol: 'tcp', count: 1 } as const
  const forwarders = services.map((service) => {
    const forwarder = { service, run, link: '240.77.0.1', router: '240.78.0.2', revision: 1 }
    return { Id: service, ImageID: 'node', Labels: forwarderContainer(forwarder, 'node').Labels }
  })
  const changes: string[] = []
  const docker = {
    listContainers: async ({ labels = [] }: { labels?: string[] }) =>
      labels.every((label) => label.endsWith('=ports')) ? forwarders : [],
    listNetworks: async () => [],
    inspectNetwork: async () => ({ Id: 'network' }),
    version: async () => ({}),
    info: async () => ({}),
    createContainer: async () => ({ Id: 'helper' }),
    startContainer: async () => {},
    exec: async (_: string, { cmd, stdin }: { cmd: string[]; stdin?: string }) => {
      changes.push(`${cmd[1]} the table to ${stdin ?? 'nothing'}`)
      return { exitCode: 0 }
    },
    removeContainer: async (id: string) => {
      if (services.includes(id)) changes.push(`remove ${id}`)
    },
  } as unknown as Docker
  return { docker, changes }
}

describe('down on a host without a node', () => {
  test("removes the port table before the project's forwarders", async () => {
    const { docker, changes } = engineWith('shop/web', 'blog/web')
    const context = { signal: new AbortController().signal, err: {} } as CommandContext
    await awaitNetworkRemoval('shop', [], { docker, host: undefined }, context)
    assert.deepEqual(changes, ['set the table to nothing', 'remove shop/web'])
  })

  test('keeps the router for the ports of another project', async () => {
    assert.equal(await needsHostNetworking(engineWith('shop/web', 'blog/web').docker, 'shop'), true)
    assert.equal(await needsHostNetworking(engineWith('shop/web').docker, 'shop'), false)
  })
})
