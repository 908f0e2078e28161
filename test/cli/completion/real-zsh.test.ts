// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { loadCompletions } from '../../../src/cli/completion/spec.ts'
import { testCluster } from '../../support/cluster.ts'
import { docker, TEST_LABEL } from '../../support/docker.ts'
import { buildTools } from '../../support/tools-image.ts'
import { serfnode } from '../harness.ts'
import { SERFNODE_STUB } from './shell-stub.ts'

const TOOLS = 'serfnode-test-zsh'

describe('the tab key in zsh', () => {
  const cluster = testCluster('zsh')
  const shell = cluster.container('shell')
  before(async () => {
    await buildTools(TOOLS, resolve(import.meta.dirname, '../../support/zsh-tools'))
    const setup = join(cluster.folder, 'setup.zsh')
    await writeFile(setup, `${SERFNODE_STUB}\n${(await serfnode(['completion', 'zsh'])).stdout}`)
    const identity = ['--name', shell, '--label', `${TEST_LABEL}=${cluster.cluster}`]
    await docker(
      'run',
      '-d',
      ...identity,
      '--network',
      'none',
      '-v',
      `${setup}:/setup.zsh:ro`,
      TOOLS,
    )
  })
  after(() => cluster[Symbol.dispose]())

  /** Each of these lines after a tab at its end. */
  const completed = async (...typed: string[]): Promise<string[]> => {
    const lines = ['-e', `TYPED=${typed.join('\n')}`]
    await docker('exec', '-t', ...lines, shell, 'zsh', '-i')
    return (await docker('exec', shell, 'cat', '/tmp/lines')).split('\n').map((line) => line.trim())
  }

  const completes = async (expected: Record<string, string>): Promise<void> =>
    assert.deepEqual(await completed(...Object.keys(expected)), Object.values(expected))

  test('completes commands, options and their values', () =>
    completes({
      'serfnode memb': 'serfnode members',
      'serfnode help val': 'serfnode help validate',
      'serfnode members --stat': 'serfnode members --status=',
      'serfnode members --status f': 'serfnode members --status failed',
      'serfnode members --status=f': 'serfnode members --status=failed',
    }))

  test('completes subcommands and their options', () =>
    completes({
      'serfnode host und': 'serfnode host undrain',
      'serfnode host rm h2 --y': 'serfnode host rm h2 --yes',
      'serfnode compose -p shop lo': 'serfnode compose -p shop logs',
      'serfnode compose -p shop logs --fol': 'serfnode compose -p shop logs --follow',
      'serfnode context l': 'serfnode context ls',
      'serfnode help env': 'serfnode help environment',
    }))

  // zsh reads the options of a command only when that command is completed.
  test('completes an option of every command', async () => {
    const commands = (await loadCompletions()).map(({ name }) => `serfnode ${name}`)
    await completes(Object.fromEntries(commands.map((line) => [`${line} --hel`, `${line} --help`])))
  })

  test('completes nodes and children, also after options with a value', () =>
    completes({
      'serfnode status w': 'serfnode status web',
      'serfnode members --node=w': 'serfnode members --node=web',
      'serfnode logs --tail 5 web1/': 'serfnode logs --tail 5 web1/app',
      'serfnode rm -v web1 w': 'serfnode rm -v web1 web',
    }))

  test('queries the engine that is named before the command', () =>
    completes({
      'serfnode --host ssh://ops@h1:22 status ': 'serfnode --host ssh://ops@h1:22 status there',
      'serfnode -c far status ': 'serfnode -c far status far1',
      'serfnode -c far stat': 'serfnode -c far status',
      'serfnode --context ': 'serfnode --context far',
    }))
})
