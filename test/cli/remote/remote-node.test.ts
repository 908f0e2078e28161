import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, beforeEach, describe, test } from 'node:test'
import { PeerError } from '../../../src/cluster/rpc/errors.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { untilAborted } from '../../../src/lib/time.ts'
import { ChildControlError } from '../../../src/runtime/children/child-control.ts'
import { listedMember } from '../../cluster/catalog/random.ts'
import { eventually } from '../../support/eventually.ts'
import { serfnode } from '../harness.ts'
import { twoNodes } from './two-nodes.ts'

const FAR = 'db-1.00000f'

describe('a command with --node', () => {
  const { here, far, runDir, start, askFar, run, end } = twoNodes({ id: 'own.000001', name: 'own' })
  let asked: string[] = []
  before(async () => {
    far.become({ id: FAR, name: 'db-1', role: 'db' })
    here.catalog.apply([
      listedMember(1),
      listedMember(15, { name: FAR, tags: { name: 'db-1', role: 'db' } }),
    ])
    here.behave.peer = async (_member, { path, headers }) => {
      asked.push(path)
      return askFar(path, headers)
    }
    await start()
  })
  after(end)
  beforeEach(() => {
    asked = []
  })

  test('shows the status and the children of that node', async () => {
    const { code, stdout, stderr } = await run('status', '--node', 'db-1', '--json')
    assert.deepEqual([code, stderr], [0, ''])
    const report = JSON.parse(stdout)
    assert.deepEqual([report.id, report.phase, report.agent.state], [FAR, 'up', 'up'])
    assert.deepEqual(report.members, { alive: 2, failed: 0, left: 0 })
    assert.match((await run('status', 'db-1')).stdout, /^node +db-1$/m)
    const ps = JSON.parse((await run('ps', '--node', FAR, '--json')).stdout)
    assert.deepEqual(
      ps[0].children.map(({ name }: { name: string }) => name),
      ['web', 'db'],
    )
    assert.match((await run('ps', '--node', 'db-1')).stdout, /db-1\/web +running/)
  })

  test('shows its handlers and its events', async () => {
    far.heard({ payload_bytes: 5_000, payload_digest: 'd'.repeat(43) })
    far.heard({ name: 'second' })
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
    let seen = ''
    const running = serfnode(['events', '--node', 'db-1', '--follow'], {
      inNode: true,
      runDir,
      signal: stop.signal,
      onOutput: (text) => {
        seen = text
      },
    })
    await eventually(() => assert.match(seen, /second/))
    far.heard({ name: 'third' })
    await eventually(() => assert.match(seen, /third/))
    stop.abort()
    assert.equal((await running).code, 130)
  })

  test('prints its logs and those of its children, or of one child', async () => {
    const { stdout } = await run('logs', '--node', 'db-1', '--tail', '7')
    assert.match(stdout, /^db-1 +\| hello$/m)
    assert.match(stdout, /^db-1\/web +\| hello$/m)
    assert.deepEqual(asked, [
      '/v1/children',
      '/v1/logs?tail=7',
      '/v1/children/web/logs?tail=7',
      '/v1/children/db/logs?tail=7',
    ])
    const one = await run('logs', '--node', 'db-1', 'web', '--json')
    assert.deepEqual(JSON.parse(one.stdout), {
      node: 'db-1',
      child: 'web',
      stream: 'stdout',
      time: '2026-01-01T00:00:00.1Z',
      line: 'hello',
    })
    const nobody = await run('logs', '--node', 'db-1', 'nobody')
    assert.equal(nobody.code, 1)
    assert.match(nobody.stderr, /ask node db-1: this node has no child nobody; it has web, db/)
    assert.equal((await run('logs', '--node', 'db-1', 'a/b')).code, 2)
  })

  test('leaves out the log of a child without a container, unless it is the one asked for', async () => {
    far.behave.control = () => new ChildControlError('conflict', 'db has no container now')
    const { code, stdout, stderr } = await run('logs', '--node', 'db-1')
    const one = await run('logs', '--node', 'db-1', 'db')
    far.behave.control = () => undefined
    assert.deepEqual([code, stderr], [0, ''])
    assert.match(stdout, /^db-1 +\| hello\n$/)
    assert.equal(one.code, 1)
    assert.match(one.stderr, /ask node db-1: db has no container now/)
  })

  test('follows a child through its lives', async () => {
    const lines = far.behave.lines
    const stop = new AbortController()
    let life = 0
    far.behave.lines = async function* (_follow, signal) {
      life++
      // A container that was started again has its first log, too.
      const all = ['first', 'second', 'third'].slice(0, life)
      for (const [at, line] of all.entries()) {
        yield { time: `2026-01-01T00:00:0${at}Z`, stream: 'stdout', line }
      }
      if (life === 3) await untilAborted(signal)
    }
    let seen = ''
    const running = serfnode(['logs', '--node', 'db-1', 'web', '-f'], {
      inNode: true,
      runDir,
      signal: stop.signal,
      onOutput: (text) => {
        seen = text
      },
    })
    await eventually(() => assert.match(seen, /third/))
    stop.abort()
    assert.equal((await running).code, 130)
    far.behave.lines = lines
    assert.equal(seen.replace(/.*\| /gm, ''), 'first\nsecond\nthird\n')
  })

  test('reads whole logs before it prints, since a reader that takes nothing is cut off', async () => {
    const lines = far.behave.lines
    let done = 0
    far.behave.lines = async function* () {
      for (let at = 0; at < 100; at++) {
        yield {
          time: `2026-01-01T00:00:00.${100 + at}Z`,
          stream: 'stdout',
          line: 'x'.repeat(10_000),
        }
      }
      done++
    }
    const doneAtOutput: number[] = []
    const onOutput = () => doneAtOutput.push(done)
    const { code } = await serfnode(['logs', '--node', 'db-1'], { inNode: true, runDir, onOutput })
    far.behave.lines = lines
    assert.deepEqual([code, doneAtOutput.length, doneAtOutput[0]], [0, 300, 3])
  })

  test('runs in a container of this engine that is called so, when no member is', async () => {
    const listContainers = async () => [
      {
        Id: 'd'.repeat(64),
        Names: ['/box'],
        State: 'running',
        Image: 'x',
        Created: 1,
        Labels: { 'io.serfnode.image': '1' },
        Command: '/usr/lib/serfnode/entry',
      },
    ]
    const ran: string[][] = []
    const execStream = async (_id: string, { cmd }: { cmd: string[] }) => {
      ran.push(cmd.slice(1))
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
    assert.deepEqual(ran, [...plain, ['status', '--json']])
    const nobody = await withEngine('ps', '--node', 'nobody')
    assert.match(nobody.stderr, /^error: ask node nobody: there is no member nobody/)
  })

  test('says of a member without a channel that it has none, and does not ask the engine', async () => {
    const before = here.behave.peer
    here.behave.peer = async () => {
      throw new PeerError('peer-none', 'db-1 has no peer channel')
    }
    let isEngineAsked = false
    const docker = async () => {
      isEngineAsked = true
      throw new Error('no engine')
    }
    const { code, stderr } = await serfnode(['status', 'db-1'], { inNode: true, runDir, docker })
    here.behave.peer = before
    assert.deepEqual([code, isEngineAsked], [1, false])
    assert.match(stderr, /^error: ask node db-1: db-1 has no peer channel\n/)
  })

  test('is about this node when the name is its own, and asks nobody', async () => {
    writeFileSync(join(runDir, 'handlers.json'), '[]')
    for (const name of ['own', 'own.000001', 'own-container', 'c0ffee00dead']) {
      const { code, stderr } = await run('handlers', '--node', name)
      assert.deepEqual([code, stderr.startsWith('no handlers')], [0, true], name)
    }
    assert.deepEqual(asked, [])
    // Not the start of its id: that may be the name of another node.
    assert.match((await run('handlers', '--node', 'c0ffee')).stderr, /no member c0ffee/)
  })

  test('says why the other node cannot be asked, and what to do', async () => {
    const before = here.behave.peer
    here.behave.peer = async () => {
      throw new PeerError('peer-unreachable', 'ask db-1 at 10.0.0.5:7947: nobody listens there')
    }
    const { code, stderr } = await run('ps', '--node', 'db-1')
    here.behave.peer = before
    assert.equal(code, 1)
    assert.match(stderr, /^error: ask node db-1: ask db-1 at 10.0.0.5:7947: nobody listens there\n/)
    assert.match(stderr, /column CHANNEL/)
    const unknown = await run('handlers', '--node', 'nobody')
    assert.match(unknown.stderr, /ask node nobody: there is no member nobody/)
    const gone = await serfnode(['ps', '--node', 'db-1'], { inNode: true, runDir: '/nowhere' })
    assert.match(gone.stderr, /the agent of this node does not answer/)
  })
})
