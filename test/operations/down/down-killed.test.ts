import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { LABEL } from '../../../src/runtime/labels.ts'
import { forwarderContainer } from '../../../src/runtime/ports/forwarder-container.ts'
import { unmarkHostRemoval } from '../../../src/runtime/volumes/removal-marker.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'
import { PROJECT_LABEL, printing } from '../../runtime/stocked-engine.ts'
import { stockShops } from '../shop-and-shop2.ts'

type StockedHost = ReturnType<typeof createStockedHost>

const FILES = 'serfnode-files-0123456789abcdef'

/** Adds images, a router and networks. Those of a project are left to the command only without a node. */
const withNetworks = async (host: StockedHost, projects: string[] = []) => {
  const tags = new Set(['postgres', 'serfnode-release:a', 'mine'])
  const networks = new Map([
    ['serfnode', [`${LABEL.helper}=network`]],
    ...projects.map((name): [string, string[]] => [
      name,
      [LABEL.network, `${PROJECT_LABEL}=${name}`],
    ]),
  ])
  Object.assign(host.docker, {
    info: async () => ({ SecurityOptions: ['name=rootless'] }),
    listImages: async () => [{ RepoTags: [...tags] }],
    inspectImage: async (tag: string) => (tags.has(tag) ? { RepoTags: [...tags] } : undefined),
    removeImage: async (tag: string) => void tags.delete(tag),
    listNetworks: async ({ labels = [] }) =>
      [...networks].flatMap(([Id, own]) =>
        labels.every((label) => own.includes(label)) ? { Id, Name: Id } : [],
      ),
    removeNetwork: async (id: string) => void networks.delete(id),
  })
  await host.run('router', { [LABEL.helper]: 'router' })
  const remains = () =>
    [...host.containers(), ...host.volumes(), ...networks.keys(), ...tags].sort()
  return { ...host, remains }
}

const stockLastProject = async (t: TestContext) => {
  const host = createStockedHost(t, 'name: shop\nservices: {db: {image: postgres}}')
  const labels = { [LABEL.replica]: 'shop/db/1', [LABEL.files]: FILES }
  await host.run('shop-db-1', labels, { Volumes: { '/data': {} }, mounts: [`${FILES}:/files`] })
  await host.docker.createVolume('serfnode-host')
  const run = { target: 80, protocol: 'tcp', count: 1 } as const
  const forwarder = { service: 'shop/db', run, link: '240.77.0.1', router: '10.0.0.2', revision: 1 }
  await host.run('forwarder', forwarderContainer(forwarder, 'node').Labels)
  return host
}

const HOSTS = {
  'with another project': async (t: TestContext) => {
    const host = await stockShops(t)
    await host.oneOff('shop/web', { Volumes: { '/data': {} } })
    await host.startNode({ [LABEL.byUp]: '1' })
    return withNetworks(host)
  },
  'without a node': async (t: TestContext) => withNetworks(await stockLastProject(t), ['shop']),
  'that becomes idle': async (t: TestContext) => {
    const host = await stockLastProject(t)
    await host.run(
      'serfnode-host',
      { [LABEL.image]: '1.18.0', [LABEL.byUp]: '1' },
      { Env: ['SERFNODE_HOST=1'], Volumes: { '/serfnode': {} }, mounts: ['serfnode-host:/state'] },
    )
    return withNetworks(host)
  },
}

/** Runs a command of which no call reaches the engine once `isKilled`. Resolves to whether it was. */
const runUntil = async (
  host: StockedHost,
  line: string,
  isKilled: (changes: number) => boolean,
) => {
  const methods = { ...host.docker }
  const pending: Promise<unknown>[] = []
  let [isDead, changes] = [false, 0]
  for (const [name, method] of Object.entries(methods)) {
    const call = (...args: unknown[]) => {
      // A kill before a read leaves the same as one before the next change.
      if (!/^(list|inspect|info)/.test(name)) isDead ||= isKilled(changes++)
      if (isDead) return Promise.reject(new Error('killed'))
      pending.push((method as (...args: unknown[]) => Promise<unknown>)(...args))
      return pending.at(-1)
    }
    Object.assign(host.docker, { [name]: call })
  }
  await host.command(line)
  await Promise.allSettled(pending)
  await new Promise(setImmediate)
  Object.assign(host.docker, methods)
  return isDead
}

describe('down, killed before any of its calls and then repeated', () => {
  for (const [kind, stock] of Object.entries(HOSTS)) {
    for (const line of ['down', 'down -v db', 'compose down -v --rmi all --remove-orphans']) {
      test(`"${line}" on a host ${kind} leaves what it would have`, async (t) => {
        const undisturbed = await stock(t)
        await undisturbed.succeed(line)
        for (let limit = 0; ; limit++) {
          const host = await stock(t)
          const wasKilled = await runUntil(host, line, (changes) => changes >= limit)
          await host.succeed(line)
          assert.deepEqual([limit, host.remains()], [limit, undisturbed.remains()])
          assert.deepEqual(host.killed, undisturbed.killed)
          if (!wasKilled) break
        }
      })
    }
  }

  test('waits for a node that is still stopping, and finishes', async (t) => {
    const undisturbed = await HOSTS['that becomes idle'](t)
    await undisturbed.succeed('down')
    const host = await HOSTS['that becomes idle'](t)
    const endWithNode = async (id: string) => {
      setTimeout(() => void host.docker.stopContainer(id, { timeoutS: 1 }), 50)
      return printing() as never
    }
    t.mock.method(host.docker, 'execStream', endWithNode, { times: 1 })
    await host.succeed('down')
    assert.deepEqual(host.remains(), undisturbed.remains())
  })

  test('removes nothing if a node that does not answer keeps running', async (t) => {
    const host = await HOSTS['that becomes idle'](t)
    let now = performance.now()
    t.mock.method(performance, 'now', () => (now += 20_000))
    t.mock.method(host.docker, 'execStream', async () => printing() as never, { times: 1 })
    await host.refuses('down', /has restarted or stopped/)
  })

  const laterUses = {
    'a node has started': (host: StockedHost) => unmarkHostRemoval(host.docker),
    'another project has a replica': (host: StockedHost) => host.replica('blog/web/1'),
  }
  for (const [use, add] of Object.entries(laterUses)) {
    test(`keeps the state of the host if ${use} since`, async (t) => {
      const host = await HOSTS['that becomes idle'](t)
      await runUntil(host, 'down', () => !host.containers().includes('serfnode-host'))
      await add(host)
      assert.deepEqual(await host.removes('down'), ['forwarder'])
    })
  }
})
