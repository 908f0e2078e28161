import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { parse } from 'yaml'
import { supportRows } from '../../../src/spec/keys/table.ts'
import { KNOWN_DIFFERENCES } from '../../support/differential/differences.ts'
import { ROOT } from '../../support/docs.ts'

const PROJECTS = join(import.meta.dirname, 'projects')

/** The engines of the tests refuse these: they need a real-time kernel, or XFS with quotas. */
const KEYS_THAT_NO_ENGINE_RUNS = ['cpu_rt_period', 'cpu_rt_runtime', 'storage_opt']

const usedKeys = (): string[] =>
  readdirSync(PROJECTS).flatMap((name) => {
    const { services } = parse(readFileSync(join(PROJECTS, name, 'compose.yaml'), 'utf8'))
    return Object.values<object>(services).flatMap(Object.keys)
  })

describe('the comparison with Docker Compose', () => {
  test('has a project for every key that takes effect', () => {
    const used = new Set(usedKeys())
    const unused = supportRows()
      .filter(({ key, path }) => key === path && !used.has(key))
      .filter(
        ({ support }) =>
          support.level !== 'ignored' && (support.level !== 'rejected' || support.findRejected),
      )
      .map(({ key }) => key)
    assert.deepEqual(unused.sort(), KEYS_THAT_NO_ENGINE_RUNS)
  })

  test('allows only the differences that the reference explains', () => {
    const page = readFileSync(join(ROOT, 'docs/reference/compose-differences.md'), 'utf8')
    const section = page.split('## What `docker inspect` shows\n')[1]?.split('\n## ')[0] ?? ''
    const listed = [...section.matchAll(/^\| `(\w+)`/gm)].map(([, name]) => name)
    assert.deepEqual(
      listed,
      KNOWN_DIFFERENCES.map(({ name }) => name),
    )
  })
})
