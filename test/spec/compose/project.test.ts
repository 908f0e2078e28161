import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { describe, test } from 'node:test'
import { type ComposeValue, mapStrings } from '../../../src/spec/compose/compose-value.ts'
import { openProject } from '../../../src/spec/compose/load/open-project.ts'
import { createDiagnostics } from '../../../src/spec/yaml/config-error.ts'

const CASES = resolve(import.meta.dirname, 'cases')

/** Reads the project in `folder` as if it were in /project. */
const read = async (folder: string) => {
  const diagnostics = createDiagnostics()
  const project = await openProject({
    folder: '/project',
    profiles: ['debug'],
    env: { HOME: '/home/me', TAKEN: 'yes' },
    home: '/home/me',
    readFile: (path) =>
      path.startsWith('/project/')
        ? readFile(join(folder, path.slice('/project/'.length)), 'utf8').catch(() => undefined)
        : Promise.resolve(undefined),
    diagnostics,
  })
  diagnostics.throwIfAny()
  assert.ok(project)
  const { source: _, ...model } = project
  return model
}

describe('a Compose file', () => {
  // Each answer.json is the output of `docker compose config --profile debug --format json` (5.5)
  // for its folder.
  for (const name of readdirSync(CASES)) {
    test(`is parsed as Compose parses it: ${name}`, async () => {
      const folder = join(CASES, name)
      const expected: ComposeValue = JSON.parse(readFileSync(join(folder, 'answer.json'), 'utf8'))
      const project = await read(folder)
      // `docker compose config` escapes dollar signs by doubling them.
      const escaped = mapStrings(project, (text) => text.replaceAll('$', '$$$$'))
      assert.deepEqual(JSON.parse(JSON.stringify(escaped)), expected)
    })
  }
})
