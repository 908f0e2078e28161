import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, beforeEach, describe, test } from 'node:test'
import { PeerError } from '../../src/cluster/rpc/errors.ts'
import type { Docker } from '../../src/drivers/docker/client.ts'
import { untilAborted } from '../../src/lib/time.ts'
import { ChildControlError } from '../../src/runtime/children/child-control.ts'
import { serfnode } from '../cli/harness.ts'
import { listedMember } from '../cluster/catalog/random.ts'
import { eventually } from '../support/eventually.ts'
import { twoNodes } from './two-nodes.ts'

const REMOTE_ID = 'db-1.00000f'

describe('a command with --node', () => {
  const { local, remote, runDir, start, queryRemote, run, end } = twoNodes({
    id: 'own.000001',
    name: 'own',
  })
  let requests: string[] = []
  before(async () => {
    remote.updateStatus({ id: REMOTE_ID, name: 'db-1', role: 'db' })
    local.catalog.apply([
      listedMember(1),
      listedMember(15, { name: REMOTE_ID, tags: { name: 'db-1', role: 'db' } }),
    ])
    local.stubs.peer = async (_member, { path, headers }) => {
      requests.push(path)
      return queryRemote(path, headers)
    }
    await start()
  })
  after(end)
  beforeEach(() => {
    requests = []
  })

  test('shows the status and the children of that node', async () => {
    const { code, stdout, stderr } = await run('status', '--node', 'db-1', '--json')
    assert.deepEqual([code, stderr], [0, ''])
    const report = JSON.parse(stdout)
    assert.deepEqual([report.id, report.phase, report.agent.state], [REMOTE_ID, 'up', 'up'])
    assert.deepEqual(report.members, { alive: 2, failed: 0, left: 0 })
    assert.match((await run('status', 'db-1')).stdout, /^node +db-1$/m)
    const ps = JSON.parse((await run('ps', '--node', REMOTE_ID, '--json')).stdout)
    assert.deepEqual(
      ps[0].children.map(({ name }: { name: string }) => name),
      ['web', 'db'],
    )
    assert.match((await run('ps', '--node', 'db-1')).stdout, /db-1\/web +running/)
  })

  test('shows its handlers and its events', async () => {
    remote.addEvent({ payload_bytes: 5_000, payload_digest: 'd'.repeat(43) })
    remote.addEvent({ name: 'second' })
    assert.match((await run('handlers', '--node', 'db-1')).stdout, /all\.sh/)
    const { stdout } = await run('events', '--node', 'db-1')
    assert.match(stdout, /deploy .*\n.*second/)
    const since = await run('events', '--node', 'db-1', '--since', '1', '--json')
    assert.deepEqual(
      since.stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line).name),
      ['second'],
    )
  })

  test('follows its events until it is interrupted', async () => {
    const stop = new AbortController()
    let output = ''
    const running = serfnode(['events', '--node', 'db-1', '--follow'], {
      inNode: true,
      runDir,
      signal: stop.signal,
      onOutput: (text) => {
        output = text
      },
    })
    await eventually(() => assert.match(output, /second/))
    remote.addEvent({ name: 'third' })
    await eventually(() => assert.match(output, /third/))
    // Otherwise its next watch may arrive during the following test.
    await eventually(() => assert.match(`${requests.at(-1)}`, /watch=\w+\.e3&/))
    stop.abort()
    assert.equal((await running).code, 130)
  })

  test('prints its logs and those of its children, or of one child', async () => {
    const { stdout } = await run('logs', '--node', 'db-1', '--tail', '7')
    assert.match(stdout, /^db-1 +\| hello$/m)
    assert.match(stdout, /^db-1\/web +\| hello$/m)
    assert.deepEqual(requests, [
      '/v1/children',
      '/v1/logs?tail=7',
      '/v1/children/web/logs?tail=7',
      '/v1/children/db/logs?tail=7',
    ])
    const single = await run('logs', '--node', 'db-1', 'web', '--json')
    assert.deepEqual(JSON.parse(single.stdout), {
      node: 'db-1',
      child: 'web',
      stream: 'stdout',
      time: '2026-01-01T00:00:00.1Z',
      line: 'hello',
    })
    const nobody = await run('logs', '--node', 'db-1', 'nobody')
    assert.equal(nobody.code, 1)
    assert.match(nobody.stderr, /query node db-1: this node has no child nobody; it has web, db/)
    assert.equal((await run('logs', '--node', 'db-1', 'a/b')).code, 2)
  })

  test('skips a child without a container, unless that child was requested', async () => {
    remote.stubs.control = () => new ChildControlError('conflict', 'db has no container now')
    const { code, stdout, stderr } = await run('logs', '--node', 'db-1')
    const single = await run('logs', '--node', 'db-1', 'db')
    remote.stubs.control = () => undefined
    assert.deepEqual([code, stderr], [0, ''])
    assert.match(stdout, /^db-1 +\| hello\n$/)
    assert.equal(single.code, 1)
    assert.match(single.stderr, /query node db-1: db has no container now/)
  })

  test('follows a child across its restarts, and waits for its node', async () => {
    const [lines, peer] = [remote.stubs.lines, local.stubs.peer]
    const stop = new AbortController()
    let [starts, refusals] = [0, 0]
    local.stubs.peer = (...request) =>
      starts === 2 && refusals++ < 2
        ? Promise.reject(new PeerError('peer-timeout', 'no answer'))
        : peer(...request)
    remote.stubs.lines = async function* (_follow, signal) {
      starts++
      // A restarted container still has its earlier log.
      const logLines = ['first', 'second', 'third'].slice(0, starts)
      for (const [index, line] of logLines.entries()) {
        yield { time: `2026-01-01T00:00:0${index}Z`, stream: 'stdout', line }
      }
      if (starts === 3) await untilAborted(signal)
    }
    let output = ''
    const running = serfnode(['logs', '--node', 'db-1', 'web', '-f'], {
      inNode: true,
      runDir,
      signal: stop.signal,
      onOutput: (text) => {
        output = text
      },
    })
    await eventually(() => assert.match(output, /third/))
    stop.abort()
    const { code, stdout, stderr } = await running
    remote.stubs.lines = lines
    local.stubs.peer = peer
    assert.deepEqual([code, stdout], [130, 'first\nsecond\nthird\n'])
    assert.match(stderr, /^warning: the logs of db-1 pause: .*no answer\n$/)
  })

  test('reads whole logs before printing, because a stalled reader is disconnected', async () => {
    const lines = remote.stubs.lines
    let done = 0
    remote.stubs.lines = async function* () {
      for (let index = 0; index < 100; index++) {
        yield {
          time: `2026-01-01T00:00:00.${100 + index}Z`,
          stream: 'stdout',
          line: 'x'.repeat(10_000),
        }
      }
      done++
    }
    const doneAtOutput: number[] = []
    const onOutput = () => doneAtOutput.push(done)
    const { code, stdout } = await serfnode(['logs', '--node', 'db-1'], {
      inNode: true,
      runDir,
      onOutput,
    })
    remote.stubs.lines = lines
    assert.deepEqual([code, stdout.trim().split('\n').length, doneAtOutput[0]], [0, 300, 3])
  })

  test('runs in a local container of that name if no member has it', async () => {
    const listContainers = async () => [
      {
        Id: 'd'.repeat(64),
        Names: ['/box'],
        State: 'running',
        Image: 'x',
        Created: 1,
        Labels: { 'io.serfnode.image': '1.18.0' },
        Command: '/usr/lib/serfnode/entry',
      },
    ]
    const executed: string[][] = []
    const execStream = async (_id: string, { cmd }: { cmd: string[] }) => {
      executed.push(cmd.slice(1))
      return { output: (async function* () {})(), exitCode: async () => 0 }
    }
    const fake = { listContainers, readText: async () => undefined, execStream }
    const docker = async () => fake as unknown as Docker
    const withEngine = (...argv: string[]) => serfnode(argv, { inNode: true, runDir, docker })
    for (const argv of [['ps'], ['status'], ['logs', '-f'], ['events'], ['handlers']]) {
      assert.equal((await withEngine(...argv, '--node', 'box')).code, 0)
    }
    assert.equal((await withEngine('status', 'box', '--json')).code, 0)
    const plain = [['ps'], ['status'], ['logs', '-f'], ['events'], ['handlers']]
    assert.deepEqual(executed, [...plain, ['status', '--json']])
    const nobody = await withEngine('ps', '--node', 'nobody')
    assert.match(nobody.stderr, /^error: query node nobody: there is no member nobody/)
  })

  test('reports a member without a peer channel, and does not query the engine', async () => {
    const before = local.stubs.peer
    local.stubs.peer = async () => {
      throw new PeerError('peer-none', 'db-1 has no peer channel')
    }
    let isEngineQueried = false
    const docker = async () => {
      isEngineQueried = true
      throw new Error('no engine')
    }
    const { code, stderr } = await serfnode(['status', 'db-1'], { inNode: true, runDir, docker })
    local.stubs.peer = before
    assert.deepEqual([code, isEngineQueried], [1, false])
    assert.match(stderr, /^error: query node db-1: db-1 has no peer channel\n/)
  })

  test('acts on the local node for its own names, without any request', async () => {
    writeFileSync(join(runDir, 'handlers.json'), '[]')
    for (const name of ['own', 'own.000001', 'own-container', 'c0ffee00dead']) {
      const { code, stderr } = await run('handlers', '--node', name)
      assert.deepEqual([code, stderr.startsWith('no handlers')], [0, true], name)
    }
    assert.deepEqual(requests, [])
    // An id prefix does not count: it may be the name of another node.
    assert.match((await run('handlers', '--node', 'c0ffee')).stderr, /no member c0ffee/)
  })

  test('reports why the other node cannot be queried, with a hint', async () => {
    const before = local.stubs.peer
    local.stubs.peer = async () => {
      throw new PeerError('peer-unreachable', 'ask db-1 at 10.0.0.5:7947: nobody listens there')
    }
    const { code, stderr } = await run('ps', '--node', 'db-1')
    local.stubs.peer = before
    assert.equal(code, 1)
    assert.match(
      stderr,
      /^error: query node db-1: ask db-1 at 10.0.0.5:7947: nobody listens there\n/,
    )
    assert.match(stderr, /column CHANNEL/)
    const unknown = await run('handlers', '--node', 'nobody')
    assert.match(unknown.stderr, /query node nobody: there is no member nobody/)
    const noAgent = await serfnode(['ps', '--node', 'db-1'], { inNode: true, runDir: '/nowhere' })
    assert.match(noAgent.stderr, /the agent of this node does not answer/)
  })
})
