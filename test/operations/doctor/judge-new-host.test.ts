import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { judgeNewHost } from '../../../src/operations/doctor/judge-new-host.ts'
import type { Observation } from '../../../src/operations/doctor/observation.ts'
import { healthyCluster, NODE_ADDRESS } from './observations.ts'

const admit = (all: readonly Observation[], id = 'h2', isLocal = false) =>
  judgeNewHost(all, { id, isLocal }).result

describe('a new host', () => {
  test('is connected through the fallback, under load, and beside a dead third host', () => {
    const { all, host, peer, close, kill } = healthyCluster(3)
    kill('h3')
    close('h2', 'h1', ['7840/udp'])
    peer('h2', 'h1').endpoint = `${NODE_ADDRESS}:40000`
    host('h2').node.value!.overload = 'CPU pressure 93 %'
    assert.equal(admit(all), 'connected')
  })

  test('is not connected if its tunnel is silent, or could not be tried', () => {
    const { all, host, silence } = healthyCluster(2)
    silence('h2', 'h1')
    assert.equal(admit(all), 'unconnected')
    host('h2').tunnels = { problem: 'its router does not run' }
    assert.equal(admit(all), 'unconnected')
  })

  test('is not connected if the other host cannot reach its peer channel', () => {
    const { all, close } = healthyCluster(2)
    close('h1', 'h2', ['7947/tcp'])
    assert.equal(admit(all), 'unconnected')
  })

  test("may see no other host only if it is the command's own", () => {
    const { all } = healthyCluster(1)
    assert.equal(admit(all, 'h1', true), 'alone')
    assert.equal(admit(all, 'h1', false), 'unconnected')
  })
})
