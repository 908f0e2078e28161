import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { createCatalog, type ListedMember } from '../../../src/cluster/catalog/catalog.ts'
import {
  checkReachability,
  describeUnreachable,
  REACHABILITY_QUERY,
} from '../../../src/cluster/diagnostics/reachability-check.ts'
import {
  createReachabilityResponder,
  type ReachabilityResponderOptions,
} from '../../../src/cluster/diagnostics/reachability-responder.ts'
import type { QueryRequest } from '../../../src/drivers/serf/client.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const SELF = 'web-1.aaaaaa'
const PEER = 'db-1.bbbbbb'

const member = (name: string, addr: string): ListedMember => ({
  name,
  addr,
  port: 7946,
  status: 'alive',
  tags: { name: name.slice(0, -7), role: 'x', ip: addr, serf_port: '7946', timestamp: '1' },
})
const MEMBERS = [member(SELF, '10.0.0.5'), member(PEER, '10.0.0.6')]

type Answers = Record<string, string | undefined>

/** A node whose queries get these answers, by member. Undefined means no answer. */
const createChecker = (t: TestContext, answers: Answers, reach: 'engine' | 'hosts' = 'engine') => {
  const stop = new AbortController()
  t.after(() => stop.abort())
  const catalog = createCatalog({ self: SELF })
  catalog.apply(MEMBERS)
  const asked: string[] = []
  const problems: (string | undefined)[] = []
  const log = recordingLogger()
  const run = () =>
    checkReachability({
      self: SELF,
      reach,
      catalog,
      blameOverload: async () => undefined,
      serf: () => ({
        async *query({ payload, filterNodes = [] }: QueryRequest) {
          asked.push(Buffer.from(payload ?? '').toString())
          for (const from of filterNodes) {
            const text = answers[from]
            if (text !== undefined) {
              yield { type: 'response' as const, from, payload: Buffer.from(text) }
            }
          }
          yield { type: 'done' as const, from: '', payload: Buffer.alloc(0) }
        },
      }),
      onProblem: (problem) => problems.push(problem),
      log,
      signal: stop.signal,
      times: { settle: 1, again: 1 },
      random: () => 0,
    })
  const logged = () => log.lines.map(({ message }) => message)
  return { run, catalog, asked, problems, logged, stop }
}

/** A responder that can reach only 10.0.0.5. */
const createResponder = (overrides: Partial<ReachabilityResponderOptions> = {}) => {
  const catalog = createCatalog({ self: PEER })
  catalog.apply(MEMBERS)
  const replies: string[] = []
  const tried: string[] = []
  const log = recordingLogger()
  const handle = createReachabilityResponder({
    members: () => catalog.snapshot().members,
    respond: async (_, payload) => void replies.push(Buffer.from(payload).toString()),
    canConnect: async (address) => {
      tried.push(address)
      return address === '10.0.0.5:7946'
    },
    log,
    ...overrides,
  })
  return { handle, replies, tried, logged: () => log.lines.map(({ message }) => message) }
}

const untilAsked = (asked: readonly string[], times: number) =>
  eventually(() => {
    if (asked.length < times) throw new Error(`asked ${asked.length} times`)
  })

const query = (payload: string, name = REACHABILITY_QUERY) =>
  ({ type: 'query', id: 1, name, ltime: 1, payload: Buffer.from(payload) }) as const

describe('the reachability check', () => {
  test('queries the other members once, and logs that they reach this node', async (t) => {
    const { run, asked, problems, logged, stop } = createChecker(t, { [PEER]: 'yes' })
    const running = run()
    await eventually(() => assert.deepEqual(logged(), ['10.0.0.5:7946 is reachable from db-1']))
    assert.deepEqual(asked, [JSON.stringify({ id: SELF })])
    stop.abort()
    await running
    assert.deepEqual([asked.length, problems], [1, []])
  })

  test('reports once who cannot reach this node, with a hint, and when that is resolved', async (t) => {
    const answers: Answers = { [PEER]: 'no' }
    const { run, asked, problems, stop } = createChecker(t, answers)
    const running = run()
    const text = '10.0.0.5:7946 is not reachable from db-1: publish it or set SERFNODE_REACH=hosts'
    await untilAsked(asked, 3)
    assert.deepEqual(problems, [text])
    answers[PEER] = 'yes'
    await eventually(() => assert.deepEqual(problems, [text, undefined]))
    stop.abort()
    await running
  })

  test('clears the problem when the member that could not reach this node is gone', async (t) => {
    const { run, catalog, problems, stop } = createChecker(t, { [PEER]: 'no' })
    const running = run()
    await eventually(() => assert.match(problems[0] ?? '', /not reachable from db-1/))
    catalog.apply([MEMBERS[0] as ListedMember, { ...member(PEER, '10.0.0.6'), status: 'failed' }])
    await eventually(() => assert.deepEqual(problems.slice(1), [undefined]))
    stop.abort()
    await running
  })

  test('keeps checking while there is a problem, even if many members reach this node', async (t) => {
    const others = ['c', 'd', 'e', 'f', 'g', 'h', 'i', 'j'].map((name) => `web-2.${name.repeat(6)}`)
    const answers: Answers = { [PEER]: 'no' }
    for (const id of others) answers[id] = 'yes'
    const { run, catalog, asked, problems, stop } = createChecker(t, answers)
    catalog.apply([...MEMBERS, ...others.map((id, index) => member(id, `10.0.1.${index + 1}`))])
    const running = run()
    await untilAsked(asked, 6)
    answers[PEER] = 'yes'
    await eventually(() => assert.equal(problems.at(-1), undefined))
    assert.equal(problems.length, 2)
    stop.abort()
    await running
  })

  test('treats silence as unreachable only the second time', async () => {
    const replies = { unreached: [], silent: ['db-1'] }
    const local = { addr: '10.0.0.5', port: 7950, reach: 'engine' as const }
    assert.equal(describeUnreachable(local, replies, false), undefined)
    assert.match(
      describeUnreachable(local, replies, true) ?? '',
      /not reachable from db-1, which did not answer/,
    )
    assert.equal(describeUnreachable(local, { ...replies, silent: [] }, true), undefined)
  })

  test('suggests opening the firewall if the node should be reachable from other hosts', () => {
    const local = { addr: '10.0.0.5', port: 7950, reach: 'hosts' as const }
    const hint = 'open TCP and UDP port 7950 to this host, or correct SERF_IP'
    const describeProblem = (unreached: string[], silent: string[]) =>
      describeUnreachable(local, { unreached, silent }, true)
    assert.equal(describeProblem(['db-1'], []), `10.0.0.5:7950 is not reachable from db-1: ${hint}`)
    assert.equal(
      describeProblem([], ['db-1']),
      `10.0.0.5:7950 is not reachable from db-1, which did not answer: ${hint}`,
    )
  })

  test("blames the host's own firewall only if no other host fails too", async (t) => {
    const NEAR = 'near-1.cccccc'
    const answers: Answers = { [PEER]: 'no', [NEAR]: 'no' }
    const { run, catalog, problems, stop } = createChecker(t, answers, 'hosts')
    catalog.apply([...MEMBERS, member(NEAR, '10.0.0.5')])
    const running = run()
    await eventually(() => assert.match(problems[0] ?? '', /near-1.*: open TCP and UDP port/))
    answers[PEER] = 'yes'
    await eventually(() => assert.match(problems[1] ?? '', /from near-1: on the same host/))
    stop.abort()
    await running
  })

  test('blames overload for silence, but not for a connection that has failed', () => {
    const local = { addr: '10.0.0.5', port: 7950, reach: 'hosts' as const }
    const describeProblem = (unreached: string[], silent: string[]) =>
      describeUnreachable(
        local,
        { unreached, silent },
        true,
        'h2 is overloaded, which can cause this',
      ) ?? ''
    assert.match(
      describeProblem([], ['db-1']),
      /did not answer: h2 is overloaded, which can cause this$/,
    )
    assert.match(describeProblem(['db-1'], []), /open TCP and UDP port 7950/)
  })

  test('reports a silent member even if others answer', async (t) => {
    const { run, catalog, problems, stop } = createChecker(t, { [PEER]: 'yes' })
    catalog.apply([...MEMBERS, member('far-1.cccccc', '10.0.9.9')])
    const running = run()
    await eventually(() =>
      assert.match(problems[0] ?? '', /not reachable from far-1, which did not answer/),
    )
    stop.abort()
    await running
  })

  for (const [status, isReported] of [
    ['leaving', false],
    ['left', false],
    ['failed', true],
  ] as const) {
    test(`a silent member that is now "${status}" is ${isReported ? '' : 'not '}reported`, async (t) => {
      const NEXT = member('next-1.cccccc', '10.0.0.7')
      const { run, catalog, asked, problems, stop } = createChecker(t, {
        [NEXT.name]: 'yes',
        get [PEER]() {
          const members = MEMBERS.map((each) => (each.name === PEER ? { ...each, status } : each))
          if (asked.length === 2) catalog.apply([...members, NEXT])
          return undefined
        },
      })
      const running = run()
      await untilAsked(asked, 3)
      stop.abort()
      await running
      assert.equal(/db-1, which did not answer/.test(problems.join()), isReported)
    })
  }

  test('waits for another Serfnode, and skips plain Serf agents', async (t) => {
    const { run, catalog, asked, stop } = createChecker(t, {})
    catalog.apply([MEMBERS[0] as ListedMember, { ...member('plain', '10.0.0.7'), tags: {} }])
    const running = run()
    catalog.apply([...MEMBERS])
    await untilAsked(asked, 1)
    stop.abort()
    await running
  })
})

describe('the reachability responder', () => {
  test('probes the address that Serf has for the member, and logs the result once', async () => {
    const { handle, replies, logged } = createResponder()
    assert.equal(handle(query(JSON.stringify({ id: SELF }))), true)
    await eventually(() => assert.deepEqual(replies, ['yes']))
    assert.equal(handle(query(JSON.stringify({ id: PEER }))), true)
    await eventually(() => assert.deepEqual(replies, ['yes', 'no']))
    handle(query(JSON.stringify({ id: PEER })))
    await eventually(() => assert.equal(replies.length, 3))
    assert.deepEqual(logged(), [
      '10.0.0.5:7946 of web-1 is reachable from here',
      '10.0.0.6:7946 of db-1 is not reachable from here',
    ])
  })

  test('answers at once without a probe if the requester is not a member', async () => {
    const { handle, replies, tried } = createResponder()
    for (const payload of ['', '{', 'null', '{"id":1}', '{"id":"x","address":"10.9.9.9:1"}']) {
      assert.equal(handle(query(payload)), true)
    }
    await eventually(() => assert.deepEqual(replies, ['', '', '', '', '']))
    assert.deepEqual(tried, [])
  })

  test('limits the number of concurrent probes', async () => {
    const never = new Promise<boolean>(() => {})
    let tries = 0
    const canConnect = () => {
      tries++
      return never
    }
    const { handle, replies } = createResponder({ canConnect })
    for (let count = 0; count < 40; count++) handle(query(JSON.stringify({ id: PEER })))
    await eventually(() => assert.equal(replies.length, 24))
    assert.equal(tries, 16)
  })

  test('ignores all other messages', () => {
    const { handle } = createResponder()
    assert.equal(handle(query('{}', 'load')), false)
    const event = {
      type: 'user',
      name: REACHABILITY_QUERY,
      ltime: 1,
      payload: Buffer.alloc(0),
    } as const
    assert.equal(handle(event as never), false)
  })
})
