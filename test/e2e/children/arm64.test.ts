// @test tier=proof needs=arm64

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import {
  containerAddress,
  type TestCluster,
  testCluster,
  untilMembers,
  untilResolved,
  untilState,
} from '../../support/cluster.ts'
import { docker } from '../../support/docker.ts'
import { untilMatch } from '../../support/eventually.ts'
import { ARM64_BASE, ARM64_CPU, ARM64_IMAGE, noEmulation } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { untilChild } from '../../support/node.ts'

const app = { image: ARM64_BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }

describe('an arm64 node under qemu', { skip: noEmulation() }, () => {
  let cluster: TestCluster
  let [arm, native, child] = ['', '', '']

  before(async () => {
    cluster = testCluster('arm')
    const yml = JSON.stringify({ children: { app } })
    native = await cluster.start('native', { role: 'api' })
    arm = await cluster.start('pi', { role: 'pi', image: ARM64_IMAGE, yml, args: ARM64_CPU })
    child = cluster.child('pi', 'app')
  })
  after(() => cluster?.[Symbol.dispose]())

  test('runs an arm64 child', async () => {
    await untilChild(arm, 'app', { state: 'running', container: child })
    assert.equal(await inside(arm, 'node', '-p', 'process.arch'), 'arm64')
    assert.equal(await inside(child, 'uname', '-m'), 'aarch64')
  })

  test('forms a cluster with an amd64 node, with names in both directions', async () => {
    await untilMembers(native, 2)
    await untilResolved(native, 'pi', await containerAddress(arm))
    const address = await containerAddress(native)
    await untilResolved(child, 'api', address)
    await untilMatch(
      () => inside(child, 'getent', '-s', 'dns', 'ahostsv4', 'api.serf'),
      new RegExp(`^${address}\\s`),
    )
    assert.match(await inside(arm, 'serfnode', 'members'), /api/)
  })

  test('stops its child and leaves the cluster when it is stopped', async () => {
    await docker('stop', arm)
    await untilState(child, 'exited')
    await untilMatch(() => inside(native, 'serf', 'members'), /^pi-\S+\s+\S+\s+left/m)
  })
})
