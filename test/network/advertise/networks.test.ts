import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DockerNetwork } from '../../../src/drivers/docker/api/networks.ts'
import type { ContainerInspect } from '../../../src/drivers/docker/container-types.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import {
  addressesOutsideBridges,
  inspectAttachedNetworks,
} from '../../../src/network/advertise/networks.ts'

test('a removed network is skipped, but a busy engine is an error', async () => {
  const NetworkSettings = {
    Networks: { gone: {}, net: { IPAddress: '10.0.0.2', IPPrefixLen: 24 } },
  }
  const container = { NetworkSettings } as unknown as ContainerInspect
  const failingWith = (error: Error) => ({
    inspectNetwork: async (id: string) => {
      if (id === 'gone') throw error
      return { Driver: 'bridge', Internal: false } as DockerNetwork
    },
  })
  const result = await inspectAttachedNetworks(
    failingWith(new DockerError('not-found', 'inspect: gone')),
    container,
  )
  assert.deepEqual(result, [
    { name: 'net', driver: 'bridge', internal: false, ip: '10.0.0.2', prefix: 24 },
  ])
  const busy = new DockerError('timeout', 'inspect: no answer', { retryable: true })
  await assert.rejects(inspectAttachedNetworks(failingWith(busy), container), /no answer/)
})

test("Swarm's ingress network comes after the networks that nodes share", async () => {
  const Networks = { ingress: { IPAddress: '10.0.0.5' }, net: { IPAddress: '10.0.1.2' } }
  const container = { NetworkSettings: { Networks } } as unknown as ContainerInspect
  const inspectNetwork = async (id: string) =>
    ({ Driver: 'overlay', Internal: false, Ingress: id === 'ingress' }) as DockerNetwork
  const result = await inspectAttachedNetworks({ inspectNetwork }, container)
  assert.deepEqual(
    result.map(({ ip }) => ip),
    ['10.0.1.2', '10.0.0.5'],
  )
})

test('an address on an overlay is outside of the engine, and one on a bridge is not', () => {
  const network = (Driver: string, Subnet: string) => ({ Driver, IPAM: { Config: [{ Subnet }] } })
  const networks = [network('bridge', '172.17.0.0/16'), network('overlay', '10.0.1.0/24')]
  const result = addressesOutsideBridges(networks, ['172.17.0.9', '10.0.1.9', '10.0.0.5'])
  assert.deepEqual(result, ['10.0.1.9', '10.0.0.5'])
})
