// Looks at a machine after `leave`, so that the command reports what is there and not what should be.

import { STATE_DIR } from '../../../cluster/secret/secret-file.ts'
import { primaryContainerName } from '../../../connect/nodes/nodes.ts'
import type { ContainerInspect, Docker } from '../../../drivers/docker/client.ts'
import { describeError } from '../../../lib/errors.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { runAttachedHelper } from '../../../runtime/attached-helper.ts'
import { HOST_NODE, LABEL } from '../../../runtime/labels.ts'
import { listExistingPaths, toMount } from '../../../runtime/mounts/existing-paths.ts'
import { MANAGED_ROOT } from '../../../runtime/mounts/managed-root.ts'
import { PATH_HELPER } from '../../../runtime/mounts/path-helper.ts'
import { SERFNODE_IMAGE } from '../../base-image/base-image.ts'
import type { OperationContext } from '../../context.ts'
import type { ClusterFacts } from '../bound-to-host.ts'
import { type KeptData, listKeptData } from './kept-data.ts'
import { COMMAND_HELPER } from './sweep-host.ts'

const TIMEOUT_MS = 60_000

/** Warns of what should be gone, and resolves to the data. `node` is the one that was removed. */
export const inspectRemains = async (
  docker: Docker,
  { node, facts }: { node?: ContainerInspect | undefined; facts?: ClusterFacts | undefined },
  { err, signal }: OperationContext,
): Promise<KeptData[]> => {
  const [containers, volumes] = await Promise.all([
    docker.listContainers({ all: true }),
    docker.listVolumes(),
  ])
  const ours = containers
    .filter(({ Labels }) => LABEL.image in Labels && Labels[LABEL.helper] !== COMMAND_HELPER)
    .map(primaryContainerName)
  if (ours.length > 0)
    warn(
      err,
      `containers of a Serfnode image stay, and a node among them keeps its cluster's secret: ${ours.join(', ')}`,
    )
  const state = node?.Mounts.find(({ Destination }) => Destination === STATE_DIR)
  const secret =
    state?.Type === 'bind'
      ? state.Source
      : volumes.find(({ Name }) => Name === (state?.Name ?? HOST_NODE))?.Name
  if (secret)
    warn(
      err,
      `the ${state?.Type === 'bind' ? 'folder' : 'volume'} ${secret} still has the cluster's secret and records; delete it on that machine`,
    )
  const folders = await listProjectFolders(docker, node?.Image ?? SERFNODE_IMAGE, signal).catch(
    (error: unknown) => {
      signal.throwIfAborted()
      warn(
        err,
        `${MANAGED_ROOT} may have data folders, but cannot be listed: ${describeError(error)}`,
      )
      return []
    },
  )
  // A volume that another container mounts, and of which the cluster knew nothing, is not ours to list.
  const mounted = containers.flatMap(({ Mounts }) => Mounts.map(({ Name }) => Name))
  const isKnown = (name: string) => facts?.placement.volumes?.some((each) => each.name === name)
  const own = volumes.filter(({ Name }) => isKnown(Name) || !mounted.includes(Name))
  return listKeptData({ volumes: own, folders, facts })
}

const listProjectFolders = async (
  docker: Docker,
  image: string,
  signal: AbortSignal,
): Promise<string[]> => {
  if ((await listExistingPaths(docker, [MANAGED_ROOT], image)).length === 0) return []
  const mount = toMount(MANAGED_ROOT)
  const host = { Mounts: [mount], CapAdd: ['DAC_OVERRIDE'] }
  const helper = { purpose: PATH_HELPER, image, command: ['ls', mount.Target], host }
  const names = await runAttachedHelper(docker, helper, deadlineSignal(TIMEOUT_MS, signal))
  return names.split('\n').flatMap((name) => (name ? `${MANAGED_ROOT}/${name}` : []))
}
