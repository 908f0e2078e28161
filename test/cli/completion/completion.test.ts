import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { describe, test } from 'node:test'
import { promisify } from 'node:util'
import { completeNames } from '../../../src/cli/completion/names.ts'
import { isTopLevel, loadCompletions } from '../../../src/cli/completion/spec.ts'
import { connectDocker } from '../../../src/drivers/docker/client.ts'
import { serfnode } from '../harness.ts'
import { SERFNODE_STUB } from './shell-stub.ts'

const scriptFor = async (shell: 'bash' | 'zsh'): Promise<string> => {
  const { code, stdout } = await serfnode(['completion', shell])
  assert.equal(code, 0)
  return stdout
}

/** What bash offers for the last of `words`, using the printed script. */
const offered = (...words: string[]): Promise<string[]> => offeredAt(words.join(' '), words)

/** `words` is the line as bash splits it: an address becomes several words. */
const offeredAt = async (line: string, words: readonly string[]): Promise<string[]> => {
  const quoted = words.map((word) => `'${word}'`).join(' ')
  const complete = `COMP_LINE='${line}'; COMP_WORDS=(${quoted}); COMP_CWORD=${words.length - 1}; _serfnode`
  const text = `${SERFNODE_STUB}\n${await scriptFor('bash')}\n${complete}\nprintf '%s\\n' "\${COMPREPLY[@]}"`
  const argv = ['--norc', '--noprofile', '-c', text]
  const { stdout, stderr } = await promisify(execFile)('bash', argv, { timeout: 100_000 })
  assert.equal(stderr, '', words.join(' '))
  return stdout.split('\n').filter(Boolean)
}

describe('bash completion', () => {
  test('offers every command, and every option of each', async () => {
    const commands = await loadCompletions()
    const names = commands.filter(isTopLevel).map(({ name }) => name)
    assert.deepEqual(await offered('serfnode', ''), [...names, 'help'])
    assert.deepEqual(await offered('serfnode', 'st'), ['start', 'status', 'stop'])
    for (const { name, options } of commands) {
      const flags = options.flatMap((option) => option.flags).filter((flag) => /^--/.test(flag))
      assert.deepEqual(await offered('serfnode', ...name.split(' '), '--'), flags)
    }
  })

  test('offers the commands of compose, also after its options', async () => {
    assert.deepEqual(await offered('serfnode', 'compose', '-p', 'shop', 'lo'), ['logs'])
    assert.deepEqual(await offered('serfnode', 'compose', '-p', 'shop', 'logs', '--si'), [
      '--since',
    ])
  })

  test('offers subcommands, and then their options', async () => {
    const subcommands = [
      'ls',
      'add',
      'rm',
      'drain',
      'undrain',
      'reboot',
      'label',
      'address',
      'set',
      'settings',
      'reset',
      'takeover',
    ]
    assert.deepEqual(await offered('serfnode', 'host', ''), subcommands)
    assert.deepEqual(await offered('serfnode', '-c', 'far', 'host', 'l'), ['ls', 'label'])
    assert.deepEqual(await offered('serfnode', 'context', ''), ['ls', 'add', 'use', 'rm'])
    assert.deepEqual(await offered('serfnode', 'host', 'rm', 'h2', '--y'), ['--yes'])
    assert.deepEqual(await offered('serfnode', 'host', 'add', '--peer', 'w'), ['web1', 'web2'])
    assert.deepEqual(await offered('serfnode', 'host', 'ls', ''), [])
    assert.deepEqual(await offered('serfnode', 'help', 'env'), ['environment'])
  })

  test('offers the choices of an option or argument', async () => {
    assert.deepEqual(await offered('serfnode', 'members', '--status', 'l'), ['leaving', 'left'])
    assert.deepEqual(await offered('serfnode', 'members', '--status', '=', 'f'), ['failed'])
    assert.deepEqual(await offered('serfnode', 'completion', ''), ['bash', 'zsh'])
    assert.deepEqual(await offered('serfnode', 'help', 'val'), ['validate'])
  })

  test('offers nodes and children, also after options with a value', async () => {
    assert.deepEqual(await offered('serfnode', 'status', ''), ['web1', 'web2'])
    assert.deepEqual(await offered('serfnode', 'members', '--node', 'web2'), ['web2'])
    assert.deepEqual(await offered('serfnode', 'members', '--node', '='), ['web1', 'web2'])
    assert.deepEqual(await offered('serfnode', 'logs', '--tail', '5', 'web1'), ['web1', 'web1/app'])
    assert.deepEqual(await offered('serfnode', 'rm', '-v', 'web1', 'w'), ['web1', 'web2'])
  })

  test("offers the cluster's services", async () => {
    assert.deepEqual(await offered('serfnode', 'history', ''), ['api', 'db'])
    assert.deepEqual(await offered('serfnode', 'rollback', 'api', 'd'), ['db'])
  })

  test('queries the engine that is named before the command', async () => {
    const address = ['--host', 'ssh', ':', '//ops@h1', ':', '22']
    const line = 'serfnode --host ssh://ops@h1:22 status '
    assert.deepEqual(await offeredAt(line, ['serfnode', ...address, 'status', '']), ['there'])
    assert.deepEqual(await offered('serfnode', '-c', 'far', 'status', ''), ['far1'])
    assert.deepEqual(await offered('serfnode', '-c', 'far', 'stat'), ['status'])
    assert.deepEqual(await offered('serfnode', '--context', ''), ['far'])
  })

  test('offers nothing for a free-form value, or after the last argument', async () => {
    assert.deepEqual(await offered('serfnode', 'run', '--name', ''), [])
    assert.deepEqual(await offered('serfnode', 'status', 'web1', ''), [])
    assert.deepEqual(await offered('serfnode', 'nonsense', ''), [])
  })
})

describe('zsh completion', () => {
  test('has every command and option, with its description', async () => {
    const script = await scriptFor('zsh')
    for (const { name, options } of await loadCompletions()) {
      if (!name.includes(' ')) assert.match(script, new RegExp(`^${name}:`, 'm'))
      const key = name.replace(' ', '/')
      for (const flag of options.flatMap(({ flags }) => flags)) {
        assert.match(
          script,
          new RegExp(`^${key} (\\*|\\(.*?\\))?${flag}=?\\[`, 'm'),
          `${name} ${flag}`,
        )
      }
    }
  })
})

describe('the names for completion', () => {
  const id = (letter: string): string => letter.repeat(64)
  const container = (letter: string, name: string, labels: Record<string, string>) => ({
    Id: id(letter),
    Names: [`/${name}`],
    Command: '/usr/lib/serfnode/entry',
    Labels: labels,
  })
  const child = (letter: string, name: string) =>
    container(letter, `${name}_app`, {
      'io.serfnode.child': name,
      'io.serfnode.owner': id('a'),
      'io.serfnode.image': '1.18.0',
    })
  const containers = [
    container('a', 'web1', { 'io.serfnode.image': '1.18.0' }),
    container('b', 'mine', {}),
    child('c', 'app'),
    child('d', '$(touch /tmp/x)'),
  ]
  const withEngine = (listContainers: () => Promise<unknown>) => ({
    docker: async () => ({ listContainers }) as never,
    env: {},
    signal: new AbortController().signal,
  })

  test('are those of nodes and their children, and never something that a shell would execute', async () => {
    const context = withEngine(async () => containers)
    assert.deepEqual(await completeNames('nodes', context), ['web1'])
    assert.deepEqual(await completeNames('targets', context), ['web1', 'web1/app'])
  })

  test('are empty, quickly and silently, if the engine is down or hangs', async () => {
    const docker = async () => connectDocker({ socketPath: '/nowhere/docker.sock' })
    const result = await serfnode(['__complete', 'nodes'], { docker })
    assert.deepEqual(result, { code: 0, stdout: '', stderr: '' })
    assert.deepEqual(
      await completeNames(
        'nodes',
        withEngine(() => new Promise(() => {})),
      ),
      [],
    )
  })
})
