import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { serfVersion } from '../../src/cli/commands/version.ts'
import { toExitCode } from '../../src/cli/exit-code.ts'
import { parseDurationOption } from '../../src/cli/input/duration.ts'
import { decodeToken } from '../../src/cluster/secret/token.ts'
import { defaultSocketPath } from '../../src/connect/engine/default-socket.ts'
import { connectDocker } from '../../src/drivers/docker/client.ts'
import { DockerError } from '../../src/drivers/docker/errors.ts'
import { CommandError } from '../../src/lib/command-error.ts'
import { formatError } from '../../src/operations/format-error.ts'
import { formatAge } from '../../src/spec/units.ts'
import { ConfigError } from '../../src/spec/yaml/config-error.ts'
import { serfnode } from './harness.ts'

const paint = (_: unknown, text: string): string => text

describe('the command line', () => {
  test('token --new prints the token of a new cluster without contacting a node', async () => {
    const docker = () => Promise.reject(new Error('asked'))
    const [first, otherResult] = [1, 2].map(() => serfnode(['token', '--new'], { docker }))
    const { code, stdout } = await first!
    assert.equal(code, 0)
    assert.deepEqual(decodeToken(stdout).seeds, [])
    assert.notEqual((await otherResult!).stdout, stdout)
  })

  test('a mistyped command or option gets a suggestion', async () => {
    const wrong = await serfnode(['membres'])
    assert.deepEqual([wrong.code, wrong.stdout], [2, ''])
    assert.match(wrong.stderr, /unknown command 'membres'\n\(Did you mean members\?\)/)
    const option = await serfnode(['members', '--jsno'])
    assert.equal(option.code, 2)
    assert.match(option.stderr, /unknown option '--jsno'\n\(Did you mean --json\?\)/)
  })

  test('a missing or extra argument is a usage error', async () => {
    for (const argv of [
      ['run'],
      ['event'],
      ['stop'],
      ['version', 'x'],
      ['build', '.'],
      ['query', 'x', '--timeout', 'soon'],
    ]) {
      const { code, stdout, stderr } = await serfnode(argv)
      assert.deepEqual([code, stdout], [2, ''], argv.join(' '))
      assert.match(stderr, /^error: .*\n\(see --help\)\n$/)
    }
  })
})

describe('without an engine', () => {
  test('a command reports it in one line, with a hint', async () => {
    const docker = async () => connectDocker({ socketPath: '/nowhere/docker.sock' })
    for (const argv of [
      ['ps'],
      ['members'],
      ['gc'],
      ['run', 'x'],
      ['logs'],
      ['stop', 'x'],
      ['rm', 'x'],
    ]) {
      const { code, stdout, stderr } = await serfnode(argv, { docker })
      assert.deepEqual([code, stdout], [1, ''], argv.join(' '))
      assert.match(
        stderr,
        /^error: [^\n]*\/nowhere\/docker\.sock[^\n]*\nstart Docker, or choose another engine/,
      )
      assert.equal(stderr.split('\n').length, 3)
    }
  })

  test('a node without a Docker socket shows its own status', async () => {
    const runDir = await mkdtemp(join(tmpdir(), 'sntest-cli-'))
    try {
      const docker = async () => connectDocker({ socketPath: '/nowhere/docker.sock' })
      const options = { docker, runDir, inNode: true }
      assert.match((await serfnode(['ps'], options)).stderr, /^error: read the status of this node/)
      const { writeFile } = await import('node:fs/promises')
      const identity = { id: 'web.1', name: 'web', role: 'web', cluster: 'default' }
      const child = {
        name: 'app',
        container: 'app_app_web',
        image: 'app',
        state: 'running',
        restarts: 1,
      }
      const status = { ...identity, phase: 'up', warnings: ['no socket'], children: [child] }
      await writeFile(join(runDir, 'status.json'), JSON.stringify(status))
      const { code, stdout } = await serfnode(['ps', '--json'], options)
      assert.equal(code, 0)
      const [view] = JSON.parse(stdout)
      assert.deepEqual(
        [view.node, view.warnings, view.children[0].name],
        ['web', ['no socket'], 'app'],
      )
    } finally {
      await rm(runDir, { recursive: true })
    }
  })

  test('a command reports that Serf is down, and points to the logs', async () => {
    const options = { inNode: true, env: { RPC_PORT: '1' } }
    for (const argv of [['members'], ['event', 'x'], ['query', 'x']]) {
      const { code, stdout, stderr } = await serfnode(argv, options)
      assert.deepEqual([code, stdout], [1, ''])
      assert.match(
        stderr,
        /^error: query serf: connect to serf at 127\.0\.0\.1:1: .*\n.*serfnode logs/,
      )
    }
  })
})

test('top needs a terminal, and suggests commands that do not', async () => {
  const { code, stdout, stderr } = await serfnode(['top'])
  assert.deepEqual([code, stdout], [2, ''])
  assert.match(stderr, /^error: top needs a terminal\n.*serfnode status/)
})

describe('an event', () => {
  const options = { inNode: true, env: { RPC_PORT: '1' } }

  test('is rejected up front if Serf would drop it', async () => {
    for (const argv of [
      ['event', 'a b'],
      ['event', 'x'.repeat(65)],
      ['event', 'x', 'p'.repeat(1_000_001)],
      ['event', ''],
    ]) {
      const { code, stderr } = await serfnode(argv, options)
      assert.equal(code, 2, stderr)
      assert.match(stderr, /^error: send the event: event /)
    }
  })

  test('can take its payload from stdin, up to a limit', async () => {
    // A payload too large for gossip can only go through the agent.
    const { code, stderr } = await serfnode(['event', 'x', '-'], {
      ...options,
      stdin: 'p'.repeat(600),
    })
    assert.equal(code, 2, stderr)
    assert.match(stderr, /600 bytes, only 4\d\d are possible with this name while the agent/)
    const huge = await serfnode(['event', 'x', '-'], { ...options, stdin: 'p'.repeat(1 << 20) })
    assert.equal(huge.code, 2)
    assert.match(huge.stderr, /more than 1000000 bytes/)
  })

  test('cannot be a query with a name that Serf reserves', async () => {
    const { code, stderr } = await serfnode(['query', '_serf_ping'], options)
    assert.equal(code, 2)
    assert.match(stderr, /_serf_ is reserved for Serf/)
  })
})

describe('the default engine socket', () => {
  test('is the standard one, or the one of the host below /host', () => {
    const only = (path: string) => (candidate: string) => candidate === path
    const at = (env: NodeJS.ProcessEnv, path: string) => defaultSocketPath(env, only(path))
    assert.equal(at({}, '/var/run/docker.sock'), '/var/run/docker.sock')
    assert.equal(at({}, '/host/run/docker.sock'), '/host/run/docker.sock')
    assert.equal(at({ HOST_PREFIX: '/h', DOCKER_SOCKET: '/d.sock' }, '/h/d.sock'), '/h/d.sock')
    assert.equal(at({}, ''), '/var/run/docker.sock')
  })
})

describe('an error', () => {
  test('is printed as one line of causes, then a hint', () => {
    const cause = new Error('connection refused')
    const error = new CommandError('failed', 'ask serf', { cause, hint: 'look at the logs' })
    assert.deepEqual(formatError(error, { paint }), [
      'error: ask serf: connection refused',
      'look at the logs',
    ])
    assert.equal(toExitCode(error), 1)
  })

  test('in the settings starts with its location, and exits with 2', () => {
    const error = new ConfigError([{ file: 'a.yml', line: 3, column: 5, message: 'found x' }])
    assert.deepEqual(formatError(error, { paint }), ['a.yml:3:5: found x'])
    assert.equal(toExitCode(error), 2)
    assert.equal(toExitCode(new CommandError('usage', 'x')), 2)
  })

  test('caused by a full disk says so, overriding any other hint', () => {
    const full = new DockerError('server', 'pull image web: write /x: no space left on device')
    const error = new CommandError('failed', 'start a node', {
      cause: full,
      hint: 'is the name right?',
    })
    assert.match(formatError(error, { paint })[1] ?? '', /disk is full/)
    const otherResult = new DockerError('server', 'pull image web: lookup x: no such host')
    const hinted = new CommandError('failed', 'start', {
      cause: otherResult,
      hint: 'is the name right?',
    })
    assert.equal(formatError(hinted, { paint })[1], 'is the name right?')
    assert.match(formatError(otherResult, { paint })[1] ?? '', /registry cannot be reached/)
  })

  test('that is a bug includes its stack trace', () => {
    assert.match(
      formatError(new TypeError('x is not a function'), { paint }).join('\n'),
      /at .*command-line/,
    )
    const errno = Object.assign(new Error('EACCES: denied'), { code: 'EACCES' })
    assert.deepEqual(formatError(errno, { paint }), ['error: EACCES: denied'])
  })

  test('has its control characters escaped', () => {
    assert.deepEqual(formatError(new CommandError('failed', 'a\u001b[2J'), { paint }), [
      'error: a\\x1b[2J',
    ])
  })
})

test('durations are parsed as seconds or with a unit, and formatted in their largest unit', () => {
  assert.deepEqual(
    ['5', '5s', '0.5', '500ms', '2m'].map(parseDurationOption),
    [5000, 5000, 500, 500, 120_000],
  )
  for (const wrong of ['', '0', '-1', '5h', 'x', '61m'])
    assert.throws(() => parseDurationOption(wrong), wrong)
  const spans = [0, 119_000, 120_000, 7_199_000, 7_200_000, 200_000_000].map(formatAge)
  assert.deepEqual(spans, ['0s', '119s', '2m', '119m', '2h', '2d'])
})

test('the version of Serf is read from its Debian package', () => {
  const status =
    'Package: serfx\nVersion: 1\n\nPackage: serf\nStatus: ok\nVersion: 0.10.1-1+b14\n\nPackage: z\nVersion: 2\n'
  assert.equal(serfVersion(status), '0.10.1-1+b14')
  assert.equal(serfVersion(''), undefined)
})
