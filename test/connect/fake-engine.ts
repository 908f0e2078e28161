import type { ContainerSummary } from '../../src/drivers/docker/container-types.ts'
import type { OutputChunk } from '../../src/drivers/docker/transport/demux.ts'

export const id = (letter: string): string => letter.repeat(64)

export const container = (change: Partial<ContainerSummary>): ContainerSummary => ({
  Id: id('a'),
  Names: ['/a'],
  Image: 'my_web',
  ImageID: 'x',
  Command: '/usr/lib/serfnode/entry',
  Created: 1,
  State: 'running',
  Status: 'Up',
  Labels: { 'io.serfnode.image': '1.18.0' },
  Ports: [],
  Mounts: [],
  HostConfig: {},
  NetworkSettings: { Networks: {} },
  ...change,
})

export const childContainer = (
  owner: string,
  name: string,
  change: Partial<ContainerSummary> = {},
) =>
  container({
    Id: `${owner[0]}${name}`,
    Names: [`/${name}_app`],
    Image: name,
    Command: 'run',
    Labels: { 'io.serfnode.child': name, 'io.serfnode.owner': owner, 'io.serfnode.node': 'gone-1' },
    ...change,
  })

/** An engine with these containers. `files` is keyed by container id and file name. */
export const fakeEngine = (
  containers: ContainerSummary[],
  files: Record<string, object | Error>,
  log = '',
) => ({
  async *logs(): AsyncGenerator<OutputChunk> {
    yield { stream: 'stderr', data: Buffer.from(log) }
  },
  listContainers: async ({ labels = [] as string[] } = {}) =>
    containers.filter(({ Labels }) => labels.every((label) => Object.hasOwn(Labels, label))),
  readText: async (container: string, path: string) => {
    const file = files[`${container} ${path.split('/').at(-1)}`]
    if (file instanceof Error) throw file
    return file && JSON.stringify(file)
  },
})
