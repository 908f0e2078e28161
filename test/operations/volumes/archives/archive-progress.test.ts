import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Screen } from '../../../../src/lib/terminal/screen.ts'
import { withProgress } from '../../../../src/operations/volumes/archives/archive-files.ts'

/** The lines in a pipe, if the first chunk takes `firstMs`, and the rest no time. */
const listLines = async (firstMs: number, failure?: Error): Promise<string[]> => {
  const lines: string[] = []
  const err = { isTty: false, line: (text: string) => void lines.push(text) } as Screen
  let clock = 0
  async function* chunks() {
    clock = firstMs
    yield Buffer.alloc(1_536)
    yield Buffer.alloc(5e6)
    if (failure) throw failure
  }
  try {
    for await (const _ of withProgress(chunks(), 'exported', { err }, () => clock));
  } catch (error) {
    assert.equal(error, failure)
  }
  return lines
}

test('the last line of a slow export in a pipe has its whole size', async () => {
  assert.deepEqual(await listLines(11_000), ['exported 1.54kB so far', 'exported 5MB in all'])
})

test('an export that fails prints no total, and a quick one prints nothing', async () => {
  assert.deepEqual(await listLines(11_000, new Error('cut off')), ['exported 1.54kB so far'])
  assert.deepEqual(await listLines(100), [])
})
