import type { Docker } from '../../drivers/docker/client.ts'
import { type ContainerLogLine, logLines } from '../../drivers/docker/log-lines.ts'
import { isAnonymousVolume, LABEL } from '../../runtime/labels.ts'
import { findLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import { SHARED_DIR } from '../../runtime/volumes/owned-volumes.ts'
import type { LeftOver } from './leftover-volumes.ts'

type Asked = Pick<
  Docker,
  'listVolumes' | 'listImages' | 'createContainer' | 'startContainer' | 'logs' | 'removeContainer'
>

/** Prints the number of each volume with such files, and what they tell of the node, which is one line. */
const SCRIPT =
  'cd /looked-at; for at in *; do if [ -f "$at/parent.json" ]; then echo "$at $(cat "$at/parent.json")"; fi; done'
const LOOK_MS = 60_000

/**
 * Volumes in which nodes that are gone had shared files with their children. `docker rm -f` leaves them, and
 * nothing but their content tells whose they are.
 */
export const findLeftoverSharedVolumes = async (docker: Asked): Promise<LeftOver[]> => {
  // Notes are among them: no container has one.
  const dangling = await docker.listVolumes({ dangling: true })
  const noted = new Set(findLeftoverVolumes(dangling).map(({ name }) => name))
  const unknown = dangling
    .map(({ Name }) => Name)
    .filter((name) => isAnonymousVolume(name) && !noted.has(name))
  const [image] = unknown.length > 0 ? await docker.listImages({ labels: [LABEL.image] }) : []
  if (!image) return []
  const lines = await lookInto(docker, image.Id, unknown)
  return lines.flatMap(({ text }) => {
    const at = text.indexOf(' ')
    const volume = unknown[Number(text.slice(0, at))]
    const parent = parentIn(text.slice(at))
    if (volume === undefined || !parent) return []
    return { ...parent, volume, target: SHARED_DIR, isAwaited: false, notes: [] }
  })
}

const lookInto = async (
  docker: Asked,
  image: string,
  volumes: readonly string[],
): Promise<ContainerLogLine[]> => {
  const { Id } = await docker.createContainer('', {
    Image: image,
    Entrypoint: ['sh', '-c', SCRIPT],
    Labels: { [LABEL.helper]: 'reading' },
    HostConfig: {
      NetworkMode: 'none',
      Mounts: volumes.map((name, at) => {
        return { Type: 'volume', Source: name, Target: `/looked-at/${at}`, ReadOnly: true }
      }),
      // Its own volume would be left behind.
      Tmpfs: { [SHARED_DIR]: 'size=4k' },
    },
  })
  try {
    await docker.startContainer(Id)
    const lines: ContainerLogLine[] = []
    const signal = AbortSignal.timeout(LOOK_MS)
    for await (const line of logLines(docker.logs(Id, { follow: true, signal }))) lines.push(line)
    return lines
  } finally {
    // Not with its volumes: Podman would take those that are looked at.
    await docker.removeContainer(Id, { force: true })
  }
}

/** Its cluster is not in there. */
const parentIn = (text: string): { node: string; cluster: string } | undefined => {
  try {
    return { node: String(JSON.parse(text).inspect.Name).slice(1), cluster: '' }
  } catch {
    // Of another program.
    return undefined
  }
}
