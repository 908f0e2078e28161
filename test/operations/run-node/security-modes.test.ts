import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { isSocketPathCertain } from '../../../src/operations/run-node/engine-access.ts'
import {
  assertRunsNodes,
  assertRunsRemoteNodes,
  nodeSecurityOptions,
} from '../../../src/operations/run-node/security-modes.ts'

const engine = (mode = 'apparmor') => ({
  Name: 'h1',
  SecurityOptions: ['name=seccomp,profile=default', `name=${mode}`],
})

describe("an engine's security modes", () => {
  test('add an option to a node only under SELinux', () => {
    assert.deepEqual(nodeSecurityOptions(engine('selinux')), { securityOpt: ['label=disable'] })
    assert.deepEqual(nodeSecurityOptions(engine()), {})
    assert.deepEqual(nodeSecurityOptions({ Name: 'h1', SecurityOptions: null }), {})
  })

  test('allow no node with userns-remap, and only local ones without root', () => {
    for (const check of [assertRunsNodes, assertRunsRemoteNodes]) {
      check(engine())
      assert.throws(() => check(engine('userns')), /userns-remap/)
    }
    assertRunsNodes(engine('rootless'))
    assert.throws(() => assertRunsRemoteNodes(engine('rootless')), /rootless/)
  })

  test('and its hostname decide whether the path of its socket is tried first', () => {
    const isCertain = (path: string, clientName: string, mode?: string) =>
      isSocketPathCertain({
        path,
        address: { type: 'unix', path },
        engine: engine(mode),
        clientName,
      })
    assert.ok(isCertain('/var/run/docker.sock', 'laptop'))
    assert.ok(isCertain('/run/user/1000/docker.sock', 'h1', 'rootless'))
    assert.ok(!isCertain('/var/run/docker.sock', 'laptop', 'rootless'))
    assert.ok(!isCertain('/Users/me/.colima/default/docker.sock', 'laptop'))
  })
})
