import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { decideFounding, type FoundingProgress } from '../../../src/cluster/membership/founding.ts'

type Node = { id: string; progress?: FoundingProgress; isUp?: boolean; lead?: string }
type Known = { founders?: number; remembered?: readonly Node[]; hasNames?: boolean }

const memberOf = ({ id, progress, isUp, lead }: Node) => ({
  id,
  name: id,
  addr: `ip-${id}`,
  tags: {
    ...(progress && { founded: '1' }),
    ...(isUp && { service: `service-${id}` }),
    ...(lead && { lead }),
  },
})

/** What each node decides that sees all of them. */
const decide = (
  nodes: readonly Node[],
  { founders = 3, remembered = [], hasNames = false }: Known = {},
) =>
  nodes.map((self) => {
    const others = nodes.filter((one) => one !== self)
    const decision = decideFounding({
      self: memberOf(self),
      founders,
      progress: self.progress,
      hasNames,
      remembered: remembered.map(memberOf),
      others: others.map(memberOf),
      serving: new Set(others.filter(({ isUp }) => isUp).map(({ id }) => id)),
    })
    if (decision.type === 'found') return 'found'
    return decision.type === 'wait' ? `wait: ${decision.for}` : `join ${decision.join}`
  })

describe('of the nodes that found together', () => {
  test('exactly one founds, whoever of them looks', () => {
    assert.deepEqual(decide([{ id: 'c' }, { id: 'a' }, { id: 'b' }]), [
      'wait: a, which is founding the role',
      'found',
      'wait: a, which is founding the role',
    ])
  })

  test('none does before all are there: a cut at that moment only delays it', () => {
    assert.deepEqual(decide([{ id: 'a' }, { id: 'b' }]), [
      'wait: 1 more founder',
      'wait: 1 more founder',
    ])
    assert.deepEqual(decide([{ id: 'c' }]), ['wait: 2 more founders'])
  })

  test('the others join it once it is up, and so does whoever comes later', () => {
    const founder: Node = { id: 'b', progress: 'begun' }
    assert.deepEqual(decide([founder, { id: 'a' }]), [
      'found',
      'wait: b, which is founding the role',
    ])
    const up: Node = { id: 'b', progress: 'done', isUp: true }
    assert.deepEqual(decide([up, { id: 'a' }, { id: 'c' }, { id: 'd' }]).slice(1), [
      'join service-b',
      'join service-b',
      'join service-b',
    ])
  })

  test('the one that leads is named first, since some programs can join that one alone', () => {
    const up = { progress: 'done', isUp: true } as const
    const nodes = [{ id: 'a' }, { id: 'b', ...up }, { id: 'c', ...up, lead: '7' }]
    assert.equal(decide(nodes)[0], 'join service-c,service-b')
  })

  test('none founds anew after all were off, not even the first one that is back', () => {
    const all: Node[] = [
      { id: 'a', progress: 'done' },
      { id: 'b', progress: 'done' },
    ]
    const remembered = [{ id: 'b' }, { id: 'c' }]
    assert.deepEqual(decide([{ id: 'a', progress: 'done' }], { remembered }), ['join ip-b,ip-c'])
    assert.deepEqual(decide(all), ['join ip-b', 'join ip-a'])
  })

  test('none starts alone when it knows nobody any more: some programs would found anew', () => {
    const alone: Node[] = [{ id: 'a', progress: 'done' }]
    assert.deepEqual(decide(alone), ['wait: another member of its role'])
    assert.deepEqual(decide(alone, { founders: 1 }), ['join '])
  })

  test('are called by the names of their nodes, which stay when addresses change', () => {
    const nodes: Node[] = [
      { id: 'a', progress: 'done', isUp: true },
      { id: 'b', progress: 'done', isUp: true },
    ]
    const remembered = [{ id: 'a' }, { id: 'b' }, { id: 'no name!' }]
    assert.deepEqual(decide(nodes, { remembered, hasNames: true }), [
      'join b.node.serf,ip-no name!',
      'join a.node.serf,ip-no name!',
    ])
  })

  test('the one that was chosen goes on with it after a crash', () => {
    assert.deepEqual(decide([{ id: 'b', progress: 'begun' }, { id: 'a' }, { id: 'c' }])[0], 'found')
  })
})
