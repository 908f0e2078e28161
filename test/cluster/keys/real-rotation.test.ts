// @test tier=fast needs=serf

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { createRefusalTracker } from '../../../src/cluster/diagnostics/refusals.ts'
import { describeJoinFailure } from '../../../src/cluster/join/stay-joined.ts'
import { type AbsentNode, createKeyManager } from '../../../src/cluster/keys/key-manager.ts'
import { parseKeyring, renderKeyring } from '../../../src/cluster/membership/serf-config.ts'
import type { PeerAddress } from '../../../src/cluster/rpc/peer-client.ts'
import { gossipKeys, type KeyEpochs, toKeyEpochs } from '../../../src/cluster/secret/secret.ts'
import type { SerfMember } from '../../../src/drivers/serf/client.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'
import { pause } from '../../../src/lib/time.ts'
import { connectSerf } from '../../support/connect-serf.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { startSerf } from '../../support/serf.ts'

const SECRET = Buffer.alloc(32, 7)

type TestNodeOptions = {
  secret?: Buffer
  epochs?: KeyEpochs
  started: number
  absent?: () => AbsentNode[]
  seeds?: () => PeerAddress[]
  fetchEpochs?: () => Promise<KeyEpochs | undefined>
}

/** A real Serf with a keyring, and a key manager next to it as in a node. */
const startNode = async (name: string, options: TestNodeOptions) => {
  const { secret = SECRET, epochs = toKeyEpochs(0) } = options
  const folder = await mkdtemp(join(tmpdir(), 'sntest-keys-'))
  const path = join(folder, 'keyring.json')
  await writeFile(path, renderKeyring(gossipKeys({ secret, ...epochs })), { mode: 0o600 })
  const serf = await startSerf({
    name,
    tags: { timestamp: `${options.started}` },
    // As in nodes. The local profile retransmits an event only twice, and loses some.
    profile: 'lan',
    config: { keyring_file: path },
  })
  const [rpc, blocking] = await Promise.all(
    [0, 1].map(() => connectSerf({ port: serf.rpcPort })),
  ).then(([first, second]) => [first!, second!] as const)
  const stop = new AbortController()
  let members: SerfMember[] = []
  const pollMembers = async (): Promise<void> => {
    for (; !stop.signal.aborted; await pause(50, stop.signal)) {
      members = await rpc.members().catch(() => members)
    }
  }
  const log = recordingLogger()
  const keys = createKeyManager({
    self: name,
    secret,
    epochs,
    serf: () => blocking,
    readKeys: async () => parseKeyring(await readFile(path, 'utf8')),
    members: () =>
      members
        .filter(({ status }) => status === 'alive')
        .map(({ name: id, tags }) => ({ id, tags })),
    isReachable: () => true,
    absent: options.absent ?? (() => []),
    seeds: options.seeds ?? (() => []),
    fetchEpochs: options.fetchEpochs ?? (async () => undefined),
    onKeyEpochs: async ({ epoch }) => rpc.tags({ set: { epoch: `${epoch}` } }),
    onOldKeysKept: () => {},
    joinNow: () => {},
    log,
    signal: stop.signal,
    pollMs: 100,
  })
  const running = Promise.all([pollMembers(), keys.run()])
  return {
    name,
    serf,
    rpc,
    keys,
    log,
    alive: () => members.filter(({ status }) => status === 'alive').length,
    statusOf: (other: string) => members.find((node) => node.name === other)?.status,
    held: async () => parseKeyring(await readFile(path, 'utf8'))?.length,
    async [Symbol.asyncDispose]() {
      stop.abort()
      rpc.close()
      blocking.close()
      await running
      await serf[Symbol.asyncDispose]()
      await rm(folder, { recursive: true })
    },
  }
}

const untilEquals = (expected: unknown, read: () => unknown) =>
  eventually(async () => assert.deepEqual(await read(), expected))

describe('a cluster of real Serf agents', () => {
  test('rotates its key under a stream of events, loses no member or event, and removes the old key', async () => {
    await using a = await startNode('a', { started: 1 })
    await using b = await startNode('b', { started: 2 })
    await using c = await startNode('c', { started: 3 })
    for (const node of [b, c]) await node.rpc.join([a.serf.address])
    await untilEquals([3, 3, 3], () => [a, b, c].map((node) => node.alive()))

    const done = new AbortController()
    const received = new Set<string>()
    const left: string[] = []
    using listening = await connectSerf({ port: c.serf.rpcPort })
    const events = listening.stream('*', done.signal)
    await events.ready
    const reading = (async () => {
      for await (const event of events) {
        if (event.type === 'user') received.add(event.name)
        else if (event.type === 'member-failed') left.push(...event.members.map(({ name }) => name))
      }
    })()
    let sent = 0
    const enough = new AbortController()
    const emitting = (async () => {
      for (; !enough.signal.aborted; await pause(50, enough.signal)) await a.rpc.event(`e${sent++}`)
    })()

    // Rotated by a node that is not the oldest. The oldest then removes the old key.
    const rotated = await b.keys.rotate(AbortSignal.timeout(300_000))
    assert.equal(rotated.epoch, 1)
    await untilEquals([1, 1, 1], () => Promise.all([a, b, c].map((node) => node.held())))
    await untilEquals([1, 1, 1], () => [a, b, c].map((node) => node.keys.status().epoch))
    const until = sent + 10
    await eventually(() => assert.equal(sent >= until, true))
    enough.abort()
    await emitting
    await eventually(() => assert.equal(received.size, sent))
    assert.deepEqual(left, [])
    assert.deepEqual(
      [a, b, c].map((node) => node.alive()),
      [3, 3, 3],
    )
    done.abort()
    await reading
  })

  test('keeps the old key for an absent member, which fetches the new one and rejoins', async () => {
    let absentNodes: AbsentNode[] = []
    const absent = () => absentNodes
    await using a = await startNode('a', { started: 1, absent })
    await using b = await startNode('b', { started: 2 })
    const gone = await startNode('gone', { started: 3 })
    try {
      for (const node of [b, gone]) await node.rpc.join([a.serf.address])
      await untilEquals([3, 3], () => [a, b].map((node) => node.alive()))
    } finally {
      await gone[Symbol.asyncDispose]()
    }
    await untilEquals(['failed', 'failed'], () => [a, b].map((node) => node.statusOf('gone')))
    absentNodes = [{ name: 'gone' }]
    const { epoch, kept_for } = await a.keys.rotate(AbortSignal.timeout(300_000))
    assert.deepEqual([epoch, kept_for], [1, ['gone']])
    await untilEquals([1, 1], () => [a, b].map((node) => node.keys.status().epoch))
    assert.equal(await a.held(), 2)

    // It starts with the old key and asks a non-member, as it would over the peer channel.
    await using back = await startNode('back', {
      started: 4,
      seeds: () => [{ host: '127.0.0.1', port: 1 }],
      fetchEpochs: async () => a.keys.status(),
    })
    await untilEquals(1, () => back.keys.status().epoch)
    await back.rpc.join([a.serf.address])
    await untilEquals(3, () => a.alive())
    absentNodes = []
    await untilEquals([1, 1, 1], () => Promise.all([a, b, back].map((node) => node.held())))
  })
})

describe('a join that Serf refuses', () => {
  const explainFailedJoin = async (
    from: { rpc: { join(to: string[]): Promise<number> } },
    to: string,
  ) => {
    const error = await from.rpc.join([to]).then(
      () => assert.fail('it joined'),
      (reason: unknown) => reason,
    )
    return describeJoinFailure(to, error)
  }
  const refusalsLoggedBy = (serf: { log(): string }): string[] => {
    const refusals = createRefusalTracker(() => 0)
    return serf
      .log()
      .split('\n')
      .flatMap((line) => refusals.onSerfLine(parseLogLine(line))?.message ?? [])
  }

  test('for a different secret is explained on both sides, and once in the cluster', async () => {
    await using a = await startNode('a', { started: 1 })
    await using other = await startNode('other', { started: 2, secret: Buffer.alloc(32, 8) })
    for (let tries = 0; tries < 3; tries++) {
      const problem = await explainFailedJoin(other, a.serf.address)
      assert.match(problem, /belongs to another cluster than this node, or has a newer gossip key/)
      assert.match(problem, /serfnode token/)
    }
    await untilEquals(1, () => refusalsLoggedBy(a.serf).length)
    assert.match(
      refusalsLoggedBy(a.serf)[0] ?? '',
      /^127\.0\.0\.1 tried to join with the secret of another cluster/,
    )
  })

  test('for a missing secret is explained on both sides, in both directions', async () => {
    await using a = await startNode('a', { started: 1 })
    await using open = await startSerf({ name: 'open' })
    using rpc = await connectSerf({ port: open.rpcPort })
    assert.match(
      await explainFailedJoin({ rpc }, a.serf.address),
      /belongs to an encrypted cluster.*no secret/,
    )
    await untilEquals(['127.0.0.1 tried to join without a secret: refused'], () =>
      refusalsLoggedBy(a.serf),
    )
    assert.match(await explainFailedJoin(a, open.address), /is not encrypted.*does not join/)
  })
})
