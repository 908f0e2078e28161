import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createSerialQueue, deferred } from '../../../src/lib/async.ts'
import { mergeOrdered } from '../../../src/runtime/logs/merge.ts'

const merge = async <T>(sources: AsyncIterable<T[]>[], isBefore: (a: T, b: T) => boolean) => {
  const items: T[] = []
  for await (const batch of mergeOrdered(sources, isBefore)) items.push(...batch)
  return items
}

async function* from<T>(...batches: T[][]): AsyncGenerator<T[]> {
  yield* batches
}

describe('merged logs', () => {
  test('keep the order within a source, and that of the sources among equal times', async () => {
    const sources = [from(['1a', '3a'], ['2a']), from<string>(), from(['1c'], ['1c', '3c'])]
    const merged = await merge(sources, (a, b) => a[0]! < b[0]!)
    assert.equal(merged.join(' '), '1a 1c 1c 3a 2a 3c')
  })

  test('are read to their end if they must share a connection', async () => {
    const inTurn = createSerialQueue()
    async function* pooled(...batches: number[][]): AsyncGenerator<number[]> {
      const [connected, done] = [deferred(), deferred()]
      void inTurn(() => {
        connected.resolve()
        return done.promise
      })
      await connected.promise
      yield* batches
      done.resolve()
    }
    const sources = [pooled([1], [4]), pooled([2], [5]), pooled([3], [6])]
    assert.deepEqual(await merge(sources, (a, b) => a < b), [1, 2, 3, 4, 5, 6])
  })

  test('are not read far ahead of what is printed', async () => {
    let read = 0
    async function* endless(): AsyncGenerator<number[]> {
      for (;;) yield [read++]
    }
    const { value = [] } = await mergeOrdered([endless(), endless()], (a, b) => a < b).next()
    assert.ok(read < value.length + 10, `${read} lines are read for ${value.length}`)
  })
})
