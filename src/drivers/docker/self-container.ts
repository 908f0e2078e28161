import { readFile } from 'node:fs/promises'
import type { Docker } from './client.ts'
import type { ContainerSummary } from './container-types.ts'

/**
 * The id of the container whose network files are mounted here, undefined outside one. Docker mounts its own
 * /etc/hosts and /etc/resolv.conf over the image's, from `containers/ID`, and Podman from
 * `overlay-containers/ID`. The mount point has to be exactly these, since `-v /:/host` brings the files
 * of other containers into view.
 */
export const parseContainerId = (mountinfo: string): string | undefined => {
  for (const wanted of ['/etc/hosts', '/etc/resolv.conf', '/etc/hostname']) {
    for (const { root, mountPoint } of mountsIn(mountinfo)) {
      if (mountPoint !== wanted) continue
      const id = /containers\/([0-9a-f]{64})\//.exec(root)?.[1]
      if (id !== undefined) return id
    }
  }
  return undefined
}

/**
 * Which of the engine's containers this is. With `--network container:NAME`, a container has the network files
 * of the other one. Then its own volumes show which of the two it is.
 */
export const findSelfContainer = (
  all: readonly Pick<ContainerSummary, 'Id' | 'HostConfig' | 'Mounts'>[],
  mountinfo: string,
): string | undefined => {
  const id = parseContainerId(mountinfo)
  const mounts = mountsIn(mountinfo)
  const isHere = ({ Mounts }: Pick<ContainerSummary, 'Mounts'>): boolean =>
    Mounts.some(({ Name, Destination }) =>
      mounts.some(
        ({ root, mountPoint }) => mountPoint === Destination && root.includes(`/${Name}/`),
      ),
    )
  const lender = all.find(({ Id }) => Id === id)
  if (lender && isHere(lender)) return id
  const borrowers = all.filter(({ HostConfig }) => HostConfig.NetworkMode === `container:${id}`)
  return borrowers.find(isHere)?.Id ?? id
}

/** The id of the own container, undefined outside one; exact only with the engine that runs it. */
export const getSelfContainerId = async (
  docker?: Pick<Docker, 'listContainers'>,
): Promise<string | undefined> => {
  const mountinfo = await readFile('/proc/self/mountinfo', 'utf8')
  const id = parseContainerId(mountinfo)
  if (id === undefined || !docker) return id
  return findSelfContainer(await docker.listContainers({ all: true }), mountinfo)
}

const mountsIn = (mountinfo: string): { root: string; mountPoint: string }[] =>
  mountinfo.split('\n').map((line) => {
    const [, , , root = '', mountPoint = ''] = line.split(' ')
    return { root, mountPoint }
  })
