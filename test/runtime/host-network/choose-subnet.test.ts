import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { contains } from '../../../src/lib/ip.ts'
import { chooseHostSubnet } from '../../../src/runtime/host-network/choose-subnet.ts'
import { ensureHostNetwork } from '../../../src/runtime/replicas/host-network.ts'
import { createFakeEngine } from './fake-engine.ts'

const PRIVATE = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16']
const DEFAULT_POOLS = ['10.208.0.0/12', '172.16.0.0/16', '172.28.0.0/14', '192.168.128.0/17']

describe('the subnet of a new network `serfnode`', () => {
  test('is private and outside the pools of Compose networks, whichever ones are taken', () => {
    const taken: string[] = []
    for (let next = chooseHostSubnet(taken); next; next = chooseHostSubnet(taken)) {
      assert.ok(
        PRIVATE.some((range) => contains(range, next)),
        next,
      )
      assert.equal(chooseHostSubnet([...taken, ...DEFAULT_POOLS]), next)
      taken.push(next)
    }
    assert.ok(taken.length > 1)
  })

  test("avoids the host's routes, its Docker networks and the cluster's ranges", async () => {
    const { docker, state } = createFakeEngine()
    state.routes = 'routes options= 10.207.241.9 .'
    await docker.createNetwork('lan', { ipam: { Config: [{ Subnet: '10.173.0.0/16' }] } })
    const readSaved = async () => ({ id: 'h1', projects: 1, ranges: ['172.27.0.0/16'] })
    assert.equal((await ensureHostNetwork(docker, { readSaved })).subnet, '192.168.104.0/21')
  })

  test('is left to the engine if none is free, or the routes cannot be read', async () => {
    for (const routes of [`routes options= ${PRIVATE.join(' ')} .`, 'permission denied']) {
      const { docker, state } = createFakeEngine()
      state.routes = routes
      assert.equal((await ensureHostNetwork(docker)).subnet, '172.18.0.0/16')
    }
  })
})
