import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DockerNetwork } from '../../../src/drivers/docker/api/networks.ts'
import type { ContainerInspect } from '../../../src/drivers/docker/container-types.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import {
  addressesOutsideBridges,
  inspectAttachedNetworks,
} from '../../../src/network/advertise/networks.ts'

test('a network that is gone is left out, and a busy engine is none without networks', async () => {
  const NetworkSettings = {
    Networks: { gone: {}, net: { IPAddress: '10.0.0.2', IPPrefixLen: 24 } },
  }
  const own = { NetworkSettings } as unknown as ContainerInspect
  const asked = (error: Error) => ({
    inspectNetwork: async (id: string) => {
      if (id === 'gone') throw error
      return { Driver: 'bridge', Internal: false } as DockerNetwork
    },
  })
  const found = await inspectAttachedNetworks(
    asked(new DockerError('not-found', 'inspect: gone')),
    own,
  )
  assert.deepEqual(found, [
    { name: 'net', driver: 'bridge', internal: false, ip: '10.0.0.2', prefix: 24 },
  ])
  const busy = new DockerError('timeout', 'inspect: no answer', { retryable: true })
  await assert.rejects(inspectAttachedNetworks(asked(busy), own), /no answer/)
})

test("the network of Docker Swarm's published ports comes after those that nodes share", async () => {
  const Networks = { ingress: { IPAddress: '10.0.0.5' }, net: { IPAddress: '10.0.1.2' } }
  const own = { NetworkSettings: { Networks } } as unknown as ContainerInspect
  const inspectNetwork = async (id: string) =>
    ({ Driver: 'overlay', Internal: false, Ingress: id === 'ingress' }) as DockerNetwork
  const found = await inspectAttachedNetworks({ inspectNetwork }, own)
  assert.deepEqual(
    found.map(({ ip }) => ip),
    ['10.0.1.2', '10.0.0.5'],
  )
})

test('an address on a bridge of the engine is not outside of it, one on an overlay is', () => {
  const network = (Driver: string, Subnet: string) => ({ Driver, IPAM: { Config: [{ Subnet }] } })
  const networks = [network('bridge', '172.17.0.0/16'), network('overlay', '10.0.1.0/24')]
  const found = addressesOutsideBridges(networks, ['172.17.0.9', '10.0.1.9', '10.0.0.5'])
  assert.deepEqual(found, ['10.0.1.9', '10.0.0.5'])
})
