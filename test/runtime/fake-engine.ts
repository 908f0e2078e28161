import { setImmediate } from 'node:timers/promises'
import type { DockerVolume } from '../../src/drivers/docker/api/volumes.ts'
import type { Docker } from '../../src/drivers/docker/client.ts'
import type {
  ContainerCreate,
  ContainerInspect,
  ContainerSummary,
  MountPoint,
} from '../../src/drivers/docker/container-types.ts'
import { DockerError } from '../../src/drivers/docker/errors.ts'
import type { RuntimeDocker } from '../../src/runtime/docker.ts'
import { inspected, volume } from './fixtures.ts'

type FakeContainer = { inspect: ContainerInspect; unnamed: string[] }

/**
 * An in-memory engine with containers and volumes. Like Docker, it creates anonymous volumes,
 * removes them only with `-v`, and refuses names and volumes that are in use. A container takes time
 * to stop, and only then has written its data; one that is killed first loses it.
 */
export const createFakeEngine = (images: Record<string, string[]> = {}) => {
  const containers = new Map<string, FakeContainer>()
  const volumes = new Map<string, DockerVolume>()
  const killed: string[] = []
  let counter = 0
  const failures: Error[] = []
  const newId = (): string => (++counter).toString(16).padStart(8, '0').repeat(8)

  const addVolume = (name: string, labels: Record<string, string> = {}): DockerVolume => {
    const entry = volumes.get(name) ?? {
      Name: name,
      Driver: 'local',
      Mountpoint: `/var/lib/docker/volumes/${name}/_data`,
      Labels: labels,
    }
    volumes.set(name, entry)
    return entry
  }
  const find = (id: string): FakeContainer => {
    const container = [...containers.values()].find(
      ({ inspect }) => inspect.Id === id || inspect.Name === `/${id}`,
    )
    if (!container) throw new DockerError('not-found', `no container ${id}`)
    return container
  }
  const refuseTaken = (name: string): void => {
    const taken = [...containers.values()].some(({ inspect }) => inspect.Name === `/${name}`)
    if (taken) throw new DockerError('conflict', `the name ${name} is taken`)
  }
  const setState = (id: string, status: 'running' | 'exited'): void => {
    const { inspect } = find(id)
    const Running = status === 'running'
    const at = new Date(Date.UTC(2026, 0, 1, 0, 0, ++counter)).toISOString()
    const when = Running ? { StartedAt: at } : { FinishedAt: at }
    inspect.State = { ...inspect.State, Status: status, Running, ...when }
  }

  const stop = async (id: string, { timeoutS = 10 } = {}): Promise<void> => {
    const { inspect } = find(id)
    if (!inspect.State.Running) return
    if (timeoutS === 0) killed.push(inspect.Name.slice(1))
    else await setImmediate()
    setState(inspect.Id, 'exited')
  }

  const docker = {
    listContainers: async ({ all = false, labels = [] } = {}) =>
      [...containers.values()]
        .map(({ inspect }) => inspect)
        .filter(({ State }) => all || State.Running)
        .filter(({ Config }) =>
          labels.every((filter: string) => {
            const [name = '', value] = filter.split('=')
            const actual = Config.Labels[name]
            return actual !== undefined && (value === undefined || actual === value)
          }),
        )
        .map(summary),
    inspectContainer: async (id: string) => structuredClone(find(id).inspect),
    createContainer: async (name: string, body: ContainerCreate) => {
      const failure = failures.shift()
      if (failure) throw failure
      const Id = newId()
      refuseTaken(name)
      const declared = { ...body.Volumes, ...asKeys(images[body.Image] ?? []) }
      const unnamed: string[] = []
      const mounts: MountPoint[] = []
      const mount = (target: string, source?: string, labels = {}, isWritable = true): void => {
        const volumeName = source ?? newId()
        if (source === undefined) unnamed.push(volumeName)
        addVolume(volumeName, labels)
        mounts.push(volume(volumeName, target, isWritable))
      }
      for (const { Type, Source, Target, VolumeOptions, ReadOnly } of body.HostConfig?.Mounts ??
        []) {
        if (Type === 'volume') mount(Target, Source, VolumeOptions?.Labels, !ReadOnly)
      }
      for (const target of Object.keys(declared)) {
        if (!mounts.some(({ Destination }) => Destination === target)) mount(target)
      }
      const { NetworkMode = 'default', PortBindings } = body.HostConfig ?? {}
      const inspect = inspected({
        Id,
        Name: `/${name}`,
        Config: {
          ...body,
          Env: body.Env ?? [],
          ExposedPorts: {},
          Labels: body.Labels ?? {},
          Volumes: declared,
        },
        HostConfig: { ...body.HostConfig, NetworkMode, PortBindings: PortBindings ?? {} },
        Mounts: mounts,
      })
      containers.set(Id, { inspect, unnamed })
      inspect.State = { ...inspect.State, Status: 'created', Running: false }
      return { Id, Warnings: [] }
    },
    startContainer: async (id: string) => setState(id, 'running'),
    restartContainer: async (id: string) => setState(id, 'running'),
    stopContainer: stop,
    renameContainer: async (id: string, name: string) => {
      refuseTaken(name)
      find(id).inspect.Name = `/${name}`
    },
    removeContainer: async (id: string, { volumes: withVolumes = false, force = false } = {}) => {
      const { inspect, unnamed } = find(id)
      if (inspect.State.Running && !force) throw new DockerError('conflict', `${id} is running`)
      if (inspect.State.Running) killed.push(inspect.Name.slice(1))
      containers.delete(inspect.Id)
      if (withVolumes) for (const name of unnamed) if (!isUsed(name)) volumes.delete(name)
    },
    exec: async () => ({ exitCode: 0, stdout: '', stderr: '' }),
    inspectImage: async (image: string) =>
      image in images ? { Config: { Volumes: asKeys(images[image] ?? []) } } : undefined,
    listImages: async () => [],
    listVolumes: async ({ dangling = false } = {}) =>
      [...volumes.values()].filter(({ Name }) => !dangling || !isUsed(Name)),
    createVolume: async (name: string, { labels = {} } = {}) => addVolume(name, labels),
    removeVolume: async (name: string) => {
      if (!volumes.has(name)) throw new DockerError('not-found', `no volume ${name}`)
      if (isUsed(name)) throw new DockerError('conflict', `volume ${name} is in use`)
      volumes.delete(name)
    },
  }
  const isUsed = (name: string): boolean =>
    [...containers.values()].some(({ inspect }) =>
      inspect.Mounts.some((mount) => mount.Name === name),
    )

  return {
    // Pulls and streams are not implemented.
    docker: docker as unknown as RuntimeDocker & Pick<Docker, 'exec'>,
    /** Makes the next create fail. */
    failNext: (error: Error): void => void failures.push(error),
    /** The volume that a container mounts at `target`. */
    volumeAt: (container: string, target: string): string | undefined =>
      find(container).inspect.Mounts.find(({ Destination }) => Destination === target)?.Name,
    /** The containers that had no time to write their data. */
    killed,
    volumes: (): string[] => [...volumes.keys()],
    containers: (): string[] =>
      [...containers.values()].map(({ inspect }) => inspect.Name.slice(1)).sort(),
  }
}

const asKeys = (names: readonly string[]): Record<string, object> =>
  Object.fromEntries(names.map((name) => [name, {}]))

export const summary = ({
  Id,
  Name,
  Config,
  State,
  Mounts,
}: ContainerInspect): ContainerSummary => ({
  Id,
  Names: [Name],
  Image: Config.Image,
  ImageID: '',
  Command: '',
  Created: 0,
  State: State.Status,
  Status: '',
  Labels: Config.Labels,
  Ports: [],
  Mounts,
  HostConfig: {},
  NetworkSettings: { Networks: {} },
})
