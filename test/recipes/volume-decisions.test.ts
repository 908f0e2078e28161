// @test tier=fast needs=python3

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { ROOT } from '../../scripts/setup/paths.ts'

const CALL =
  'import decide, json, sys; print(json.dumps(getattr(decide, sys.argv[1])(*json.loads(sys.argv[2]))))'

const call = (name: string, ...args: unknown[]) =>
  JSON.parse(
    execFileSync('python3', ['-Bc', CALL, name, JSON.stringify(args)], {
      cwd: join(ROOT, 'recipes/volume/bin'),
      encoding: 'utf8',
    }),
  )

const empty = (number: number, changes = {}) => ({
  number,
  phase: 'empty',
  blames: {},
  seen: {},
  beat: 10,
  heals: [1, 2, 3],
  ...changes,
})
const whole = (number: number, changes = {}) =>
  empty(number, { phase: 'whole', id: 'a', ...changes })

/** Such as `serve ready`. */
const decide = (own: object, ...peers: object[]): string => {
  const [action, , isReady] = call('decide', own, peers)
  return `${action}${isReady ? ' ready' : ''}`
}

describe('a copy with data', () => {
  test('is whole only beside another copy that does not blame it', () => {
    assert.equal(decide(whole(1), whole(2)), 'serve ready')
    assert.equal(decide(whole(1), whole(2), whole(3, { blames: { 1: 4 } })), 'serve')
    assert.equal(decide(whole(1, { phase: 'filling' }), whole(2)), 'serve')
    assert.equal(decide(whole(1)), 'wait')
    assert.equal(decide(whole(1), empty(2), empty(3, { phase: 'copying' })), 'wait')
  })

  test('does not serve beside the copies of another volume', () => {
    assert.equal(decide(whole(1), whole(2, { id: 'b' }), whole(3, { id: 'b' })), 'wait')
  })

  test('is filled again if its disk is older than another copy has seen it', () => {
    assert.equal(decide(whole(1), whole(2, { seen: { 1: 11 } })), 'reset')
    assert.equal(decide(whole(1), whole(2, { seen: { 1: 10 } })), 'serve ready')
    assert.equal(decide(whole(1), whole(2), whole(3, { id: 'b', seen: { 1: 11 } })), 'serve ready')
  })

  test('may be given up for a new transfer only if both others lack nothing', () => {
    const blaming = whole(2, { blames: { 1: 3 } })
    const count = (own: object, ...peers: object[]) => call('count_replaceable', own, peers)
    assert.equal(count(whole(1), blaming, whole(3)), 3)
    for (const third of [empty(3), whole(3, { id: 'b' }), whole(3, { blames: { 2: 1 } })])
      assert.equal(count(whole(1), blaming, third), null)
    assert.equal(count(whole(1, { blames: { 3: 1 } }), blaming, whole(3)), null)
    assert.equal(count(whole(1), whole(2), whole(3)), null)
  })

  test('repairs the other without the third only while that is empty', () => {
    const blaming = whole(1, { blames: { 2: 1 } })
    assert.deepEqual(call('choose_healed', blaming, [whole(2), empty(3)]), [1, 2])
    for (const peers of [
      [whole(2)],
      [whole(2), empty(3, { phase: 'copying' })],
      [whole(2), whole(3)],
    ])
      assert.deepEqual(call('choose_healed', blaming, peers), [1, 2, 3])
    assert.deepEqual(call('choose_healed', whole(1), [whole(2), empty(3)]), [1, 2, 3])
  })
})

describe('an empty copy', () => {
  test('is filled from whole ones, and the lower number first', () => {
    assert.equal(decide(empty(1), whole(2), whole(3)), 'copy')
    assert.equal(decide(empty(2), whole(1), empty(3)), 'copy')
    assert.equal(decide(empty(3), whole(1), empty(2)), 'wait')
  })

  const OBSTACLES = {
    'a copy does not answer': [whole(1)],
    'none has data': [empty(1), empty(3)],
    'another is being copied': [whole(1), empty(3, { phase: 'copying' })],
    'another is not compared yet': [whole(1), whole(3, { phase: 'filling' })],
    'one of the others is behind': [whole(1, { blames: { 3: 1 } }), whole(3)],
    'the others repair each other': [whole(1, { heals: [1, 3] }), whole(3)],
    'the others have different data': [whole(1), whole(3, { id: 'b' })],
  }
  for (const [obstacle, peers] of Object.entries(OBSTACLES))
    test(`waits while ${obstacle}`, () => assert.equal(decide(empty(2), ...peers), 'wait'))
})

describe('the copy that becomes a plain volume', () => {
  const choose = (...copies: object[]) => call('choose_survivor', copies)?.number

  test('is the first that lacks nothing', () => {
    assert.equal(choose(whole(1), whole(2)), 1)
    assert.equal(choose(whole(1), whole(2, { blames: { 1: 1 } })), 2)
    assert.equal(choose(whole(1), whole(2, { seen: { 1: 11 } })), 2)
    assert.equal(choose(empty(2), empty(1, { phase: 'adopting' })), 1)
    assert.equal(choose(whole(1), empty(2, { phase: 'released' })), 2)
  })

  test('is none if each lacks something, or they are of two volumes', () => {
    assert.equal(choose(whole(1, { blames: { 2: 1 } }), whole(2, { blames: { 1: 1 } })), undefined)
    assert.equal(choose(whole(1, { phase: 'filling' })), undefined)
    assert.equal(choose(whole(1), whole(2, { id: 'b' })), undefined)
  })
})
