// A fake engine that a test stocks with containers and volumes, to see which of them an action removes.
import { createHash } from 'node:crypto'
import { PassThrough, Readable } from 'node:stream'
import type { Docker } from '../../src/drivers/docker/client.ts'
import type { ContainerCreate } from '../../src/drivers/docker/container-types.ts'
import { DockerError } from '../../src/drivers/docker/errors.ts'
import { LABEL } from '../../src/runtime/labels.ts'
import { toObservedContainer } from '../../src/runtime/observed-container.ts'
import { HOST_VOLUME_SCOPE } from '../../src/runtime/replicas/replica-container.ts'
import { createFakeEngine } from './fake-engine.ts'

export const PROJECT_LABEL = 'com.docker.compose.project'

type ContainerStock = Partial<ContainerCreate> & {
  /** `VOLUME:TARGET`, or `VOLUME:TARGET:ro`. */
  mounts?: string[]
  isStopped?: boolean
}

/** The result of a process that prints `text` and succeeds. */
export const printing = (text = '') => ({
  output: Readable.from([{ stream: 'stdout', data: Buffer.from(text) }])[Symbol.asyncIterator](),
  exitCode: async () => 0,
})

export const createStockedEngine = () => {
  const engine = createFakeEngine()
  const docker = {
    ...engine.docker,
    version: async () => ({ Components: [] }),
    listNetworks: async () => [],
    attachContainer: async () => ({ ...printing(), input: new PassThrough() }),
    watchExit: async () => ({ exitCode: async () => 0 }),
    inspectVolume: async (name: string) =>
      (await engine.docker.listVolumes()).find(({ Name }) => Name === name) ??
      Promise.reject(new DockerError('not-found', `no volume ${name}`)),
  } as unknown as Docker
  const aliases = new Map<string, string>()

  /** The name of an anonymous volume, which `removedBy` reports as `alias`. */
  const anonymous = (alias: string): string => {
    const name = createHash('sha256').update(alias).digest('hex')
    aliases.set(name, alias)
    return name
  }
  const run = async (
    name: string,
    Labels: Record<string, string> = {},
    { mounts = [], isStopped, ...config }: ContainerStock = {},
  ): Promise<string> => {
    const Mounts = mounts.map((mount) => {
      const [Source, Target = '', mode] = mount.split(':')
      return { Type: 'volume', Source, Target, ReadOnly: mode === 'ro' } as const
    })
    const { Id } = await docker.createContainer(name, {
      Image: 'app',
      Labels,
      HostConfig: { Mounts },
      ...config,
    })
    for (const target of Object.keys(config.Volumes ?? {}))
      aliases.set(engine.volumeAt(Id, target)!, `${name}:${target}`)
    await docker.startContainer(Id)
    if (isStopped) await docker.stopContainer(Id, { timeoutS: 1 })
    return Id
  }
  const listAll = async () => [...engine.containers(), ...engine.volumes()]
  const listRunning = async () =>
    (await docker.listContainers()).map(({ Names }) => Names[0]!.slice(1))
  const missingFrom = (list: () => Promise<string[]>) => async (action: () => Promise<unknown>) => {
    const before = await list()
    await action()
    const after = await list()
    return before
      .flatMap((name) => (after.includes(name) ? [] : (aliases.get(name) ?? name)))
      .sort()
  }

  return {
    ...engine,
    docker,
    anonymous,
    run,
    /** `shop/web/1` runs as `shop-web-1`. */
    replica: (id: string, stock?: ContainerStock) =>
      run(
        id.replaceAll('/', '-'),
        { [LABEL.replica]: id, [PROJECT_LABEL]: id.split('/')[0]! },
        stock,
      ),
    /** `shop/web` runs as `shop-web-run`, which is also its slug. */
    oneOff: (id: string, stock?: ContainerStock) => {
      const [project = '', service = ''] = id.split('/')
      const name = `${project}-${service}-run`
      const labels = {
        [LABEL.oneOff]: id,
        [PROJECT_LABEL]: project,
        'com.docker.compose.service': service,
        'com.docker.compose.slug': name,
      }
      return run(name, labels, stock)
    },
    /** An anonymous volume that a removed task has left, with its marker `ALIAS-marker`. */
    leftover: async (
      alias: string,
      task: string | undefined,
      scope = HOST_VOLUME_SCOPE,
      cluster = 'default',
    ) => {
      const { Name } = await docker.createVolume(anonymous(alias))
      const labels = {
        [LABEL.left]: Name,
        [LABEL.target]: '/data',
        [LABEL.nodeContainer]: scope,
        [LABEL.cluster]: cluster,
        ...(task && { [task.includes('/') ? LABEL.replica : LABEL.child]: task }),
      }
      await docker.createVolume(`${alias}-marker`, { labels })
    },
    observe: async (name: string) => toObservedContainer(await docker.inspectContainer(name)),
    /** The containers and volumes that are gone after an action. An image's volume is `CONTAINER:TARGET`. */
    removedBy: missingFrom(listAll),
    /** The containers that no longer run after an action. */
    stoppedBy: missingFrom(listRunning),
  }
}
