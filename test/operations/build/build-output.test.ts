import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Screen } from '../../../src/lib/terminal/screen.ts'
import { createBuildOutput } from '../../../src/operations/build/build-output.ts'

const print = (...streams: string[]): string => {
  let printed = ''
  const write = (text: string) => {
    printed += text
  }
  const paint: Screen['paint'] = (_style, text) => text
  const output = createBuildOutput({ isTty: false, write, paint } as Screen)
  for (const stream of streams) output.line({ stream })
  return printed
}

test("a build shows a step's standard error without the engine's colour codes", () => {
  const printed = print('Step 1/2 : RUN pip\n', '\x1b[91mWARNING: root\n\x1b[0m', 'done\n')
  assert.equal(printed, 'Step 1/2 : RUN pip\nWARNING: root\ndone\n')
})

test('a build cannot send other control characters to the terminal', () => {
  assert.doesNotMatch(print('a\x1b]0;title\x07\x1bc\x08b\n').trimEnd(), /\p{Cc}/u)
})
