import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { SecretReply } from '../../../../src/cluster/secret/replace/messages.ts'
import {
  planReplacement,
  type SurveyedMember,
} from '../../../../src/cluster/secret/replace/plan-replacement.ts'

const reply = (change: Partial<SecretReply> = {}): SecretReply => ({
  cluster: '0123456789abcdef',
  retired: [],
  ok: true,
  is_switching: false,
  is_starting: false,
  ...change,
})

const node = (name: string, change: Partial<SurveyedMember> = {}): SurveyedMember => ({
  id: `${name}.1`,
  name,
  addr: name,
  port: 7946,
  peer: { host: name, port: 7947 },
  presence: 'alive',
  answer: reply(),
  ...change,
})

/** A host whose records list these hosts. Its node has another name than the host. */
const host = (name: string, listed: string[], { removed = [''], outdated = '' } = {}) => {
  const hosts = listed.map((other) => ({
    id: `id-${other}`,
    name: other,
    member: `node-${other}.1`,
    is_outdated: other === outdated,
  }))
  const roster = { hosts, removed: removed.map((other) => `id-${other}`) }
  return node(`node-${name}`, { addr: name, answer: reply({ host: `id-${name}`, roster }) })
}

const LOST = { presence: 'lost', answer: 'silent' } as const

const plan = (survey: SurveyedMember[], exclude: string[] = []) => {
  const { participants, away, shutOut } = planReplacement({ self: survey[0]!.id, survey, exclude })
  return {
    gets: participants.map(({ name }) => name),
    away: away.map(({ name, kind }) => `${kind} ${name}`),
    shutOut: shutOut.names,
  }
}

describe('the members that get a new secret', () => {
  test('are those that answer, and the others are listed once', () => {
    const hosts = ['h1', 'h2', 'h3']
    const survey = [
      host('h1', hosts),
      node('node-h2', LOST),
      node('web'),
      node('no-gossip', { presence: 'lost' }),
      node('db', { ...LOST, presence: 'long-lost' }),
      node('desk', { peer: undefined, answer: 'silent' }),
      node('stopped', { ...LOST, presence: 'left' }),
    ]
    assert.deepEqual(plan(survey), {
      gets: ['node-h1', 'web', 'no-gossip'],
      away: ['host h2', 'host h3', 'node db', 'serf desk'],
      shutOut: [],
    })
  })

  test('exclude a host that any other knows as removed, and the nodes on its machine', () => {
    const survey = [
      node('web'),
      host('h1', ['h1', 'h2', 'h3']),
      host('h2', ['h1', 'h2'], { removed: ['h3'] }),
      host('h3', ['h1', 'h2', 'h3']),
      node('beside', { addr: 'h3' }),
    ]
    assert.deepEqual(plan(survey), {
      gets: ['web', 'node-h1', 'node-h2'],
      away: [],
      shutOut: ['h3', 'beside'],
    })
  })

  test('include the nodes on a machine that was added again', () => {
    const before = node('before', { ...LOST, presence: 'left', addr: 'h2', host: 'id-old' })
    const listed = ['h1', 'h2']
    const hosts = [host('h1', listed, { removed: ['old'] }), host('h2', listed)]
    assert.deepEqual(plan([...hosts, before, node('web', { addr: 'h2' })]).shutOut, [])
  })

  test('are not decided by a removed host, whatever its records and its version', () => {
    const own = host('h1', ['h1'], { removed: ['h2', 'h3'] })
    const old = node('node-h3', { host: 'id-h3', answer: 'outdated' })
    assert.deepEqual(plan([own, host('h2', ['h2'], { removed: ['h1'] }), old]).gets, ['node-h1'])
  })

  test('exclude what the user names, by host or node', () => {
    const hosts = ['h1', 'h2']
    const survey = [host('h1', hosts), host('h2', hosts), node('web', { answer: 'silent' })]
    assert.deepEqual(plan(survey, ['h2', 'web']), {
      gets: ['node-h1'],
      away: [],
      shutOut: ['h2', 'web'],
    })
  })
})

describe('a replacement', () => {
  test('is refused while a member or an absent host has an older version', () => {
    const survey = [
      host('h1', ['h1', 'h2'], { outdated: 'h2' }),
      node('web', { answer: 'outdated' }),
    ]
    assert.throws(() => plan(survey), { code: 'conflict', message: /older version.*: web, h2;/ })
  })

  test('is refused unless more than half of the members answer', () => {
    const half = [host('h1', ['h1', 'h2']), node('web'), node('db', LOST)]
    assert.throws(() => plan(half), { code: 'conflict', message: /only 2 of 4 .* h2, db,/ })
    assert.deepEqual(plan(half, ['db']).away, ['host h2'])
  })

  test('waits for a live member that is silent, still switching, or a host without an id', () => {
    const answers = ['silent', reply({ is_switching: true }), reply({ is_starting: true })] as const
    for (const answer of answers) {
      assert.throws(() => plan([node('web'), node('db', { answer })]), {
        retryable: true,
        message: /: db(;|$)/,
      })
    }
  })
})
