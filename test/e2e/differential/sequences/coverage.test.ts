import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { globalOptions } from '../../../../src/cli/compose/global-options.ts'
import { COMPOSE_COMMANDS } from '../../../../src/cli/compose/registry.ts'
import { translateComposeLine } from '../../../../src/cli/compose/translate-line.ts'
import { compareOutcomes, listSteps } from '../../../support/differential/sequences/sequence.ts'
import { ROOT } from '../../../support/docs.ts'
import { ATTACHED } from './attached.ts'
import { DETACHED } from './detached.ts'
import { ONE_OFF } from './one-off.ts'
import { STOPPING } from './stopping.ts'

const STEPS = [...ATTACHED, ...DETACHED, ...ONE_OFF, ...STOPPING].flatMap(listSteps)

/** Compose has no such flags. It has `--yes` only for `up`. */
const OWN_FLAGS = [
  '--json',
  '--take-over',
  '--allow-new-folders',
  '--allow-new-volumes',
  '--allow-empty',
  '--allow-outage',
]

/** Each as it is written, and in its long form. */
const listUsedFlags = async (command: string): Promise<string[]> => {
  const calls = STEPS.flatMap(({ line }) => [...line.matchAll(/compose ([^;&|]+)/g)])
  const used = calls.map(async ([, text = '']) => {
    const words = text.match(/'[^']*'|\S+/g) ?? []
    const [, name, ...translated] = await translateComposeLine(words)
    return name === command ? [...words, ...translated] : []
  })
  return (await Promise.all(used)).flat().map((word) => word.replace(/=.*/, ''))
}

describe('the sequences that are compared with Docker Compose', () => {
  for (const name of ['up', 'run', 'stop', 'down']) {
    test(`have every flag of ${name}`, async () => {
      const { options, flagAliases = {} } = await COMPOSE_COMMANDS[name]!()
      const global = globalOptions().map(({ long }) => long)
      const own = options.filter(({ long, hidden }) => !(hidden && global.includes(long)))
      const flags = [...own.map(({ long = '' }) => long), ...Object.keys(flagAliases)]
      const covered = [
        ...(await listUsedFlags(name)),
        ...OWN_FLAGS,
        ...(name === 'up' ? [] : ['--yes']),
      ]
      assert.deepEqual(
        flags.filter((flag) => !covered.includes(flag)),
        [],
      )
    })
  }

  test('allow only the differences that the reference explains', () => {
    const page = readFileSync(join(ROOT, 'docs/reference/compose-differences.md'), 'utf8')
    const rows = STEPS.flatMap(({ differs }) => differs?.row ?? [])
    assert.deepEqual(
      rows.filter((row) => !page.includes(`\n| ${row} |`)),
      [],
    )
  })

  test('fail on a known difference that has changed or is gone, and on any other', () => {
    const step = { line: '', differs: { row: '', serfnode: { exit: '0' } } }
    assert.equal(compareOutcomes(step, { exit: '1' }, { exit: '0' }).length, 0)
    assert.equal(compareOutcomes(step, { exit: '1' }, { exit: '2' }).length, 1)
    assert.equal(compareOutcomes(step, { exit: '0' }, { exit: '0' }).length, 1)
    assert.equal(compareOutcomes(step, { exit: '1' }, { exit: '0', stdout: '@' }).length, 1)
  })
})
