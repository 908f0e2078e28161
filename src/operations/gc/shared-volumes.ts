import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { runHelper } from '../../drivers/docker/helpers/lifecycle.ts'
import { type ContainerLogLine, logLines } from '../../drivers/docker/log-lines.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { isAnonymousVolume, LABEL } from '../../runtime/labels.ts'
import { findLeftoverVolumes } from '../../runtime/volumes/leftover-volumes.ts'
import { SHARED_DIR } from '../../runtime/volumes/owned-volumes.ts'
import type { CollectableVolume } from './leftover-volumes.ts'

type VolumeInspector = Pick<
  Docker,
  'listVolumes' | 'listImages' | 'createContainer' | 'startContainer' | 'logs' | 'removeContainer'
>

const SCRIPT = embedScript('./read-parent-files.sh', import.meta.url)
const TIMEOUT_MS = 60_000

/**
 * Finds the /serfnode volumes of nodes that no longer exist. `docker rm -f` leaves them behind, and
 * only their content shows whose they were.
 */
export const findLeftoverSharedVolumes = async (
  docker: VolumeInspector,
): Promise<CollectableVolume[]> => {
  // Marker volumes are never mounted, so they are among the dangling ones.
  const dangling = await docker.listVolumes({ dangling: true })
  const marked = new Set(findLeftoverVolumes(dangling).map(({ name }) => name))
  const candidates = dangling
    .map(({ Name }) => Name)
    .filter((name) => isAnonymousVolume(name) && !marked.has(name))
  const [image] = candidates.length > 0 ? await docker.listImages({ labels: [LABEL.image] }) : []
  if (!image) return []
  const lines = await readParentFiles(docker, image.Id, candidates)
  return lines.flatMap(({ text }) => {
    const space = text.indexOf(' ')
    const volume = candidates[Number(text.slice(0, space))]
    const parent = parseParent(text.slice(space))
    if (volume === undefined || !parent) return []
    return { ...parent, volume, target: SHARED_DIR, isAwaited: false, markers: [] }
  })
}

const readParentFiles = async (
  docker: VolumeInspector,
  image: string,
  volumes: readonly string[],
): Promise<ContainerLogLine[]> => {
  const config: ContainerCreate = {
    Image: image,
    Entrypoint: ['sh', '-c', SCRIPT],
    Labels: { [LABEL.helper]: 'reading' },
    HostConfig: {
      NetworkMode: 'none',
      Mounts: volumes.map((name, index) => {
        return { Type: 'volume', Source: name, Target: `/volumes/${index}`, ReadOnly: true }
      }),
      // Cover the image's own volume, or this container would leave one behind too.
      Tmpfs: { [SHARED_DIR]: 'size=4k' },
    },
  }
  return runHelper(docker, { config }, async (id) => {
    const lines: ContainerLogLine[] = []
    const signal = deadlineSignal(TIMEOUT_MS)
    for await (const line of logLines(docker.logs(id, { follow: true, signal }))) lines.push(line)
    return lines
  })
}

/** parent.json does not name the cluster. */
const parseParent = (text: string): { node: string; cluster: string } | undefined => {
  try {
    return { node: String(JSON.parse(text).inspect.Name).slice(1), cluster: '' }
  } catch {
    // The file belongs to another program.
    return undefined
  }
}
