// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { inspectIfExists } from '../../../src/drivers/docker/inspect.ts'
import { pause } from '../../../src/lib/time.ts'
import { LABEL, SWARM_TASK_LABEL } from '../../../src/runtime/labels.ts'
import {
  docker,
  listChildren,
  sleeper,
  startStandIn,
  sweep,
  TEST_LABELS,
} from '../stand-in-node.ts'

const SUITE = 'task-ends'
const DEADLINE_MS = 500

describe('a Swarm task that stops', () => {
  before(() => sweep(SUITE))
  after(() => sweep(SUITE))
  const startTask = () => startStandIn(SUITE, {}, undefined, { [SWARM_TASK_LABEL]: 'x' })

  test('removes its children even if stopping them outlasts the deadline', async () => {
    const task = await startTask()
    const stopContainer: typeof docker.stopContainer = async (...args) => {
      await pause(2 * DEADLINE_MS)
      return docker.stopContainer(...args)
    }
    const run = task.supervise([sleeper('app')], { docker: { ...docker, stopContainer } })
    await run.until('app', { state: 'running' })
    await run.stopAll({ deadlineMs: DEADLINE_MS })
    assert.deepEqual([...(await listChildren(task.id)).keys()], [])
  })

  test('removes its own helper and that of a killed node, but not that of a live one', async () => {
    const [task, other] = [await startTask(), await startStandIn(SUITE)]
    const createHelper = (owner: string) =>
      docker.createContainer('', {
        Image: 'serfnode-base:trixie',
        Cmd: ['true'],
        Labels: {
          ...TEST_LABELS,
          [LABEL.helper]: 'redirect',
          [LABEL.owner]: owner,
          [LABEL.cluster]: task.parent.cluster,
        },
      })
    const helpers = await Promise.all([task.id, 'd'.repeat(64), other.id].map(createHelper))
    await task.supervise([]).stopAll({ deadlineMs: 10_000 })
    const remaining = await Promise.all(helpers.map(({ Id }) => inspectIfExists(docker, Id)))
    assert.deepEqual(remaining.map(Boolean), [false, false, true])
  })
})
