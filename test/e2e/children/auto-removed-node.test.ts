// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, describe, test } from 'node:test'
import { containerState, testCluster, untilState } from '../../support/cluster.ts'
import { docker, inspect, tryDocker } from '../../support/docker.ts'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE } from '../../support/images.ts'
import { containerId, readChildStatus } from '../../support/node.ts'

describe('a node that runs with `docker run --rm`', () => {
  const cluster = testCluster('with-rm')
  const named = `${cluster.cluster}-named`
  let node: string
  let store: string
  let user: string

  const child = { image: BASE, command: 'sleep 1d', init: true }
  /** Resolves to false if the node was removed. */
  const untilUp = (): Promise<boolean> =>
    eventually(async () => {
      if ((await containerState(node)) === 'absent') return false
      for (const name of ['store', 'user']) {
        assert.equal((await readChildStatus(node, name)).state, 'running')
      }
      return true
    })
  const volumeExists = async (name: string): Promise<boolean> =>
    (await tryDocker(['volume', 'inspect', name])).code === 0

  const start = async (): Promise<void> => {
    const yml = JSON.stringify({
      children: [
        { store: { ...child, volumes: [`${named}:/named`, '/anonymous'] } },
        { user: { ...child, volumes_from: 'store' } },
      ],
    })
    const name = `node-${randomBytes(3).toString('hex')}`
    store = cluster.child(name, 'store')
    user = cluster.child(name, 'user')
    node = await cluster.start(name, { role: 'short', yml, args: ['--rm'] })
    assert.ok(await untilUp())
  }
  /**
   * Restarts the node and returns the ids that its children had before. Docker 20.10 sometimes removes a
   * container with --rm instead of restarting it, and never frees its name. Then this tries a new node.
   */
  const restart = async (): Promise<string[]> => {
    const ids = await Promise.all([store, user].map(containerId))
    const { code, stderr } = await tryDocker(['restart', node])
    if (code === 0 && (await untilUp())) return ids
    if (code !== 0) assert.match(stderr, /marked for removal/)
    await start()
    return restart()
  }

  before(start)
  after(() => cluster[Symbol.dispose]())

  test('keeps its children across `docker restart`', async () => {
    const ids = await restart()
    assert.deepEqual(await Promise.all([store, user].map(containerId)), ids)
  })

  test('removes its children and their anonymous volumes when stopped, but keeps named volumes', async () => {
    const { Id, Mounts } = await inspect(node)
    const mounts = [...Mounts, ...(await inspect(store)).Mounts]
    const volumes = [...new Set(mounts.flatMap(({ Name }) => Name ?? []))].filter(
      (name) => name !== named,
    )
    assert.equal(volumes.length, 2)
    await docker('stop', node)
    await untilState(node, 'absent')
    await untilState(store, 'absent')
    await untilState(user, 'absent')
    await untilEqual(() => docker('ps', '-aq', '--filter', `label=io.serfnode.owner=${Id}`), '')
    await eventually(async () => {
      const remaining = await Promise.all(volumes.map(volumeExists))
      assert.ok(
        !remaining.includes(true),
        `volumes left: ${volumes.filter((_, index) => remaining[index])}`,
      )
    })
    assert.equal(await volumeExists(named), true)
  })
})
