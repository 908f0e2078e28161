// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { cleanUpAfterSwarmTask } from '../../../src/runtime/children/swarm-cleanup.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { docker, listChildren, sleeper, startStandIn, sweep } from '../stand-in-node.ts'

const SUITE = 'tasks'
const TASK = { 'com.docker.swarm.task.id': 'x' }

/** Starts a Swarm task with a child that outlives it. */
const startTask = async (): Promise<string> => {
  const task = await startStandIn(SUITE, {}, undefined, TASK)
  const run = task.supervise([sleeper('app')])
  await run.until('app', { state: 'running' })
  await run.end()
  return task.id
}

describe('children of a Swarm task that was killed', () => {
  before(() => sweep(SUITE))
  after(() => sweep(SUITE))

  test('are removed by any node of the cluster, when that node starts or notices the exit', async () => {
    const [first, second] = await Promise.all([startTask(), startTask()])
    await docker.killContainer(first)
    const other = (await startStandIn(SUITE)).supervise([sleeper('own')])
    await other.until('own', { state: 'running' })
    assert.equal((await listChildren(first)).size, 0)
    assert.equal((await listChildren(second)).size, 1)

    await docker.killContainer(second)
    const cluster = 'sntest-tasks'
    await cleanUpAfterSwarmTask(
      docker,
      { task: second, cluster: `${cluster}-other` },
      recordingLogger(),
    )
    assert.equal((await listChildren(second)).size, 1)
    const both = [1, 2].map(() => {
      const log = recordingLogger()
      return cleanUpAfterSwarmTask(docker, { task: second, cluster }, log).then(() => log.lines)
    })
    const lines = (await Promise.all(both)).flat()
    assert.equal((await listChildren(second)).size, 0)
    assert.deepEqual(
      lines.filter(({ level }) => level === 'warn'),
      [],
    )
    await other.end()
  })
})
