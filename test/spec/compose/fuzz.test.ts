import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { parse } from 'yaml'
import { parseDotEnv, parseRawEnv } from '../../../src/spec/compose/load/env-files.ts'
import { toServiceSpec } from '../../../src/spec/compose/service-spec.ts'
import { findUnsupported } from '../../../src/spec/compose/unsupported.ts'
import { parseServiceSpec } from '../../../src/spec/service/schema.ts'
import { ConfigError, createDiagnostics } from '../../../src/spec/yaml/config-error.ts'
import { fuzz, PARSED_OR_REFUSED } from '../../support/fuzz.ts'
import { mutateText, mutateValue } from '../../support/mutate.ts'
import { IMAGE, loadProject } from './load-project.ts'

const [CASES, PROJECTS] = ['cases', '../../e2e/differential/projects'].map((path) =>
  join(import.meta.dirname, path),
) as [string, string]

const ORIGINALS = [
  ...['every-form', 'extended', 'included', 'keys', 'mounts', 'ports', 'variables'].map((name) =>
    join(CASES, name),
  ),
  ...readdirSync(PROJECTS).map((name) => join(PROJECTS, name)),
].map((folder) => ({ folder, text: readFileSync(join(folder, 'compose.yaml'), 'utf8') }))

const ENV_FILE = `# comment\nexport A=1\nB="x\\n\${A:-y} $$"\nC='hunter2\nhunter2' # c\nD: hunter2\nE\n`
const UNPRINTABLE = /[\p{Cc}\p{Cs}\u2028]/u

/** What `up` does with a file. A spec that the hosts refuse would be an error without file and line. */
const deploy = async (folder: string, text: string): Promise<string> => {
  try {
    const readOthers = async (path: string) => readFileSync(path, 'utf8')
    const project = await loadProject(text, { folder, readOthers })
    if (findUnsupported(project).length > 0) return 'refused'
    for (const name of Object.keys(project.services)) {
      const spec = toServiceSpec(project, name, { image: IMAGE, files: [] })
      parseServiceSpec(name, JSON.parse(JSON.stringify(spec)))
    }
    return 'accepted'
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    assert.doesNotMatch(error.message.replaceAll('\n', ''), UNPRINTABLE)
    assert.ok(error.message.length < 8_000, error.message)
    return 'refused'
  }
}

describe('a Compose file gives specs that the hosts accept, or a short, printable ConfigError', () => {
  test('whatever its text', () =>
    fuzz({ runs: 200, outcomes: PARSED_OR_REFUSED }, (random) => {
      const { folder, text } = random.pick(ORIGINALS)
      return deploy(folder, mutateText(text, random))
    }))

  test('whatever its structure', () => {
    const models = ORIGINALS.map(({ folder, text }) => ({
      folder,
      model: parse(text, { merge: true, logLevel: 'silent' }),
    }))
    return fuzz({ runs: 200, outcomes: PARSED_OR_REFUSED }, (random) => {
      const { folder, model } = random.pick(models)
      return deploy(folder, JSON.stringify(mutateValue(model, random)))
    })
  })
})

describe('an env file', () => {
  test('is parsed or has problems with a line, and no message quotes a value', () =>
    fuzz({ runs: 2_000, outcomes: PARSED_OR_REFUSED }, (random) => {
      const text = mutateText(ENV_FILE, random)
      const diagnostics = createDiagnostics()
      random.pick([parseDotEnv, parseRawEnv])('.env', text, {
        lookup: () => undefined,
        diagnostics,
      })
      const messages = diagnostics.warnings()
      try {
        diagnostics.throwIfAny()
      } catch (error) {
        for (const { line = 0, message } of (error as ConfigError).problems) {
          assert.ok(line >= 1 && line <= text.split('\n').length, `line ${line}`)
          messages.push(message)
        }
      }
      assert.doesNotMatch(messages.join(), /hunter2/, JSON.stringify(text))
      return diagnostics.hasProblems() ? 'refused' : 'accepted'
    }))

  test('keeps any value that is written in double quotes with escapes', () =>
    fuzz({ runs: 1_000, outcomes: ['accepted'] }, (random) => {
      const value = mutateText('a b', random, { most: 6 })
      const escaped = value.replace(/["\\$]/g, '\\$&').replaceAll('\r', '\\r')
      const options = { lookup: () => undefined, diagnostics: createDiagnostics() }
      assert.deepEqual(
        [...parseDotEnv('.env', `A="${escaped}"\nB=1`, options)],
        [
          ['A', value],
          ['B', '1'],
        ],
      )
      return 'accepted'
    }))
})
