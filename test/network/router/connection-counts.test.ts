import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createConnectionCounter } from '../../../src/network/router/connection-counts.ts'

const listing = (totals: Record<string, number>): string => {
  const elements = Object.entries(totals).map(
    ([address, total]) => `${address} counter packets ${total} bytes 60 expires 1h29m`,
  )
  return `table inet router {\n\tset accepted4 {\n\t\telements = { ${elements.join(',\n\t\t\t     ')} }\n\t}\n}\n`
}

/** What the counter reports for each of the router's answers. */
const countAll = async (...answers: (Record<string, number> | Error)[]) => {
  const results: unknown[] = []
  const count = createConnectionCounter(async () => {
    const answer = answers[results.length] ?? {}
    if (answer instanceof Error) throw answer
    return listing(answer)
  })
  for (const _ of answers) results.push(await count().then(Object.fromEntries, () => 'failed'))
  return results
}

describe("the router's connection counts", () => {
  test('are those since the previous read', async () => {
    assert.deepEqual(await countAll({ '10.0.0.1': 500 }, { '10.0.0.1': 503, 'fd00::1': 2 }), [
      { '10.0.0.1': 0 },
      { '10.0.0.1': 3, 'fd00::1': 2 },
    ])
  })

  test('are read only every fifth time while no container is known to have sent a packet', async () => {
    let reads = 0
    const count = createConnectionCounter(async () => listing({ '10.0.0.1': ++reads }))
    const counts: unknown[] = []
    for (const traffic of [...'aaaaaabb', undefined, undefined])
      counts.push((await count(traffic)).get('10.0.0.1') ?? '-')
    assert.equal(counts.join(''), '0----11-11')
  })

  test('go on after a failed read and after a restart', async () => {
    const [, ...later] = await countAll(
      { '10.0.0.1': 500 },
      new Error('timeout'),
      { '10.0.0.1': 504 },
      { '10.0.0.1': 2 },
    )
    assert.deepEqual(later, ['failed', { '10.0.0.1': 4 }, { '10.0.0.1': 2 }])
  })
})
