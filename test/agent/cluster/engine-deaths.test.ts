import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { watchNodeDeaths } from '../../../src/agent/cluster/engine-deaths.ts'
import type { DockerEvent } from '../../../src/drivers/docker/api/events.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

type Happening = {
  action: 'start' | 'die'
  id: string
  second: number
  labels?: Record<string, string>
}

/** As a list and an inspection show a container. */
const at = (address: string) => ({
  NetworkSettings: { Networks: { bridge: { IPAddress: address } }, Ports: {} },
  Labels: {},
  Config: { Labels: {} },
  Ports: [],
})

/**
 * What is told when `streams` of events come one after the other; `running` is what each list shows,
 * undefined for one that fails, `started` the addresses of those that start later.
 */
const toldOf = async (
  streams: Happening[][],
  running: (Record<string, string> | undefined)[],
  started: Record<string, string> = {},
) => {
  const ended = new AbortController()
  const told: unknown[][] = []
  const open = new Set<AbortSignal>()
  const docker = {
    listContainers: async () => {
      const list = running.shift()
      if (!list) throw new Error('no answer in time')
      return Object.entries(list).map(([Id, where]) => ({ Id, ...at(where) }))
    },
    inspectContainer: async (id: string) => {
      const where = started[id]
      if (where === undefined) throw new DockerError('not-found', `${id} is not there`)
      return at(where)
    },
    events: ({ signal }: { signal: AbortSignal }) => {
      open.add(signal)
      const follow = async function* (): AsyncGenerator<Partial<DockerEvent>> {
        const happenings = streams.shift()
        for (const { action, id, second, labels = {} } of happenings ?? []) {
          yield { Action: action, Actor: { ID: id, Attributes: labels }, timeNano: second * 1e9 }
        }
        if (streams.length === 0) ended.abort()
        throw new Error('the engine ended the stream')
      }
      return Object.assign(follow(), { opened: Promise.resolve() })
    },
  } as unknown as Docker
  const stillOpen = () => [...open].filter((signal) => !signal.aborted).length
  await watchNodeDeaths({
    docker,
    onDeath: (...death) => told.push(stillOpen() === 1 ? death : [`${stillOpen()} streams open`]),
    onTaskEnd: (id) => told.push([`task ${id} has ended`]),
    log: recordingLogger(),
    signal: ended.signal,
  })
  return told
}

describe('the death of a node on this engine', () => {
  test('is told with the addresses that it had', async () => {
    const told = await toldOf(
      [[{ action: 'die', id: 'a', second: 7 }]],
      [{ a: '172.17.0.2', b: '172.17.0.3' }],
    )
    assert.deepEqual(told, [[['172.17.0.2'], 7]])
  })

  test('is told once more when it was a task of Docker Swarm, which is not started again', async () => {
    const labels = { 'com.docker.swarm.task.id': 'x' }
    const told = await toldOf(
      [[{ action: 'die', id: 'a', second: 7, labels }]],
      [{ a: '10.0.1.2' }],
    )
    assert.deepEqual(told, [[['10.0.1.2'], 7], ['task a has ended']])
  })

  test('is told of one that started later, and of one that died before a list was made', async () => {
    const told = await toldOf(
      [
        [
          { action: 'start', id: 'b', second: 1 },
          { action: 'die', id: 'a', second: 2 },
          { action: 'die', id: 'b', second: 3 },
        ],
      ],
      [{ a: '172.17.0.2' }],
      { b: '172.17.0.3' },
    )
    assert.deepEqual(told, [
      [['172.17.0.2'], 2],
      [['172.17.0.3'], 3],
    ])
  })

  test('is told after the engine was away, by addresses that are looked up anew', async () => {
    const told = await toldOf(
      [[], [{ action: 'die', id: 'a', second: 9 }]],
      [{ a: '172.17.0.2' }, { a: '172.17.0.8' }],
    )
    assert.deepEqual(told, [[['172.17.0.8'], 9]])
  })

  test('is told after a start of one that had gone before it was looked at', async () => {
    const told = await toldOf(
      [
        [
          { action: 'start', id: 'gone', second: 1 },
          { action: 'die', id: 'a', second: 2 },
        ],
      ],
      [{ a: '172.17.0.2' }],
    )
    assert.deepEqual(told, [[['172.17.0.2'], 2]])
  })

  test('is told after a list that failed, which leaves no stream open', async () => {
    const died: Happening = { action: 'die', id: 'a', second: 7 }
    const told = await toldOf([[died]], [undefined, { a: '172.17.0.2' }])
    assert.deepEqual(told, [[['172.17.0.2'], 7]])
  })

  test('of one without an address of its own is left to Serf', async () => {
    const told = await toldOf([[{ action: 'die', id: 'a', second: 7 }]], [{ a: '' }])
    assert.deepEqual(told, [[[], 7]])
  })
})
