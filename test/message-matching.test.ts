import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'

const SRC = new URL('../src/', import.meta.url)
const MESSAGE = '(?:reason|message|warning|problem|stuck|detail|refusal|failure|error)\\b'
/** A message is searched for a text, or is given to a regular expression. */
const MATCHING = new RegExp(
  `${MESSAGE}\\)?\\??\\.(?:startsWith|endsWith|includes|match)\\(|\\.test\\(\\s*[^)]*${MESSAGE}`,
  'i',
)

/** By path or its start: whose messages are read there. */
const READERS = {
  'drivers/': 'Docker, Serf, ssh, lego and certificate authorities',
  'spec/migrations/': 'stored sentences',
  'spec/yaml/syntax-errors.ts': 'the YAML parser',
  'cluster/rpc/errors.ts': 'OpenSSL',
  'runtime/volumes/copies/workspace.ts': 'rsync',
  'operations/backup/worker/restic-faults.ts': 'restic',
  'dashboard/model/hosts.ts': 'none: it only leaves out a text that is shown twice',
}

test('decisions read codes, and not the wording of a message', () => {
  const matches = readdirSync(SRC, { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.tsx?$/.test(path))
    .filter((path) => !Object.keys(READERS).some((reader) => path.startsWith(reader)))
    .flatMap((path) => {
      const match = MATCHING.exec(readFileSync(new URL(path, SRC), 'utf8'))
      return match ? `${path}: ${match[0]}` : []
    })
  assert.deepEqual(matches, [])
})
