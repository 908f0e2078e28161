// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { testCluster, untilMembers } from '../../support/cluster.ts'
import { docker, inspect, TEST_LABEL } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import { untilChild } from '../../support/node.ts'

describe('a node whose children take long to stop', () => {
  const cluster = testCluster('slow-stop')
  let watcher: string

  before(async () => {
    watcher = await cluster.start('watcher', { role: 'watcher' })
  })
  after(() => cluster[Symbol.dispose]())

  const startWith = async (name: string, children: Record<string, object>): Promise<string> => {
    const yml = JSON.stringify({ children })
    // Docker's default stop timeout.
    const node = await cluster.start(name, { role: name, yml, args: ['--stop-timeout', '10'] })
    for (const child of Object.keys(children)) await untilChild(node, child, { state: 'running' })
    await untilMembers(watcher, 2)
    return node
  }
  const untilLeft = (role: string): Promise<void> =>
    eventually(async () => {
      const members = await inside(watcher, 'serf', 'members', '-tag', `role=${role}`)
      assert.match(members, / left /)
    })

  test('leaves the cluster before it is killed, even with a shorter timeout than usual', async () => {
    // PID 1 of a container ignores SIGTERM unless it installs a handler.
    const ignoresSigterm = { image: BASE, command: 'sleep 1d' }
    const node = await startWith('deaf', {
      one: ignoresSigterm,
      two: ignoresSigterm,
      three: ignoresSigterm,
    })
    await docker('stop', '-t', '9', node)
    await untilLeft('deaf')
    assert.match(await inside(watcher, 'serf', 'members', '-tag', 'stopping=1'), /^deaf-/)
  })

  test('gives its children all the time that `serfnode stop` allows', async () => {
    const finish = 'trap "sleep 9; exit 7" TERM; sleep 1d & wait'
    const slow = { image: BASE, command: ['sh', '-c', finish], stop_grace_period: '60s' }
    const node = await startWith('slow', { job: slow })
    const label = ['--label', `${TEST_LABEL}=${cluster.cluster}`]
    await docker('run', '--rm', ...label, ...SOCKET, IMAGE, 'stop', node)
    assert.equal((await inspect(cluster.child('slow', 'job'))).State.ExitCode, 7)
    await untilLeft('slow')
  })
})
