import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { IncompletePorts, Ports } from '../../../src/cluster/catalog/catalog.ts'
import { digestPorts } from '../../../src/cluster/catalog/more-ports.ts'
import {
  encodeChunkRequest,
  encodePortChunk,
  parseChunkRequest,
} from '../../../src/cluster/catalog/port-chunks.ts'
import { type FetchPortsOptions, fetchPorts } from '../../../src/cluster/membership/fetch-ports.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const ports = (count: number, step = 2): Ports =>
  Object.fromEntries(
    Array.from({ length: count }, (_, index) => {
      const port = `${20_000 + index * step}`
      return [`${port}/udp`, [port]]
    }),
  )
const incomplete = (id: string, all: Ports): IncompletePorts => ({
  id,
  count: Object.keys(all).length,
  digest: digestPorts(all),
})
/** The answers of a well-behaved member with these ports. */
const honest = (all: Ports) => (payload: string) => {
  const answer = encodePortChunk(parseChunkRequest(JSON.parse(payload))!, all)
  return answer === undefined ? undefined : Buffer.from(answer)
}

type Answer = (payload: string) => Uint8Array | undefined

/** A fetcher that records its waits instead of sleeping. */
const start = (members: Record<string, Answer>, overrides: Partial<FetchPortsOptions> = {}) => {
  const stop = new AbortController()
  const waits: number[] = []
  const queried: string[] = []
  const fetched = new Map<string, Ports>()
  const problems: (string | undefined)[] = []
  const log = recordingLogger()
  let pending: readonly IncompletePorts[] = []
  let wake = () => {}
  const done = fetchPorts({
    self: 'self.000000',
    listIncomplete: () => pending,
    changes: async function* (signal) {
      while (!signal.aborted) {
        await new Promise<void>((resolve) => {
          wake = resolve
          signal.addEventListener('abort', () => resolve())
        })
        yield 'changed'
      }
    },
    query: async (id, payload) => {
      queried.push(id)
      return members[id]?.(payload)
    },
    completePorts: (member, all) => {
      fetched.set(member.id, all)
      setPending(pending.filter((other) => other !== member))
    },
    members: () => 3,
    onProblem: (problem) => problems.push(problem),
    log,
    signal: stop.signal,
    random: () => 0.5,
    wait: (ms) => {
      waits.push(ms)
      return new Promise((resolve) => setImmediate(resolve))
    },
    ...overrides,
  })
  const setPending = (next: readonly IncompletePorts[]): void => {
    pending = next
    wake()
  }
  const end = async (): Promise<void> => {
    stop.abort()
    await done
  }
  const warnings = () => log.lines.filter(({ level }) => level === 'warn')
  return { setPending, end, waits, queried, fetched, problems, log, warnings }
}

describe('fetching ports', () => {
  test('sends no query while all ports fit into the tags', async () => {
    const fetcher = start({})
    fetcher.setPending([])
    await new Promise((resolve) => setTimeout(resolve, 20))
    await fetcher.end()
    assert.deepEqual([fetcher.queried, fetcher.waits], [[], []])
  })

  test('fetches the ports of each incomplete member in chunks, and queries no other', async () => {
    const [few, many] = [ports(20), ports(500)]
    const fetcher = start({ a: honest(few), b: honest(many), c: honest(few) })
    fetcher.setPending([incomplete('a', few), incomplete('b', many)])
    await eventually(() => assert.equal(fetcher.fetched.size, 2))
    await fetcher.end()
    assert.deepEqual(fetcher.fetched.get('a'), few)
    assert.deepEqual(fetcher.fetched.get('b'), many)
    assert.deepEqual(fetcher.queried.sort(), ['a', 'b', 'b', 'b', 'b', 'b'])
    assert.deepEqual(fetcher.problems, [])
  })

  test('waits a random time before each query, longer in a larger cluster', async () => {
    const all = ports(500)
    for (const [members, random, expected] of [
      [3, 0.5, 120],
      [3, 0, 0],
      [30, 0.5, 2_400],
      [100, 0.5, 12_000],
      [100, 0.9, 21_600],
    ] as const) {
      const options = { members: () => members, random: () => random }
      const fetcher = start({ a: honest(all) }, options)
      fetcher.setPending([incomplete('a', all)])
      await eventually(() => assert.equal(fetcher.fetched.size, 1))
      await fetcher.end()
      assert.deepEqual(fetcher.waits.map(Math.round), Array(5).fill(expected))
    }
  })

  test('does not wait for the ports of this node, which need no gossip', async () => {
    const all = ports(500)
    const fetcher = start({ 'self.000000': honest(all) })
    fetcher.setPending([incomplete('self.000000', all)])
    await eventually(() => assert.equal(fetcher.fetched.size, 1))
    await fetcher.end()
    assert.deepEqual(fetcher.waits, [])
  })

  test('retries lost answers with backoff, and warns once', async () => {
    let lost = 0
    const all = ports(20)
    const answer = honest(all)
    const fetcher = start({ a: (payload) => (lost++ < 9 ? undefined : answer(payload)) })
    fetcher.setPending([incomplete('a', all)])
    await eventually(() => assert.equal(fetcher.fetched.size, 1))
    await eventually(() => assert.equal(fetcher.problems.length, 2))
    await fetcher.end()
    const backoffs = fetcher.waits.filter((_, index) => index % 2 === 1)
    assert.deepEqual(
      backoffs,
      [1, 2, 4, 8, 16, 32, 60, 60, 60].map((s) => s * 1_000),
    )
    assert.equal(fetcher.warnings().length, 1)
    assert.match(
      fetcher.problems[0] ?? '',
      /ports of a are not known: it does not answer the query/,
    )
    assert.equal(fetcher.problems[1], undefined)
  })

  test('discards a wrong answer, warns once and retries slowly', async () => {
    const all = ports(20)
    const wrongAnswers: Answer[] = [
      () => Buffer.from('nonsense'),
      () => Buffer.from('{"code":"80t"}'),
      () => Buffer.from('{"code":"1-65535t"}'),
      () => Buffer.from('{"code":"","next":0}'),
      () => honest(all)(encodeChunkRequest({ digest: digestPorts(all), from: 0 })),
    ]
    for (const liar of wrongAnswers) {
      const fetcher = start({ liar, a: honest(all) })
      fetcher.setPending([incomplete('liar', ports(21)), incomplete('a', all)])
      await eventually(() => assert.equal(fetcher.queried.length > 5, true))
      await fetcher.end()
      assert.deepEqual([...fetcher.fetched.keys()], ['a'], 'other members are not held up')
      assert.equal(fetcher.warnings().length, 1)
      assert.deepEqual(
        fetcher.waits.filter((ms) => ms > 200).slice(0, 3),
        [30_000, 60_000, 120_000],
      )
    }
  })

  test('resumes at a lost chunk, and starts over after a wrong one', async () => {
    const all = ports(500)
    for (const [wrong, expected] of [
      [undefined, [0, 820, 1640, 1640, 2460, 3280]],
      [Buffer.from('x'), [0, 820, 1640, 0, 820, 1640, 2460, 3280]],
    ] as const) {
      const offsets: number[] = []
      const fetcher = start({
        a: (payload) => {
          offsets.push(JSON.parse(payload).from)
          return offsets.length === 3 ? wrong : honest(all)(payload)
        },
      })
      fetcher.setPending([incomplete('a', all)])
      await eventually(() => assert.deepEqual(fetcher.fetched.get('a'), all))
      await fetcher.end()
      assert.deepEqual(offsets, expected)
    }
  })

  test('does not warn about two lost answers', async () => {
    let lost = 0
    const all = ports(20)
    const fetcher = start({ a: (payload) => (lost++ < 2 ? undefined : honest(all)(payload)) })
    fetcher.setPending([incomplete('a', all)])
    await eventually(() => assert.equal(fetcher.fetched.size, 1))
    await fetcher.end()
    assert.deepEqual([fetcher.warnings(), fetcher.problems], [[], []])
  })

  test('starts over when the ports change, and discards the late answer', async () => {
    const [before, after] = [ports(20), ports(30)]
    const answers: (() => void)[] = []
    const query = (_id: string, payload: string) =>
      new Promise<Uint8Array | undefined>((resolve) => {
        const now = answers.length === 0 ? before : after
        answers.push(() => resolve(honest(now)(payload)))
      })
    const fetcher = start({}, { query })
    fetcher.setPending([incomplete('a', before)])
    await eventually(() => assert.equal(answers.length, 1))
    fetcher.setPending([incomplete('a', after)])
    await eventually(() => assert.equal(answers.length, 2))
    answers[0]?.()
    await new Promise((resolve) => setTimeout(resolve, 10))
    assert.deepEqual([...fetcher.fetched.keys()], [])
    answers[1]?.()
    await eventually(() => assert.deepEqual(fetcher.fetched.get('a'), after))
    await fetcher.end()
    assert.deepEqual(fetcher.warnings(), [])
  })

  test('stops querying a member that is gone, and clears its problem', async () => {
    const fetcher = start({})
    fetcher.setPending([incomplete('a', ports(20)), incomplete('b', ports(20))])
    await eventually(() => assert.equal(fetcher.problems.length, 2))
    assert.match(fetcher.problems[1] ?? '', /of a .*\(other members affected: 1\)/)
    fetcher.setPending([])
    await eventually(() => assert.equal(fetcher.problems.at(-1), undefined))
    const count = fetcher.queried.length
    await new Promise((resolve) => setTimeout(resolve, 20))
    assert.equal(fetcher.queried.length, count)
    await fetcher.end()
  })

  test('keeps trying while Serf is unavailable', async () => {
    const all = ports(20)
    let tries = 0
    const fetcher = start({
      a: (payload) => {
        if (tries++ < 4) throw new Error('serf is not running')
        return honest(all)(payload)
      },
    })
    fetcher.setPending([incomplete('a', all)])
    await eventually(() => assert.equal(fetcher.fetched.size, 1))
    await fetcher.end()
    assert.match(fetcher.problems[0] ?? '', /some ports of a are not known: serf is not running/)
  })
})
