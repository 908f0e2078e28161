import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  hostDisplayState,
  isHostMember,
  machineDisplayState,
  machineName,
  memberDisplayState,
} from '../../../src/cluster/catalog/display-state.ts'

const hosts = [{ id: 'a1', name: 'h3', member: 'host-76c618.0a0a0a', state: 'drained' }]
const hostNode = { id: 'host-76c618.0a0a0a', name: 'host-76c618', status: 'alive' }
const web = { id: 'web-1.0b0b0b', name: 'web-1', status: 'alive', tags: { role: 'web' } }

describe('the display state', () => {
  test('is "unreachable" for a dead machine, whether Serf or the scheduler reports it', () => {
    assert.equal(memberDisplayState('failed'), 'unreachable')
    assert.equal(hostDisplayState({ state: 'missing' }), 'unreachable')
    assert.equal(hostDisplayState({ state: 'gone' }, 'failed'), 'unreachable')
  })

  test('is "up" for a live member and a live host', () => {
    assert.equal(memberDisplayState('alive'), 'up')
    assert.equal(hostDisplayState({ state: 'up' }), 'up')
  })

  test('is "node-stopped" for a host whose node left, until the host is back', () => {
    assert.equal(memberDisplayState('left'), 'left')
    assert.equal(hostDisplayState({ state: 'gone' }, 'left'), 'node-stopped')
    assert.equal(hostDisplayState({ state: 'up' }, 'left'), 'up')
  })

  test("of a host's live node is the state of the host", () => {
    assert.equal(machineDisplayState(hostNode, hosts), 'drained')
    assert.equal(machineDisplayState({ ...hostNode, status: 'failed' }, hosts), 'unreachable')
    assert.equal(machineDisplayState(web, hosts), 'up')
  })

  test("of a host's node that has gone says whether the host has left too", () => {
    const gone = { ...hostNode, status: 'left' }
    assert.equal(machineDisplayState(gone, hosts), 'node-stopped')
    assert.equal(machineDisplayState(gone, [{ ...hosts[0]!, left: true }]), 'left')
  })

  test('is "unknown" for a state from another version', () => {
    assert.equal(memberDisplayState('none'), 'unknown')
    assert.equal(hostDisplayState({ state: 'constructor' }), 'unknown')
  })
})

describe('the name of a machine', () => {
  test("is the host's name for its current node and for an earlier one", () => {
    const earlier = { id: 'host-111111.0c0c0c', name: 'host-111111', tags: { work: 'a1' } }
    assert.equal(machineName(hostNode, hosts), 'h3')
    assert.equal(machineName(earlier, hosts), 'h3')
    assert.ok(isHostMember(earlier))
  })

  test("is the node's own name for any other node, or when the hosts are unknown", () => {
    assert.equal(machineName(web, hosts), 'web-1')
    assert.equal(machineName(hostNode, []), 'host-76c618')
    assert.ok(!isHostMember(web))
  })
})
