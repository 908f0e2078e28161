// A host on which Docker Compose runs `shop` beside neighbours, and whole take-overs of it. The test
// plays the node: it replaces the network, and starts each replica on the volumes marked for it.

import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { createHostClient } from '../../../src/connect/api/host-client.ts'
import { isPrunable } from '../../../src/drivers/docker/api/volumes.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { takeOverProject } from '../../../src/operations/take-over/take-over-project.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { findLeftoverVolumes } from '../../../src/runtime/volumes/leftover-volumes.ts'
import type { Specs } from '../../../src/spec/service/service-spec.ts'
import { createStockedHost, hostView, serviceView } from '../../cli/stocked-host.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import { capabilitiesOf } from '../../support/host-versions.ts'
import { extendEngine } from './compose-engine.ts'
import { composeLabels } from './compose-labels.ts'

export const NETWORK = 'shop_default'

/** The calls that change an engine. */
const WRITE = /^(create|start|stop|rename|remove|update|unpause|connect|disconnect)/

type Run = {
  /** Called before each write to the engine, such as `stop shop-db-1`. What it throws fails that call. */
  onWrite?(call: string, ctrlC: () => void): unknown
  /** Called when the replicas run. It throws if they are not to get ready. */
  onStarted?(signal: AbortSignal, ctrlC: () => void): unknown
  /** The command is killed before the first write for which this is true. */
  killsAt?(call: string): boolean
  hidesProgress?: boolean
}

export const failing = (message = 'web is unhealthy') => ({
  onStarted: () => Promise.reject(new Error(message)),
})

export const specOf = (changes: object = {}) =>
  ({
    replicas: 1,
    needs: [],
    placement: { has_data: false, volumes: [] },
    ...changes,
  }) as unknown as Specs[string]

export const createComposeSite = async (t: TestContext) => {
  const host = createStockedHost(t)
  const { docker, answers, placement } = host
  const { networks, extrasOf } = extendEngine(docker)
  const node = await host.startNode()
  placement['hosts'] = [hostView('h1', { capabilities: capabilitiesOf('current') })]

  /** `shop/db/1` runs as `shop-db-1`, in the network of its project. */
  const compose = async (key: string, stock: Parameters<typeof host.run>[2] = {}) => {
    const id = await host.run(key.replaceAll('/', '-'), composeLabels(key), stock)
    const [project = '', service = ''] = key.split('/')
    const network = `${project}_default`
    if (!networks.has(network))
      await docker.createNetwork(network, { labels: { [PROJECT_LABEL]: project } })
    await docker.connectNetwork(network, id, { aliases: [service] })
    return id
  }
  for (const project of ['shop', 'shop2']) {
    const mounts = [`${project}_files:/files`]
    const db = await compose(`${project}/db/1`, { mounts, Volumes: { '/data': {} } })
    await docker.updateContainer(db, { RestartPolicy: { Name: 'always', MaximumRetryCount: 0 } })
    await compose(`${project}/web/1`)
  }
  await host.run('by-hand', { [PROJECT_LABEL]: 'shop' }, { Volumes: { '/data': {} } })
  await host.replica('blog/db/1', { Volumes: { '/data': {} } })
  await host.leftover('blog-old', 'blog/db/2')

  const specs: Record<string, Specs[string]> = {
    db: specOf({ placement: { has_data: true, volumes: ['shop_files'] } }),
    web: specOf({ needs: [{ service: 'db' }] }),
  }
  /** The keys of the services that the node has. */
  const deployed = new Set(['blog/db'])
  const answer = (path: string, get: () => object) =>
    Object.defineProperty(answers, path, { get, configurable: true })
  answer('/v1/projects', () => ({ services: [...deployed].map(serviceView) }))
  answer('/v1/projects/shop/down', () => {
    const only = new URLSearchParams(host.requests.at(-1)?.split('?')[1]).get('only')
    for (const name of only?.split(',') ?? Object.keys(specs)) deployed.delete(`shop/${name}`)
    if (networks.get(NETWORK)?.Labels[LABEL.network]) networks.delete(NETWORK)
    return { services: [] }
  })

  const listReplicas = async () =>
    (await docker.listContainers({ labels: [LABEL.replica] })).map(
      ({ Labels }) => Labels[LABEL.replica],
    )
  const startReplicas = async (): Promise<void> => {
    if (!networks.get(NETWORK)?.Labels[LABEL.network]) {
      networks.delete(NETWORK)
      const labels = { [LABEL.network]: NETWORK, [PROJECT_LABEL]: 'shop' }
      await docker.createNetwork(NETWORK, { labels })
    }
    for (const [service, { replicas, placement }] of Object.entries(specs)) {
      deployed.add(`shop/${service}`)
      for (let number = 1; number <= replicas; number++) {
        const key = `shop/${service}/${number}`
        if ((await listReplicas()).includes(key)) continue
        const left = findLeftoverVolumes(await docker.listVolumes()).find((it) => it.child === key)
        const named = placement.volumes.map((name) => `${name}:/files`)
        await host.replica(key, {
          mounts: [...named, ...(left ? [`${left.name}:${left.target}`] : [])],
        })
        if (left) await docker.removeVolume(left.marker)
      }
    }
  }

  /** The volumes that two containers have run on at the same time. */
  const sharedVolumes: string[] = []
  const { startContainer } = docker
  docker.startContainer = async (id) => {
    await startContainer(id)
    const written = (await docker.listContainers()).flatMap(({ Mounts }) =>
      Mounts.flatMap(({ Name, RW }) => (RW && Name) || []),
    )
    sharedVolumes.push(...written.filter((name, index) => written.indexOf(name) !== index))
  }

  /** Runs the command to its end. `calls` has its writes to the engine, and `deploy`. */
  const takeOver = async ({ onWrite, onStarted, killsAt, hidesProgress = false }: Run = {}) => {
    const interrupt = new AbortController()
    const ctrlC = () => interrupt.abort(new Error('interrupted'))
    const calls: string[] = []
    let isKilled = false
    const announce = async (call: string): Promise<void> => {
      isKilled ||= killsAt?.(call) ?? false
      if (isKilled) throw new Error('killed')
      calls.push(call)
      await onWrite?.(call, ctrlC)
    }
    const watch =
      (method: string, call: (...args: unknown[]) => unknown) =>
      async (...args: unknown[]) => {
        const name = await docker.inspectContainer(String(args[0])).then(
          ({ Name }) => Name.slice(1),
          () => args[0],
        )
        if (!String(name).startsWith('serfnode-lock'))
          await announce(`${method.replace('Container', '')} ${name}`)
        return call(...args)
      }
    const watched = Object.fromEntries(
      Object.entries(docker).map(([method, call]) => [
        method,
        WRITE.test(method) ? watch(method, call as never) : call,
      ]),
    ) as unknown as Docker
    let output = ''
    // A killed command no longer reaches the node either.
    const connect = async () => (isKilled ? Promise.reject(new Error('killed')) : watched)
    const screen = createScreen({ write: (text: string) => (output += text) } as never, {})
    const { signal } = interrupt
    const deploy = async (late: AbortSignal, onStored: () => void) => {
      await announce('deploy')
      late.throwIfAborted()
      await startReplicas()
      onStored()
      await onStarted?.(late, ctrlC)
      late.throwIfAborted()
      return 'deployed'
    }
    const outcome: { result?: string; error?: Error } = await takeOverProject(
      {
        project: 'shop',
        specs,
        host: createHostClient(watched, node, signal),
      },
      deploy,
      { ...host.context(), docker: connect, signal, err: { ...screen, hidesProgress } },
    ).then(
      (result) => ({ result }),
      (error: Error) => ({ error }),
    )
    return { ...outcome, calls, output, isKilled }
  }

  /** All that an operator can see of the engine, except ids of networks and times. */
  const snapshot = async () => {
    const containers = await Promise.all(host.containers().map(docker.inspectContainer))
    return {
      containers: containers.map(({ Id, Name, State, HostConfig, Mounts, NetworkSettings }) => ({
        Id,
        Name,
        status: State.Status,
        restart: HostConfig.RestartPolicy?.Name || 'no',
        volumes: Mounts.map(({ Name }) => Name),
        endpoints: Object.entries(NetworkSettings.Networks).map(
          ([name, { NetworkID: _, ...settings }]) => ({ name, ...settings }),
        ),
      })),
      volumes: host.volumes().sort(),
      networks: Object.fromEntries([...networks].map(([name, { Id: _, ...rest }]) => [name, rest])),
      deployed: [...deployed],
    }
  }
  type Snapshot = Awaited<ReturnType<typeof snapshot>>
  const data = host.volumeAt('shop-db-1', '/data')!
  const assertUnharmed = () =>
    assert.deepEqual([host.killed.filter(isShop), sharedVolumes], [[], []])

  return {
    ...host,
    networks,
    extrasOf,
    compose,
    specs,
    deployed,
    answer,
    takeOver,
    snapshot,
    /** The anonymous volume of Compose's `db`. */
    data,
    journals: () => host.containers().filter((name) => name.startsWith('serfnode-take-over-')),
    /** As `docker system prune --volumes`, from which the markers are exempt. */
    prune: async (): Promise<void> => {
      for (const { Id, State } of await docker.listContainers({ all: true }))
        if (State !== 'running') await docker.removeContainer(Id)
      const isSpared = (name: string) => name === host.anonymous('blog-old')
      for (const volume of await docker.listVolumes({ dangling: true }))
        if (isPrunable(volume) && !volume.Labels[LABEL.left] && !isSpared(volume.Name))
          await docker.removeVolume(volume.Name)
    },
    assertGivenBack: async (before: Snapshot): Promise<void> => {
      assert.deepEqual(await snapshot(), before)
      assertUnharmed()
    },
    /** The replicas run on Compose's volumes, and nothing else has changed. */
    assertTakenOver: async (before: Snapshot): Promise<void> => {
      const neighbours = ({ containers, volumes }: Snapshot) => ({
        containers: containers.filter(({ Name }) => !isShop(Name.slice(1))),
        volumes,
      })
      assert.deepEqual(neighbours(await snapshot()), neighbours(before))
      assert.deepEqual(host.containers().filter(isShop), ['shop-db-1', 'shop-web-1'])
      assert.deepEqual(await listReplicas(), ['blog/db/1', 'shop/db/1', 'shop/web/1'])
      const mounted = ['/data', '/files'].map((target) => host.volumeAt('shop-db-1', target))
      assert.deepEqual(mounted, [data, 'shop_files'])
      assertUnharmed()
    },
  }
}

const isShop = (name: string): boolean => name.startsWith('shop-')

export type ComposeSite = Awaited<ReturnType<typeof createComposeSite>>
