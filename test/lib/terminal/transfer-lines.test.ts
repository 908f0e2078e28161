import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createTransferLineFilter } from '../../../src/lib/terminal/transfer-lines.ts'

test('a transfer of five minutes prints six lines, and the next step is printed at once', () => {
  for (const format of [
    'h2 is fetching image web (N of 325 MB from h1)',
    'h2 is fetching image web (N of at most 325 MB from h1)',
    'sending: N MB of about 325 MB',
    'sending the build context: N MB so far',
  ]) {
    let second = 0
    const deservesLine = createTransferLineFilter(() => second * 1_000)
    const printedAt: number[] = []
    for (; second < 300; second++) {
      if (deservesLine(format.replace('N', String(second)))) printedAt.push(second)
    }
    assert.deepEqual(printedAt, [0, 10, 20, 40, 80, 160])
    assert.equal(deservesLine('ready'), true)
  }
})
