import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCachedLookup } from '../../../src/cluster/join/cached-lookup.ts'

const failure = (code: string): Error => Object.assign(new Error(code), { code })

describe('the cached lookup', () => {
  test('resolves the name on every call', async () => {
    let n = 0
    const lookUp = createCachedLookup({ resolve: async () => [`10.0.0.${++n}`] })
    assert.deepEqual([await lookUp('db'), await lookUp('db')], [['10.0.0.1'], ['10.0.0.2']])
  })

  test('returns the last result while DNS does not answer', async () => {
    let answer: () => Promise<string[]> = async () => ['10.0.0.1']
    const lookUp = createCachedLookup({ resolve: () => answer(), timeoutMs: 20 })
    assert.deepEqual(await lookUp('db'), ['10.0.0.1'])
    answer = async () => {
      throw failure('EAI_AGAIN')
    }
    assert.deepEqual(await lookUp('db'), ['10.0.0.1'])
    answer = () => new Promise(() => {})
    assert.deepEqual(await lookUp('db'), ['10.0.0.1'])
    assert.deepEqual(await lookUp('other'), [])
  })

  test('returns nothing for a name that no longer exists', async () => {
    let isGone = false
    const lookUp = createCachedLookup({
      resolve: async () => {
        if (isGone) throw failure('ENOTFOUND')
        return ['10.0.0.1']
      },
    })
    await lookUp('db')
    isGone = true
    assert.deepEqual(await lookUp('db'), [])
  })

  test('has one request per name in flight, however slow it is', async () => {
    let requests = 0
    const lookUp = createCachedLookup({
      resolve: () => {
        requests++
        return new Promise(() => {})
      },
      timeoutMs: 5,
    })
    await lookUp('db')
    await Promise.all([lookUp('db'), lookUp('db')])
    assert.equal(requests, 1)
  })
})
