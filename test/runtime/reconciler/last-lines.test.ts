import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { chooseLastLines } from '../../../src/runtime/reconciler/last-lines.ts'

type Line = [ms: number, stream: 'stdout' | 'stderr', text: string]

const lastLines = (...lines: Line[]): string[] =>
  chooseLastLines(
    lines.map(([ms, stream, text]) => ({ time: new Date(ms).toISOString(), stream, text })),
  )
const cause = (...lines: Line[]) => lastLines(...lines).at(-1)

describe('the cause of a crash', () => {
  test('is on stderr, in whichever order the engine has read the streams', () => {
    const [harmless, error]: [Line, Line] = [
      [1, 'stdout', 'starting'],
      [0, 'stderr', 'no such table'],
    ]
    assert.deepEqual(lastLines(error, harmless), ['starting', 'no such table'])
    assert.deepEqual(lastLines(harmless, error), ['starting', 'no such table'])
  })

  test('is not pushed out by the output that a program has held back until its exit', () => {
    const held = Array.from({ length: 100 }, (_, row): Line => [400, 'stdout', `row ${row}`])
    assert.equal(cause([0, 'stderr', 'KeyError: 7'], [0, 'stderr', ''], ...held), 'KeyError: 7')
  })

  test('is on stdout if only that ends with an error, or stderr has long been silent', () => {
    assert.equal(cause([0, 'stdout', 'FATAL: no key'], [1, 'stderr', 'bye']), 'FATAL: no key')
    assert.equal(cause([0, 'stderr', 'deprecated'], [500, 'stdout', 'no key']), 'no key')
    assert.equal(cause([0, 'stderr', 'a ping failed'], [5_000, 'stdout', 'no key']), 'no key')
  })
})
