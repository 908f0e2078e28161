import { readFile } from 'node:fs/promises'
import type { Docker } from './client.ts'
import type { ContainerSummary } from './container-types.ts'

/**
 * The id of the container whose network files are mounted here; undefined outside a container. Docker
 * mounts /etc/hosts and /etc/resolv.conf from `containers/ID`, and Podman from `overlay-containers/ID`.
 * The mount point must match exactly, since `-v /:/host` also exposes the files of other containers.
 */
export const parseContainerId = (mountinfo: string): string | undefined => {
  for (const networkFile of ['/etc/hosts', '/etc/resolv.conf', '/etc/hostname']) {
    for (const { root, mountPoint } of parseMounts(mountinfo)) {
      if (mountPoint !== networkFile) continue
      const id = /containers\/([0-9a-f]{64})\//.exec(root)?.[1]
      if (id !== undefined) return id
    }
  }
  return undefined
}

/**
 * Finds the container that this process runs in. With `--network container:NAME` it has the network
 * files of the other container, so its volumes decide between the two.
 */
export const findSelfContainer = (
  containers: readonly Pick<ContainerSummary, 'Id' | 'HostConfig' | 'Mounts'>[],
  mountinfo: string,
): string | undefined => {
  const id = parseContainerId(mountinfo)
  const mounts = parseMounts(mountinfo)
  const hasOurMounts = ({ Mounts }: Pick<ContainerSummary, 'Mounts'>): boolean =>
    Mounts.some(({ Name, Destination }) =>
      mounts.some(
        ({ root, mountPoint }) => mountPoint === Destination && root.includes(`/${Name}/`),
      ),
    )
  const networkOwner = containers.find(({ Id }) => Id === id)
  if (networkOwner && hasOurMounts(networkOwner)) return id
  const sharers = containers.filter(
    ({ HostConfig }) => HostConfig.NetworkMode === `container:${id}`,
  )
  return sharers.find(hasOurMounts)?.Id ?? id
}

/** The id of this process's container; undefined outside one. Exact only with the engine that runs it. */
export const getSelfContainerId = async (
  docker?: Pick<Docker, 'listContainers'>,
): Promise<string | undefined> => {
  const mountinfo = await readFile('/proc/self/mountinfo', 'utf8')
  const id = parseContainerId(mountinfo)
  if (id === undefined || !docker) return id
  return findSelfContainer(await docker.listContainers({ all: true }), mountinfo)
}

const parseMounts = (mountinfo: string): { root: string; mountPoint: string }[] =>
  mountinfo.split('\n').map((line) => {
    const [, , , root = '', mountPoint = ''] = line.split(' ')
    return { root, mountPoint }
  })
