import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { watchNodeDeaths } from '../../../src/agent/cluster/engine-deaths.ts'
import type { DockerEvent } from '../../../src/drivers/docker/api/events.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

type FakeEvent = {
  action: 'start' | 'die'
  id: string
  second: number
  labels?: Record<string, string>
}

/** A container at `address`, with the fields of both a listing and an inspection. */
const containerAt = (address: string) => ({
  NetworkSettings: { Networks: { bridge: { IPAddress: address } }, Ports: {} },
  Labels: {},
  Config: { Labels: {} },
  Ports: [],
})

/**
 * Returns what the watcher reports for consecutive `streams` of events. `running` is the result of
 * each listing (undefined: it fails), and `started` has the addresses of containers that start later.
 */
const watchEvents = async (
  streams: FakeEvent[][],
  running: (Record<string, string> | undefined)[],
  started: Record<string, string> = {},
) => {
  const ended = new AbortController()
  const reports: unknown[][] = []
  const open = new Set<AbortSignal>()
  const docker = {
    listContainers: async () => {
      const list = running.shift()
      if (!list) throw new Error('no answer in time')
      return Object.entries(list).map(([Id, address]) => ({ Id, ...containerAt(address) }))
    },
    inspectContainer: async (id: string) => {
      const address = started[id]
      if (address === undefined) throw new DockerError('not-found', `${id} is not there`)
      return containerAt(address)
    },
    events: ({ signal }: { signal: AbortSignal }) => {
      open.add(signal)
      const follow = async function* (): AsyncGenerator<Partial<DockerEvent>> {
        const events = streams.shift()
        for (const { action, id, second, labels = {} } of events ?? []) {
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
    onDeath: (...death) =>
      reports.push(stillOpen() === 1 ? death : [`${stillOpen()} streams open`]),
    onTaskEnd: (id) => reports.push([`task ${id} has ended`]),
    log: recordingLogger(),
    signal: ended.signal,
  })
  return reports
}

describe('watchNodeDeaths', () => {
  test('reports a death with the addresses that the node had', async () => {
    const reports = await watchEvents(
      [[{ action: 'die', id: 'a', second: 7 }]],
      [{ a: '172.17.0.2', b: '172.17.0.3' }],
    )
    assert.deepEqual(reports, [[['172.17.0.2'], 7]])
  })

  test('also reports the end of a Docker Swarm task, which never restarts', async () => {
    const labels = { 'com.docker.swarm.task.id': 'x' }
    const reports = await watchEvents(
      [[{ action: 'die', id: 'a', second: 7, labels }]],
      [{ a: '10.0.1.2' }],
    )
    assert.deepEqual(reports, [[['10.0.1.2'], 7], ['task a has ended']])
  })

  test('reports nodes from the initial listing and nodes that started later', async () => {
    const reports = await watchEvents(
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
    assert.deepEqual(reports, [
      [['172.17.0.2'], 2],
      [['172.17.0.3'], 3],
    ])
  })

  test('looks the addresses up again after the engine was unavailable', async () => {
    const reports = await watchEvents(
      [[], [{ action: 'die', id: 'a', second: 9 }]],
      [{ a: '172.17.0.2' }, { a: '172.17.0.8' }],
    )
    assert.deepEqual(reports, [[['172.17.0.8'], 9]])
  })

  test('keeps going if a started container is gone before it is inspected', async () => {
    const reports = await watchEvents(
      [
        [
          { action: 'start', id: 'gone', second: 1 },
          { action: 'die', id: 'a', second: 2 },
        ],
      ],
      [{ a: '172.17.0.2' }],
    )
    assert.deepEqual(reports, [[['172.17.0.2'], 2]])
  })

  test('retries after a failed listing without leaking the event stream', async () => {
    const died: FakeEvent = { action: 'die', id: 'a', second: 7 }
    const reports = await watchEvents([[died]], [undefined, { a: '172.17.0.2' }])
    assert.deepEqual(reports, [[['172.17.0.2'], 7]])
  })

  test('reports no addresses for a node that has none of its own', async () => {
    const reports = await watchEvents([[{ action: 'die', id: 'a', second: 7 }]], [{ a: '' }])
    assert.deepEqual(reports, [[[], 7]])
  })
})
