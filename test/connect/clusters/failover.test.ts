import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { runOnTarget } from '../../../src/cli/clusters/run-on-target.ts'
import type { Command } from '../../../src/cli/command.ts'
import { requireCluster, saveCluster } from '../../../src/connect/clusters/cluster-store.ts'
import { toSshError } from '../../../src/drivers/docker/endpoint/ssh-failure.ts'
import { untilAborted } from '../../../src/lib/time.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { untilEqual } from '../../support/eventually.ts'
import { createLaptop, type Laptop, namedHost } from './laptop.ts'

const never = () => new Promise<never>(() => {})

const downgrade = async ({ docker, node, startNode }: Laptop['h1'], isStopped: boolean) => {
  await docker.removeContainer(node, { force: true })
  await startNode({ [LABEL.image]: '1.9.4' }, isStopped)
}

describe('a remembered cluster', () => {
  const FAULTS: Record<string, (laptop: Laptop) => unknown> = {
    'refuses the connection': ({ faults }) => Object.assign(faults, { h1: 'Connection refused' }),
    'is silent': ({ faults, timing }) => {
      timing.staggerMs = 1
      faults['h1'] = 'silent'
    },
    'has a frozen engine': ({ h1, timing }) => {
      timing.staggerMs = 1
      Object.assign(h1.docker, { listContainers: never })
    },
    'is cut off from the others': ({ h1, timing }) => {
      timing.staggerMs = 200
      const others = ['h2', 'h3'].map((id) => namedHost(id, { state: 'gone' }))
      h1.placement['hosts'] = [namedHost('h1'), ...others]
    },
    'was reinstalled': ({ h1 }) => h1.docker.removeContainer(h1.node, { force: true }),
    'is below the floor': ({ h1 }) => downgrade(h1, false),
    'was removed': ({ h1 }) => Object.assign(h1.placement, { excluded: 'removed' }),
    'is in a cluster without a name': ({ h1 }) =>
      Object.assign(h1.placement, { hosts: [namedHost('h1', { labels: {} })] }),
    'is in another cluster of that name': ({ h1 }) =>
      Object.assign(h1.placement, { hosts: [namedHost('h1', {}, `shop/${'f'.repeat(16)}`)] }),
  }
  for (const [title, inject] of Object.entries(FAULTS)) {
    test(`passes over a host that ${title}, and remembers the next`, async (t) => {
      const laptop = await createLaptop(t)
      laptop.faults['h3'] = 'silent'
      await inject(laptop)
      const session = laptop.connect()
      assert.equal((await session.address()).host, 'h2')
      assert.deepEqual(await laptop.remembered(), ['root@h2', 'root@h1', 'root@h3'])
      await session.close()
      assert.equal(laptop.logins.size, 0)
    })
  }

  test('uses its last survivor, but forgets no host on its word', async (t) => {
    const { faults, h3, connect, remembered } = await createLaptop(t)
    Object.assign(faults, { h1: 'No route to host', h2: 'No route to host' })
    h3.placement['hosts'] = [namedHost('h3', { state: 'starting' })]
    await connect().reach()
    assert.deepEqual(await remembered(), ['root@h3', 'root@h1', 'root@h2'])
  })

  test('asks for a password without waiting for a silent host, and never about a changed key', async (t) => {
    const { faults, timing, connect, prompts } = await createLaptop(t)
    Object.assign(faults, {
      h1: 'REMOTE HOST IDENTIFICATION HAS CHANGED',
      h2: 'Permission denied (password)',
      h3: 'silent',
    })
    timing.promptMs = 1
    assert.equal((await connect(true).address()).host, 'h2')
    assert.deepEqual(prompts, ['h2'])
  })

  test('says why each host failed', async (t) => {
    const { faults, command } = await createLaptop(t)
    Object.assign(faults, { h1: 'timed out', h2: 'Host key verification failed', h3: 'timed out' })
    const { code, stderr } = await command('-c shop rebalance')
    assert.match(stderr, /shop can be used\n +h1: .*not answer.*\n +h2: .*key is not known/)
    assert.equal(code, 1)
  })

  test('names its hosts below the floor, with a command for each, and never says to start one', async (t) => {
    const { faults, h1, h2, command } = await createLaptop(t)
    await Promise.all([downgrade(h1, true), downgrade(h2, false)])
    faults['h3'] = 'timed out'
    const { code, stderr } = await command('-c shop rebalance')
    assert.match(
      stderr,
      /on h1, h2 is older.*\n.*docker stop.*\n.*: serfnode -H ssh:..root@h1 upgrade\n.*root@h2 upgrade\n$/,
    )
    assert.equal(code, 1)
  })

  test('learns of added and removed hosts, warns once of an unknown key, and takes no ssh option', async (t) => {
    const { h1, faults, command, remembered } = await createLaptop(t)
    const bad = ['-oProxyCommand=x', 'a@-x', '-l@h', 'a@h;x', 'a@h%d', 'a@h/x.sock'].map((login) =>
      namedHost(login, { member: login, labels: { 'serfnode.ssh': login } }),
    )
    const joined = namedHost('h4', { member: 'm4', labels: {} })
    h1.placement['hosts'] = [namedHost('h1'), namedHost('h2', { left: true }), joined, ...bad]
    h1.answers['/v1/members'] = {
      members: [
        { id: 'm4', addr: '10.0.0.4' },
        { id: 'a@-x', addr: '-x' },
      ],
    }
    faults['h4'] = 'Host key verification failed'
    const label = async () => (await command('-c shop host label h1 a=b')).stderr
    assert.match(await label(), /cannot use h4: .*context add root@10.0.0.4/)
    assert.deepEqual(await remembered(), ['root@h1', 'root@10.0.0.4'])
    assert.match(h1.posts.join('\n'), /hosts\/h4 .*serfnode.cluster/)
    assert.doesNotMatch(await label(), /h4/)
  })

  test('reconnects to another host only when its own is lost', async (t) => {
    const { h1, faults, connect, logins } = await createLaptop(t)
    const session = connect()
    await session.reconnect()
    assert.deepEqual([...logins], [{ type: 'ssh', host: 'h1' }])
    faults['h1'] = 'timed out'
    h1.cable.abort()
    await session.reconnect()
    assert.equal((await session.address()).host, 'h2')
  })

  test('does not reconnect to a new cluster with the same name', async (t) => {
    const { connect, env } = await createLaptop(t)
    const session = connect()
    await session.reach()
    await saveCluster({ ...(await requireCluster('shop', env)), id: 'new' }, env)
    await assert.rejects(session.reconnect(), /now the name of another cluster/)
  })

  test('fails a command whose host is lost, and does not repeat it elsewhere', async (t) => {
    const { h1, h2, command } = await createLaptop(t)
    const answer = new AbortController()
    t.after(() => answer.abort())
    h1.answers['/v1/hosts/h1'] = untilAborted(answer.signal).then(() => ({}))
    const running = command('-c shop host label h1 a=b')
    await untilEqual(() => h1.posts.length, 1)
    h1.cable.abort()
    const { code, stderr } = await running
    assert.match(stderr, /lost the connection to h1 of the cluster shop/)
    assert.deepEqual([code, h2.posts], [1, []])
  })

  /** Runs a command whose ssh session ends without a message, as it does when its login ends. */
  const runWithFailingSession = async ({ connect, context }: Laptop, afterwards = () => {}) => {
    const session = connect()
    await session.reach()
    const run = async (): Promise<number> => {
      setTimeout(afterwards, 100)
      throw new Error('run the command', { cause: toSshError({ at: 'h1', host: 'h1' }, 255, '') })
    }
    const command = { options: [] } as unknown as Command
    return runOnTarget({ name: 'exec', command, options: {}, session, run }, context)
  }

  test('names the lost host when a session fails before its login is seen to end', async (t) => {
    const laptop = await createLaptop(t)
    const running = runWithFailingSession(laptop, () => laptop.h1.cable.abort())
    await assert.rejects(running, /lost the connection to h1 of the cluster shop/)
  })

  test('keeps the error of a failed session while its login lasts', async (t) => {
    await assert.rejects(runWithFailingSession(await createLaptop(t)), /run the command/)
  })
})
