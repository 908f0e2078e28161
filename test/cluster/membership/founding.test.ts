import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { decideFounding, type FoundingProgress } from '../../../src/cluster/membership/founding.ts'

type TestNode = { id: string; progress?: FoundingProgress; isUp?: boolean; lead?: string }
type FoundingContext = { founders?: number; remembered?: readonly TestNode[]; hasNames?: boolean }

const toMember = ({ id, progress, isUp, lead }: TestNode) => ({
  id,
  name: id,
  addr: `ip-${id}`,
  tags: {
    ...(progress && { founded: '1' }),
    ...(isUp && { service: `service-${id}` }),
    ...(lead && { lead }),
  },
})

/** The decision of each node, if all of them see each other. */
const decide = (
  nodes: readonly TestNode[],
  { founders = 3, remembered = [], hasNames = false }: FoundingContext = {},
) =>
  nodes.map((self) => {
    const others = nodes.filter((node) => node !== self)
    const decision = decideFounding({
      self: toMember(self),
      founders,
      progress: self.progress,
      hasNames,
      remembered: remembered.map(toMember),
      others: others.map(toMember),
      serving: new Set(others.filter(({ isUp }) => isUp).map(({ id }) => id)),
    })
    if (decision.type === 'found') return 'found'
    return decision.type === 'wait' ? `wait: ${decision.for}` : `join ${decision.join}`
  })

describe('decideFounding', () => {
  test('picks the same single founder on every node', () => {
    assert.deepEqual(decide([{ id: 'c' }, { id: 'a' }, { id: 'b' }]), [
      'wait: a, which is founding the role',
      'found',
      'wait: a, which is founding the role',
    ])
  })

  test('waits for all founders, so a partition only delays the founding', () => {
    assert.deepEqual(decide([{ id: 'a' }, { id: 'b' }]), [
      'wait: 1 more founder',
      'wait: 1 more founder',
    ])
    assert.deepEqual(decide([{ id: 'c' }]), ['wait: 2 more founders'])
  })

  test('makes the others join once the founder is up, including later nodes', () => {
    const founder: TestNode = { id: 'b', progress: 'begun' }
    assert.deepEqual(decide([founder, { id: 'a' }]), [
      'found',
      'wait: b, which is founding the role',
    ])
    const up: TestNode = { id: 'b', progress: 'done', isUp: true }
    assert.deepEqual(decide([up, { id: 'a' }, { id: 'c' }, { id: 'd' }]).slice(1), [
      'join service-b',
      'join service-b',
      'join service-b',
    ])
  })

  test('lists the leader first, since some applications can only join the leader', () => {
    const up = { progress: 'done', isUp: true } as const
    const nodes = [{ id: 'a' }, { id: 'b', ...up }, { id: 'c', ...up, lead: '7' }]
    assert.equal(decide(nodes)[0], 'join service-c,service-b')
  })

  test('never founds again after a full restart, not even on the first node that is back', () => {
    const nodes: TestNode[] = [
      { id: 'a', progress: 'done' },
      { id: 'b', progress: 'done' },
    ]
    const remembered = [{ id: 'b' }, { id: 'c' }]
    assert.deepEqual(decide([{ id: 'a', progress: 'done' }], { remembered }), ['join ip-b,ip-c'])
    assert.deepEqual(decide(nodes), ['join ip-b', 'join ip-a'])
  })

  test('waits if it knows no member to join, since some applications would found again', () => {
    const alone: TestNode[] = [{ id: 'a', progress: 'done' }]
    assert.deepEqual(decide(alone), ['wait: another member of its role'])
    assert.deepEqual(decide(alone, { founders: 1 }), ['join '])
  })

  test('uses node DNS names, which survive a change of address', () => {
    const nodes: TestNode[] = [
      { id: 'a', progress: 'done', isUp: true },
      { id: 'b', progress: 'done', isUp: true },
    ]
    const remembered = [{ id: 'a' }, { id: 'b' }, { id: 'no name!' }]
    assert.deepEqual(decide(nodes, { remembered, hasNames: true }), [
      'join b.node.serf,ip-no name!',
      'join a.node.serf,ip-no name!',
    ])
  })

  test('lets the chosen founder continue after a crash', () => {
    assert.deepEqual(decide([{ id: 'b', progress: 'begun' }, { id: 'a' }, { id: 'c' }])[0], 'found')
  })
})
