// @test tier=slow needs=compose

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import type { Option } from 'commander'
import { globalOptions } from '../../../src/cli/compose/global-options.ts'
import { COMPOSE_COMMANDS, UNSUPPORTED_COMMANDS } from '../../../src/cli/compose/registry.ts'
import { realCompose } from '../../support/real-compose.ts'

const REQUIRED_COMMANDS =
  'up create down run exec ps ls logs build pull cp start stop restart kill rm port images top wait scale config'

const realHelp = async (...words: string[]): Promise<string> =>
  (await promisify(execFile)(await realCompose(), [...words, '--help'], { timeout: 100_000 }))
    .stdout

/** The flags of a help text that `options` lack, or that differ in whether they take a value. */
const unknownFlags = (help: string, options: readonly Option[]): string[] => {
  const flags = [...help.matchAll(/^ {2}(?:(-\w), | {4})(--[\w-]+)( [\w[\]="]+(?= {2}))?/gm)]
  assert.ok(flags.length > 0, help)
  return flags
    .filter(([, short, long, value]) => {
      const ours = options.find((option) => option.long === long)
      // The short flag may belong to another spelling of the same option.
      const hasShort =
        !short ||
        options.some(
          (option) =>
            option.short === short && option.name().toLowerCase() === ours?.name().toLowerCase(),
        )
      return !ours || !hasShort || (ours.required || ours.optional) !== Boolean(value)
    })
    .map(([line]) => line.trim())
}

test('each command of Compose either exists or is refused with advice', async () => {
  const [, list = ''] = (await realHelp()).split(/^Management Commands:$/m)
  const real = [...list.matchAll(/^ {2}(\w+) /gm)].map(([, name]) => name)
  const ours = [...Object.keys(COMPOSE_COMMANDS), ...Object.keys(UNSUPPORTED_COMMANDS)]
  assert.deepEqual(ours.sort(), real.sort())
})

test('each global flag of Compose is accepted or refused with advice', async () => {
  assert.deepEqual(unknownFlags(await realHelp(), globalOptions()), [])
})

for (const name of new Set([...REQUIRED_COMMANDS.split(' '), ...Object.keys(COMPOSE_COMMANDS)])) {
  test(`each flag of compose ${name} is accepted or refused with advice`, async () => {
    const command = await COMPOSE_COMMANDS[name]?.()
    assert.ok(command, `there is no command ${name}`)
    assert.deepEqual(unknownFlags(await realHelp(name), command.options), [])
  })
}
