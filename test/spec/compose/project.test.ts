import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { describe, test } from 'node:test'
import { type ComposeValue, mapStrings } from '../../../src/spec/compose/compose-value.ts'
import { openProject } from '../../../src/spec/compose/open-project.ts'
import { createDiagnostics } from '../../../src/spec/yaml/config-error.ts'

const CASES = resolve(import.meta.dirname, 'cases')

/** The project in `folder`, which is seen as /project. */
const read = async (folder: string) => {
  const findings = createDiagnostics()
  const project = await openProject({
    folder: '/project',
    profiles: ['debug'],
    env: { HOME: '/home/me', TAKEN: 'yes' },
    home: '/home/me',
    readFile: (path) =>
      path.startsWith('/project/')
        ? readFile(join(folder, path.slice('/project/'.length)), 'utf8').catch(() => undefined)
        : Promise.resolve(undefined),
    findings,
  })
  findings.throwIfAny()
  return project ?? null
}

describe('a Compose file', () => {
  // Each answer is what `docker compose config --profile debug --format json` 2.26 says of the files beside it.
  for (const name of readdirSync(CASES)) {
    test(`is read as Compose reads it: ${name}`, async () => {
      const folder = join(CASES, name)
      const answer: ComposeValue = JSON.parse(readFileSync(join(folder, 'answer.json'), 'utf8'))
      const project = await read(folder)
      // A dollar is written twice in a Compose file.
      const shown = mapStrings(project, (text) => text.replaceAll('$', '$$$$'))
      assert.deepEqual(JSON.parse(JSON.stringify(shown)), answer)
    })
  }
})
