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

/** A node whose queries get these answers, by the member that is asked; undefined: silence. */
const node = (t: TestContext, answers: Answers) => {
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
      reach: 'engine',
      catalog,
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
  const said = () => log.lines.map(({ message }) => message)
  return { run, catalog, asked, problems, said, stop }
}

/** One that is asked; it reaches 10.0.0.5 only. */
const asked = (rest: Partial<ReachabilityResponderOptions> = {}) => {
  const catalog = createCatalog({ self: PEER })
  catalog.apply(MEMBERS)
  const replies: string[] = []
  const tried: string[] = []
  const log = recordingLogger()
  const take = createReachabilityResponder({
    members: () => catalog.snapshot().members,
    respond: async (_, payload) => void replies.push(Buffer.from(payload).toString()),
    answers: async (address) => {
      tried.push(address)
      return address === '10.0.0.5:7946'
    },
    log,
    ...rest,
  })
  return { take, replies, tried, said: () => log.lines.map(({ message }) => message) }
}

const untilAsked = (asked: readonly string[], times: number) =>
  eventually(() => {
    if (asked.length < times) throw new Error(`asked ${asked.length} times`)
  })

const query = (payload: string, name = REACHABILITY_QUERY) =>
  ({ type: 'query', id: 1, name, ltime: 1, payload: Buffer.from(payload) }) as const

describe('a node that has joined', () => {
  test('asks others once whether they reach it, and says that they do', async (t) => {
    const { run, asked, problems, said, stop } = node(t, { [PEER]: 'yes' })
    const running = run()
    await eventually(() => assert.deepEqual(said(), ['10.0.0.5:7946 is reachable from db-1']))
    assert.deepEqual(asked, [JSON.stringify({ id: SELF })])
    stop.abort()
    await running
    assert.deepEqual([asked.length, problems], [1, []])
  })

  test('says who does not reach it and what to do, once, and when that is over', async (t) => {
    const answers: Answers = { [PEER]: 'no' }
    const { run, asked, problems, stop } = node(t, answers)
    const running = run()
    const text = '10.0.0.5:7946 is not reachable from db-1: publish it or set SERFNODE_REACH=hosts'
    await untilAsked(asked, 3)
    assert.deepEqual(problems, [text])
    answers[PEER] = 'yes'
    await eventually(() => assert.deepEqual(problems, [text, undefined]))
    stop.abort()
    await running
  })

  test('says no more of it when whoever did not reach it is gone', async (t) => {
    const { run, catalog, problems, stop } = node(t, { [PEER]: 'no' })
    const running = run()
    await eventually(() => assert.match(problems[0] ?? '', /not reachable from db-1/))
    catalog.apply([MEMBERS[0] as ListedMember, { ...member(PEER, '10.0.0.6'), status: 'failed' }])
    await eventually(() => assert.deepEqual(problems.slice(1), [undefined]))
    stop.abort()
    await running
  })

  test('asks for as long as something is wrong, also when many reach it', async (t) => {
    const others = ['c', 'd', 'e', 'f', 'g', 'h', 'i', 'j'].map((name) => `web-2.${name.repeat(6)}`)
    const answers: Answers = { [PEER]: 'no' }
    for (const id of others) answers[id] = 'yes'
    const { run, catalog, asked, problems, stop } = node(t, answers)
    catalog.apply([...MEMBERS, ...others.map((id, at) => member(id, `10.0.1.${at + 1}`))])
    const running = run()
    await untilAsked(asked, 6)
    answers[PEER] = 'yes'
    await eventually(() => assert.equal(problems.at(-1), undefined))
    assert.equal(problems.length, 2)
    stop.abort()
    await running
  })

  test('takes silence for not being reached only when it comes twice', async () => {
    const heard = { unreached: [], silent: ['db-1'] }
    const own = { addr: '10.0.0.5', port: 7950, reach: 'engine' as const }
    assert.equal(describeUnreachable(own, heard, false), undefined)
    assert.match(
      describeUnreachable(own, heard, true) ?? '',
      /not reachable from db-1, which did not answer/,
    )
    assert.equal(describeUnreachable(own, { ...heard, silent: [] }, true), undefined)
  })

  test('is told to publish nothing more when it is to be reached from other hosts', () => {
    const own = { addr: '10.0.0.5', port: 7950, reach: 'hosts' as const }
    const what = 'let TCP and UDP port 7950 through to this host, or correct SERF_IP'
    const said = (unreached: string[], silent: string[]) =>
      describeUnreachable(own, { unreached, silent }, true)
    assert.equal(said(['db-1'], []), `10.0.0.5:7950 is not reachable from db-1: ${what}`)
    assert.equal(
      said([], ['db-1']),
      `10.0.0.5:7950 is not reachable from db-1, which did not answer: ${what}`,
    )
  })

  test('says who is silent although others answer', async (t) => {
    const { run, catalog, problems, stop } = node(t, { [PEER]: 'yes' })
    catalog.apply([...MEMBERS, member('far-1.cccccc', '10.0.9.9')])
    const running = run()
    await eventually(() =>
      assert.match(problems[0] ?? '', /not reachable from far-1, which did not answer/),
    )
    stop.abort()
    await running
  })

  test('asks nobody while it is alone, nor plain Serf agents', async (t) => {
    const { run, catalog, asked, stop } = node(t, {})
    catalog.apply([MEMBERS[0] as ListedMember, { ...member('plain', '10.0.0.7'), tags: {} }])
    const running = run()
    catalog.apply([...MEMBERS])
    await untilAsked(asked, 1)
    stop.abort()
    await running
  })
})

describe('a node that is asked', () => {
  test('tries the address that Serf has of the member, and says what came of it', async () => {
    const { take, replies, said } = asked()
    assert.equal(take(query(JSON.stringify({ id: SELF }))), true)
    await eventually(() => assert.deepEqual(replies, ['yes']))
    assert.equal(take(query(JSON.stringify({ id: PEER }))), true)
    await eventually(() => assert.deepEqual(replies, ['yes', 'no']))
    take(query(JSON.stringify({ id: PEER })))
    await eventually(() => assert.equal(replies.length, 3))
    assert.deepEqual(said(), [
      '10.0.0.5:7946 of web-1 is reachable from here',
      '10.0.0.6:7946 of db-1 is not reachable from here',
    ])
  })

  test('calls nobody for who is no member, and answers at once', async () => {
    const { take, replies, tried } = asked()
    for (const payload of ['', '{', 'null', '{"id":1}', '{"id":"x","address":"10.9.9.9:1"}']) {
      assert.equal(take(query(payload)), true)
    }
    await eventually(() => assert.deepEqual(replies, ['', '', '', '', '']))
    assert.deepEqual(tried, [])
  })

  test('tries a few at a time only', async () => {
    const never = new Promise<boolean>(() => {})
    let tries = 0
    const answers = () => {
      tries++
      return never
    }
    const { take, replies } = asked({ answers })
    for (let count = 0; count < 40; count++) take(query(JSON.stringify({ id: PEER })))
    await eventually(() => assert.equal(replies.length, 24))
    assert.equal(tries, 16)
  })

  test('leaves all other messages to the others', () => {
    const { take } = asked()
    assert.equal(take(query('{}', 'load')), false)
    const event = {
      type: 'user',
      name: REACHABILITY_QUERY,
      ltime: 1,
      payload: Buffer.alloc(0),
    } as const
    assert.equal(take(event as never), false)
  })
})
