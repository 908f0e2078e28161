import assert from 'node:assert/strict'
import { test } from 'node:test'
import { option } from '../../../src/cli/command.ts'
import { extractEngineFlags } from '../../../src/cli/options/engine-flags.ts'
import {
  extractLateEngineFlags,
  takeEngineFlags,
} from '../../../src/cli/options/late-engine-flags.ts'
import { COMMANDS, DEFAULT_SUBCOMMANDS } from '../../../src/cli/registry.ts'

const split = (line: string) =>
  extractLateEngineFlags(extractEngineFlags(line.split(' ')), COMMANDS, DEFAULT_SUBCOMMANDS)

test('-H and -c are found after the command', async () => {
  const lines = {
    'up web -c shop --build': 'up web --build',
    'host -cshop ls': 'host ls',
    'jobs --json --context=shop': 'jobs --json',
    'exec -u root -c shop web sh -c ls': 'exec -u root web sh -c ls',
  }
  for (const [line, rest] of Object.entries(lines))
    assert.deepEqual(await split(line), { engine: { context: 'shop' }, argv: rest.split(' ') })
  assert.deepEqual((await split('ps -H ssh://h1')).engine, { host: 'ssh://h1' })
})

test("they are not taken from a container's command, a value, or the command's own options", async () => {
  for (const line of [
    'compose run web curl -H a',
    'up -p -c web',
    'up -yp -c web',
    'kv put a -- -c',
    'run a --hostname b',
  ])
    assert.deepEqual(await split(line), { engine: {}, argv: line.split(' ') })
  const line = { engine: {}, argv: ['x', '-c', '3'] }
  assert.deepEqual(takeEngineFlags(line, 1, { options: [option('-c, --count <n>', '')] }), line)
})

test('two different targets, or none after the flag, are refused', async () => {
  await assert.rejects(split('-c shop down -c blog'), /given twice/)
  await assert.rejects(split('down -c'), /a value must follow/)
})
