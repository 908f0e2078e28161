import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createModuleCalls } from '../../../src/events/handlers/module/module-calls.ts'

const setUp = () => {
  const raised: string[] = []
  const errors: string[] = []
  const { call } = createModuleCalls({
    client: { raise: async (name: string) => void raised.push(name), ask: () => [] } as never,
    origin: 'module.js',
    send: (message) => void ('error' in message && errors.push(`${message.error}`)),
  })
  return { call, raised, errors }
}

describe('a call of a module is refused', () => {
  test('with an unknown method or an invalid argument', async () => {
    const { call, raised, errors } = setUp()
    await call(1, 'stopChild', ['web'])
    await call(2, 'restartChild', [''])
    await call(3, 'raise', [7])
    await call(4, 'raise', ['deploy', 7])
    await call(5, 'ask', ['load', null, 'all'])
    await call(6, 'raise', ['bare'])
    for (const none of [undefined, null]) await call(8, 'ask', ['load', none, none])
    await call(7, 'raise', ['full', 'eA=='])
    assert.deepEqual(errors, [
      'no such call: stopChild',
      'expected a name',
      'expected a name',
      'expected a payload',
      'expected options',
    ])
    assert.deepEqual(raised, ['bare', 'full'])
  })

  test('while 64 others run, or one with its id', async () => {
    const { call, raised, errors } = setUp()
    const raise = (id: number) => call(id, 'raise', ['deploy'])
    await Promise.all(Array.from({ length: 65 }, (_, id) => raise(id)))
    assert.deepEqual([raised.length, errors.length], [64, 1])
    await Promise.all([raise(1), raise(1)])
    assert.deepEqual([raised.length, errors.length], [65, 2])
  })
})
