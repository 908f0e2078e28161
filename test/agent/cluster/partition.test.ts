import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import {
  createNodePartition,
  type NodePartitionOptions,
} from '../../../src/agent/cluster/partition.ts'
import { createCatalog, type MemberStatus } from '../../../src/cluster/catalog/catalog.ts'
import type { Partition } from '../../../src/cluster/partition/partition.ts'
import { readPeers, savePeers } from '../../../src/cluster/partition/peers-file.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'
import type { PartitionEvent } from '../../../src/events/bus/types.ts'
import { createFeed } from '../../../src/lib/feed.ts'
import { monotonicNow } from '../../../src/lib/time.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const SELF = listedMember(1)

describe('partition detection in the agent', () => {
  let dir: string
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'sn-split-'))
  })
  after(() => rm(dir, { recursive: true }))

  /** Runs partition detection on a catalog that the test fills. No probes are sent. */
  const startDetection = (name: string, change: Partial<NodePartitionOptions> = {}) => {
    const ended = new AbortController()
    const catalog = createCatalog({ self: SELF.name })
    const path = join(dir, `${name}.json`)
    const told: PartitionEvent[] = []
    const shown: Partition[] = []
    const log = recordingLogger()
    const split = createNodePartition({
      self: SELF.name,
      isAgentRestart: false,
      remembered: [],
      catalog,
      probe: () => undefined,
      history: () => [],
      emit: (event) => told.push(event),
      onChange: (partition) => shown.push(partition),
      onAnswer: () => {},
      save: (text) => savePeers(text, join(dir, name)),
      log,
      signal: ended.signal,
      path,
      ...change,
    })
    const parts = Promise.all([split.components.partition(), split.components.peers()])
    return {
      catalog,
      split,
      told,
      shown,
      log,
      path,
      /** Sets the statuses of the other two members. Undefined removes one from the list. */
      see: (...statuses: (MemberStatus | undefined)[]) =>
        catalog.apply([
          SELF,
          ...statuses.flatMap((status, index) =>
            status ? [listedMember(index + 2, { status })] : [],
          ),
        ]),
      file: async (): Promise<Partition> => JSON.parse(await readFile(path, 'utf8')),
      /** Waits until partition.json counts this many members. */
      untilKnown: (known: number) =>
        eventually(async () => {
          assert.equal(JSON.parse(await readFile(path, 'utf8')).known, known)
        }),
      /** The emitted events, as type and member names. */
      news: () => told.map(({ type, members }) => [type, ...members.map(({ name }) => name)]),
      async [Symbol.asyncDispose]() {
        ended.abort()
        await parts
      },
    }
  }

  test('writes missing members to partition.json before it emits the event', async () => {
    await using node = startDetection('tells')
    node.see('alive', 'alive')
    await eventually(async () => assert.deepEqual((await node.file()).seen, 3))
    assert.deepEqual(node.news(), [])
    node.see('alive', 'failed')
    await eventually(() => assert.deepEqual(node.news(), [['split', 'web-3']]))
    assert.equal(node.told[0]?.members[0]?.status, 'failed')
    const { seen, known, missing, split } = await node.file()
    assert.deepEqual([split, seen, known, missing[0]?.state], [true, 2, 3, 'cut or dead'])
    assert.deepEqual(node.shown.at(-1), await node.file())
    assert.deepEqual(
      node.split.lost().map(({ addr }) => addr),
      ['172.17.0.3'],
    )
    // Serf forgets the member, but this node does not.
    node.see('alive', undefined)
    await eventually(async () => assert.equal((await node.file()).known, 3))
    assert.equal(node.split.lost().length, 1)
  })

  test('emits healed when no member is missing any more', async () => {
    await using node = startDetection('healing')
    node.see('alive', 'alive')
    await node.untilKnown(3)
    node.see('failed', 'alive')
    await eventually(() => assert.deepEqual(node.news(), [['split', 'web-2']]))
    node.see('alive', 'alive')
    await eventually(() => assert.deepEqual(node.news()[1], ['healed', 'web-2']))
    assert.equal((await node.file()).split, false)
  })

  test('emits split again when the node becomes isolated, and healed only once', async () => {
    const unreachable = { channel: 'unreachable', reach: 'unreachable' } as const
    const silent = { ...unreachable, misses: 1, hasAnswered: true }
    const feed = createFeed<'changed'>({ limit: 1, overflowItem: 'changed' })
    let isolatedSince: number | undefined
    const probes = {
      of: () => ({ ...silent, answeredAt: monotonicNow() }),
      isolatedSince: () => isolatedSince,
      changes: (until: AbortSignal) => feed.read(until),
      run: async () => {},
    }
    await using node = startDetection('isolated', { probes })
    node.see('alive', 'alive')
    await node.untilKnown(3)
    node.see('failed', 'alive')
    await eventually(() => assert.deepEqual(node.news(), [['split', 'web-2']]))
    node.see('failed', 'failed')
    await eventually(() => assert.equal(node.news().length, 2))
    assert.equal((await node.file()).isolated, false)
    isolatedSince = monotonicNow() - 20_000
    feed.publish(['changed'])
    await eventually(() => assert.equal(node.news().length, 3))
    assert.deepEqual(node.news()[2], ['split', 'web-2', 'web-3'])
    assert.equal((await node.file()).isolated, true)
    isolatedSince = undefined
    node.see('alive', 'alive')
    await eventually(() => assert.deepEqual(node.news()[3], ['healed', 'web-2', 'web-3']))
    assert.equal(node.news().length, 4)
  })

  test('hides the service of a member that answers neither its probes nor those of Serf', async () => {
    const unreachable = { channel: 'unreachable', reach: 'unreachable' } as const
    const silent = { ...unreachable, misses: 4, hasAnswered: true }
    const probes = {
      of: (id: string) => {
        const answers = { ...silent, reach: 'reachable', misses: 0 } as const
        return { ...(id === listedMember(2).name ? silent : answers), answeredAt: 0 }
      },
      isolatedSince: () => undefined,
      changes: (until: AbortSignal) =>
        createFeed<'changed'>({ limit: 1, overflowItem: 'changed' }).read(until),
      run: async () => {},
    }
    await using node = startDetection('doubted', { probes })
    const serviceNames = () => node.catalog.snapshot().services.map(({ name }) => name)
    node.see('alive', 'alive')
    await node.untilKnown(3)
    assert.ok(serviceNames().includes('web-2'))
    const suspect = `memberlist: Suspect ${listedMember(2).name} has failed, no acks received`
    node.split.onSerfLine(parseLogLine(suspect))
    await eventually(() => assert.deepEqual(serviceNames(), ['web-1', 'web-3']))
  })

  test('does not report a member as missing if the engine saw it die', async () => {
    await using node = startDetection('dead')
    node.see('alive', 'alive')
    await node.untilKnown(3)
    node.split.markDead(['172.17.0.3'], 1_800_000_000)
    node.see('alive', 'failed')
    await node.untilKnown(2)
    assert.deepEqual([node.news(), node.split.lost()], [[], []])
  })

  test('does not repeat the events of the previous agent', async () => {
    {
      await using node = startDetection('former')
      node.see('alive', 'alive')
      await node.untilKnown(3)
      node.see('alive', 'failed')
      await eventually(async () => {
        const saved = await readPeers(join(dir, 'former'))
        assert.deepEqual(saved.map(({ status }) => status).sort(), ['alive', 'failed'])
      })
    }
    const remembered = await readPeers(join(dir, 'former'))
    const history = () => [
      {
        index: 1,
        id: 'split-1',
        time: '2030-01-01T00:00:00Z',
        handled: [],
        type: 'split' as const,
        members: [{ ...listedMember(3), id: listedMember(3).name, name: 'web-3', role: 'web' }],
      },
    ]
    await using node = startDetection('former', { isAgentRestart: true, remembered, history })
    node.see('alive', 'failed')
    await eventually(async () => assert.equal((await node.file()).missing.length, 1))
    assert.deepEqual(node.news(), [])
  })

  test('restores partition.json after a child has overwritten it', async () => {
    await using node = startDetection('spoilt')
    node.see('alive', 'alive')
    await eventually(async () => assert.equal((await node.file()).seen, 3))
    await writeFile(node.path, '{"split": true}')
    await eventually(async () => assert.equal((await node.file()).seen, 3))
  })

  test('keeps working if it cannot write partition.json or peers.json', async () => {
    await using node = startDetection('full', {
      path: join(dir, 'nowhere', 'partition.json'),
      save: async () => {
        throw new Error('no space left')
      },
    })
    node.see('alive', 'alive')
    await eventually(() => assert.equal(node.shown.at(-1)?.known, 3))
    node.see('failed', 'alive')
    await eventually(() => assert.deepEqual(node.news(), [['split', 'web-2']]))
    await eventually(() =>
      assert.ok(
        node.log.lines.some(({ message }) =>
          message.includes('could not save the list of members'),
        ),
      ),
    )
  })
})
