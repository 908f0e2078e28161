import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  COPY_LIMITS,
  EMPTY_FOLDER_HASH,
  scanPath,
} from '../../../src/runtime/mounts/probe/scan-path.ts'

/** Scans the `x` that a script has made. */
const scan = (script: string, limits = COPY_LIMITS) => {
  const cwd = mkdtempSync(join(tmpdir(), 'sntest-scan-'))
  try {
    execFileSync('sh', ['-ec', `umask 022; ${script}`], { cwd })
    return scanPath(join(cwd, 'x'), true, limits)
  } finally {
    execFileSync('rm', ['-r', cwd])
  }
}
const SITE = 'mkdir x; echo one >x/a; ln -s a x/link'

test('the hash follows content, names, modes and links, but not times or the way to the folder', () => {
  const changes = [
    ':',
    'echo two >x/a',
    'mv x/a x/b',
    'chmod +x x/a',
    'ln -sf b x/link',
    'mkdir x/d',
    `touch "x/$(printf '\\377')"`,
  ]
  const hashes = changes.flatMap((change) => scan(`${SITE}; ${change}`).hash ?? [])
  assert.equal(new Set(hashes).size, changes.length)
  assert.equal(scan(`${SITE}; touch -d 2001-01-01 x/a; mv x y; ln -s y x`).hash, hashes[0])
  assert.equal(scan('mkdir x').hash, EMPTY_FOLDER_HASH)
})

test('folders and placeholders are no content, but an empty file is', () => {
  const scripts = [':', 'mkdir -p x/y; touch x/y/.gitkeep', 'touch x', 'mkdir -p x/y; touch x/y/z']
  assert.deepEqual(
    scripts.map((script) => scan(script).hasContent),
    [false, false, true, true],
  )
})

test('a path is too large only above a limit, and a pipe in it is reported', () => {
  const limits = [
    { bytes: 4, files: 2 },
    { bytes: 3, files: 2 },
    { bytes: 4, files: 1 },
  ]
  assert.deepEqual(
    limits.map((each) => scan(SITE, each).isTooLarge),
    [undefined, true, true],
  )
  assert.equal(scan(`${SITE}; mkfifo x/pipe`).hasSpecialFile, true)
})
