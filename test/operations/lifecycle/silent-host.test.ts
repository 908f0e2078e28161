import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createReplicaControl } from '../../../src/operations/lifecycle/replica-control.ts'
import { restartReplicas } from '../../../src/operations/lifecycle/restart-replicas.ts'
import { killReplicas } from '../../../src/operations/lifecycle/stop-replicas.ts'
import { hostsWith, placementWith, replica } from '../hosts/placements.ts'

/** The cluster counts h2 as up, but its engine did not answer when the command listed the containers. */
const select = async () => {
  const placement = placementWith({
    hosts: hostsWith({}, {}),
    replicas: [replica('web', { host: 'h2', status: { state: 'running' } })],
  })
  const docker = { listContainers: () => Promise.reject(new Error('no answer')) }
  const engines = [{ docker, host: 'h2', hostId: 'h2', isLocal: false }]
  const context = {
    err: { line: () => {}, print: () => {}, paint: (_: string, text: string) => text },
    signal: new AbortController().signal,
  }
  const control = createReplicaControl({ placement, engines } as never, context as never)
  return { control, targets: await control.targets() }
}

const UNREACHABLE = ['shop/web.1 has no container on a host that is up: its host h2 is unreachable']

describe('a replica whose host has not listed its containers', () => {
  test('is not taken for a stopped one, whose start restart would wait for', async () => {
    const { control, targets } = await select()
    const problems = await restartReplicas(control, targets, { restartLinks: [], isRolling: true })
    assert.deepEqual(
      problems.map(({ message }) => message),
      UNREACHABLE,
    )
  })

  test('is not reported to have got a signal', async () => {
    const { control, targets } = await select()
    const problems = await killReplicas(control, targets, { signal: 'HUP' })
    assert.deepEqual(
      problems.map(({ message }) => message),
      UNREACHABLE,
    )
  })
})
