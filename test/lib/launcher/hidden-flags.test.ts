import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { revealFlag } from '../../../src/lib/launcher/hidden-flags.ts'
import { HIDE_FLAGS } from '../../../src/operations/plugin/plugin-files.ts'

test('a launcher hides each flag that Node.js would take, and the command gets every word back', () => {
  const flags = ['--env-file', '--env-file=a b', '--env-file-if-exists']
  const words = [...flags, '', '*', 'two\nlines', '"$HOME"', '--', 'serfnode:latest']
  const script = `${HIDE_FLAGS}; printf '%s\\0' "$@"`
  const output = execFileSync('sh', ['-c', script, 'sh', ...words], { encoding: 'utf8' })
  const hidden = output.split('\0').slice(0, -1)
  assert.ok(!hidden.some((word) => word.startsWith('--env-file')))
  assert.deepEqual(hidden.map(revealFlag), words)
})

test("the package's launcher hides them in the same way", () => {
  assert.deepEqual(readFileSync(join(ROOT, 'bin/serfnode.mjs'), 'utf8').split('\n', 2), [
    '#!/bin/sh',
    `':' //; ${HIDE_FLAGS}`,
  ])
})
