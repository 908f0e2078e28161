import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createCachedLookup } from '../../../src/cluster/join/cached-lookup.ts'

const failure = (code: string): Error => Object.assign(new Error(code), { code })

describe('looking up the name of a peer', () => {
  test('is done anew each time', async () => {
    let n = 0
    const lookUp = createCachedLookup({ resolve: async () => [`10.0.0.${++n}`] })
    assert.deepEqual([await lookUp('db'), await lookUp('db')], [['10.0.0.1'], ['10.0.0.2']])
  })

  test('gives what it gave last while DNS does not answer', async () => {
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

  test('gives nothing for a name that is gone', async () => {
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

  test('asks once at a time for a name, however slow the answer is', async () => {
    let asked = 0
    const lookUp = createCachedLookup({
      resolve: () => {
        asked++
        return new Promise(() => {})
      },
      timeoutMs: 5,
    })
    await lookUp('db')
    await Promise.all([lookUp('db'), lookUp('db')])
    assert.equal(asked, 1)
  })
})
