// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import {
  containerAddress,
  containerState,
  testCluster,
  untilMembers,
  untilResolved,
  untilState,
} from '../../support/cluster.ts'
import { docker, inspect, TEST_LABEL, tryDocker } from '../../support/docker.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE, IMAGE, SOCKET } from '../../support/images.ts'
import { inside } from '../../support/inside.ts'
import {
  containerFingerprint,
  containerId,
  killServices,
  listInterfaces,
  untilChild,
} from '../../support/node.ts'

const untilNetworked = (child: string) =>
  eventually(
    async () => {
      const interfaces = await listInterfaces(child)
      if (!interfaces.includes('eth0')) throw new Error(`${child} has ${interfaces.join(', ')}`)
    },
    { every: 100 },
  )

const volumeExists = async (name: string): Promise<boolean> =>
  (await tryDocker(['volume', 'inspect', name])).code === 0

describe('the children of a node', () => {
  const cluster = testCluster('life')
  const data = `${cluster.cluster}-data`
  const file = join(cluster.folder, 'serfnode.yml')
  const first = cluster.child('own', 'first')
  const second = cluster.child('own', 'second')
  const children = [first, second]
  let parent: string
  let other: string

  const child = { image: BASE, command: 'sleep 1d', init: true }
  const firstChild = { first: { ...child, volumes: [`${data}:/data`] } }
  const write = (...list: object[]): void => writeFileSync(file, JSON.stringify({ children: list }))
  const startParent = (): Promise<string> =>
    cluster.start('own', { role: 'own', args: ['-v', `${file}:/serfnode.yml:ro`] })
  const ids = (): Promise<string[]> => Promise.all(children.map(containerId))
  const fingerprints = (): Promise<string[]> => Promise.all(children.map(containerFingerprint))
  const untilUp = async (): Promise<void> => {
    for (const container of children) await untilState(container, 'running')
    await untilResolved(other, 'own', await containerAddress(parent))
  }

  before(async () => {
    write(firstChild, { second: child })
    parent = await startParent()
    other = await cluster.start('other', { role: 'other' })
    await untilMembers(other, 2)
    await untilUp()
    await inside(first, 'sh', '-c', 'echo kept > /layer; echo kept > /data/volume')
  })
  after(() => cluster[Symbol.dispose]())

  /** Waits until each child has a network and resolves the role of another node. */
  const untilConnected = async (): Promise<void> => {
    await Promise.all(children.map((container) => untilNetworked(container)))
    for (const container of children)
      await untilResolved(container, 'other', await containerAddress(other))
    assert.equal(await inside(first, 'cat', '/layer', '/data/volume'), 'kept\nkept')
  }

  test('stop with it in reverse order, are kept, and start again with their data', async () => {
    const before = await ids()
    await docker('stop', parent)
    const ends = await Promise.all(
      children.map(async (container) => Date.parse((await inspect(container)).State.FinishedAt)),
    )
    const [firstEnd = 0, secondEnd = 0] = ends
    assert.ok(secondEnd < firstEnd, `first ended at ${firstEnd}, second at ${secondEnd}`)
    for (const container of children) assert.equal(await containerState(container), 'exited')

    await docker('start', parent)
    for (const container of children) await untilState(container, 'running')
    await untilConnected()
    assert.deepEqual(await ids(), before)
  })

  test('are the same containers after it restarts', async () => {
    const before = await ids()
    await docker('restart', parent)
    await untilConnected()
    assert.deepEqual(await ids(), before)
  })

  test('are unaffected when its agent is killed repeatedly, and so are other nodes', async () => {
    await untilUp()
    const before = await fingerprints()
    const members = await untilMembers(other, 2)
    const lost = await watchNames([[other, 'own']], async () => {
      for (let times = 0; times < 4; times++) await killServices(parent, 'agent')
      await untilChild(parent, 'second', { state: 'running' })
    })
    assert.deepEqual(lost, [''])
    assert.deepEqual(await fingerprints(), before)
    for (const node of [parent, other]) assert.deepEqual(await untilMembers(node, 2), members)
  })

  for (const [what, services] of [
    ['its serf is', ['serf']],
    ['its serf and its agent are', ['serf', 'agent']],
  ] as const) {
    test(`are unaffected when ${what} killed, and names keep resolving`, async () => {
      await untilUp()
      const before = await fingerprints()
      const members = await untilMembers(parent, 2)
      const names: [string, string][] = [
        [first, 'other'],
        [other, 'own'],
      ]
      const lost = await watchNames(names, async () => {
        await killServices(parent, ...services)
        assert.deepEqual(await untilMembers(parent, 2), members)
        assert.deepEqual(await untilMembers(other, 2), members)
        // Gives the agent time to react.
        await untilResolved(parent, 'other', await containerAddress(other))
      })
      assert.deepEqual(lost, ['', ''])
      assert.deepEqual(await fingerprints(), before)
    })
  }

  test('get a network again after it was killed and started', async () => {
    const before = await ids()
    await docker('kill', parent)
    for (const container of children) assert.equal(await containerState(container), 'running')
    await docker('start', parent)
    await untilConnected()
    assert.deepEqual(await ids(), before)
    await untilUp()
  })

  test('are recreated only if their own configuration changed', async () => {
    await untilUp()
    const [firstFingerprint] = await fingerprints()
    const [, secondId] = await ids()
    write(firstChild, { second: { ...child, environment: { CHANGED: 'yes' } } })
    await inside(parent, 's6-svc', '-r', '/run/service/agent')
    await eventually(async () => assert.equal(await inside(second, 'printenv', 'CHANGED'), 'yes'), {
      every: 100,
    })
    assert.notEqual(await containerId(second), secondId)
    assert.equal(await containerFingerprint(first), firstFingerprint)
  })

  test('keep running when it is renamed, beside the children of a new node with its old name', async () => {
    await untilUp()
    const before = await ids()
    const renamed = `${parent}-renamed`
    const renamedChildren = ['first', 'second'].map((name) => cluster.child('own-renamed', name))
    await docker('rename', parent, renamed)
    await startParent()
    for (const container of [...renamedChildren, ...children])
      await untilState(container, 'running')
    assert.deepEqual(await Promise.all(renamedChildren.map(containerId)), before)
    // Recreating a child of the renamed node must not take the names of the other children.
    const newFingerprints = await Promise.all(children.map(containerFingerprint))
    await docker('rm', '-f', renamedChildren[1] ?? '')
    await eventually(async () =>
      assert.equal(await containerState(renamedChildren[1] ?? ''), 'running'),
    )
    assert.deepEqual(await Promise.all(children.map(containerFingerprint)), newFingerprints)
    await docker('rm', '-fv', renamed, ...renamedChildren)
  })

  test('are removed, with its anonymous volume, by the next node of the same name', async () => {
    await untilUp()
    const before = await ids()
    const { Mounts } = await inspect(parent)
    const shared = Mounts.find(
      ({ Destination }: { Destination: string }) => Destination === '/serfnode',
    )
    await docker('rm', '-f', parent)
    // The second child is no longer configured, so only its node's name identifies its owner.
    write(firstChild)
    parent = await startParent()
    for (const id of before) await untilState(id, 'absent')
    await eventually(async () => assert.equal(await volumeExists(shared.Name), false))
    await untilState(first, 'running')
    assert.equal(await inside(first, 'cat', '/data/volume'), 'kept')
    assert.equal((await tryDocker(['exec', first, 'test', '-e', '/layer'])).code, 1)
  })

  test('are removed by `serfnode rm`, or by `serfnode gc` once it is gone, but named volumes stay', async () => {
    const serfnode = (...command: string[]): Promise<string> =>
      docker(
        'run',
        '--rm',
        '--label',
        `${TEST_LABEL}=${cluster.cluster}`,
        ...SOCKET,
        IMAGE,
        ...command,
      )
    const removed = await serfnode('rm', parent)
    assert.deepEqual(removed.split('\n').sort(), [first, parent].sort())
    for (const container of [first, parent]) assert.equal(await containerState(container), 'absent')

    write(firstChild, { second: child })
    parent = await startParent()
    await untilUp()
    await docker('rm', '-f', parent)
    await serfnode('gc', '--cluster', cluster.cluster)
    for (const container of children) assert.equal(await containerState(container), 'absent')
    assert.equal(await volumeExists(data), true)
  })

  test('come back with a node that uses the network of another container', async () => {
    const lender = `${cluster.cluster}-lender`
    const label = `${TEST_LABEL}=${cluster.cluster}`
    await docker('run', '-d', '--init', '--name', lender, '--label', label, BASE, 'sleep', '1d')
    const node = await cluster.start('borrower', {
      role: 'borrower',
      yml: JSON.stringify({ children: { app: child } }),
      args: ['--network', `container:${lender}`],
    })
    const app = cluster.child('borrower', 'app')
    await untilState(app, 'running')
    await docker('restart', node)
    await untilChild(node, 'app', { state: 'running' })
    await untilResolved(other, 'borrower', await containerAddress(lender))
  })
})

/** Resolves the names in the containers continuously during `act`, and returns the failures of each. */
const watchNames = async (
  names: readonly [container: string, name: string][],
  act: () => Promise<void>,
): Promise<string[]> => {
  const stop = '/tmp/stop-watching'
  const watchers = names.map(([container, name]) => {
    const lookup = `getent -s files hosts ${name} >/dev/null || echo lost; sleep 0.05`
    return docker('exec', container, 'sh', '-c', `until [ -e ${stop} ]; do ${lookup}; done`)
  })
  try {
    await act()
  } finally {
    for (const [container] of names) await inside(container, 'touch', stop)
    await Promise.allSettled(watchers)
    for (const [container] of names) await inside(container, 'rm', stop)
  }
  return Promise.all(watchers)
}
