// What `leave` removes beyond what the last `down` does.
import { isNode } from '../../../connect/nodes/nodes.ts'
import type { ContainerSummary, Docker } from '../../../drivers/docker/client.ts'
import { removeHelper } from '../../../drivers/docker/helpers/lifecycle.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { DEFAULT_GRACE_S, ignoreNotFound } from '../../../runtime/remove-container.ts'
import { listNetworkHelpers } from '../../../runtime/replicas/stop-host.ts'
import { removeStaleMarkers } from '../../../runtime/volumes/leftover-volumes.ts'
import { removeVolumeIfFree } from '../../../runtime/volumes/remove-volume.ts'
import { parseCopyName } from '../../../spec/service/volume-copies.ts'
import { TAKE_OVER_HELPER } from '../../take-over/compose-containers.ts'

/** These have no owner's label, and may be at work for a node of the user's. */
const NODE_HELPERS = ['after', 'founding', 'lock', 'reading']

/** With the image's `/alias`, this command runs in such a container, which ends with it. */
export const COMMAND_HELPER = 'cli'

/** Removes one-off containers, helpers and working copies. The node and its replicas must be gone. */
export const sweepHost = async (docker: Docker): Promise<void> => {
  const containers = await docker.listContainers({ all: true })
  // They are removed later, after their rules.
  const networking = (await listNetworkHelpers(docker)).map(({ Id }) => Id)
  for (const { Id, Labels } of containers) {
    const isOneOff = LABEL.oneOff in Labels
    if (isOneOff) await ignoreNotFound(docker.stopContainer(Id, { timeoutS: DEFAULT_GRACE_S }))
    if (isOneOff || (isHostHelper(Labels, containers) && !networking.includes(Id)))
      await removeHelper(docker, Id)
  }
  const volumes = await docker.listVolumes()
  await removeStaleMarkers(docker, volumes, new Set())
  const names = volumes.map(({ Name }) => Name)
  for (const name of names) {
    const { role, volume = '' } = parseCopyName(name) ?? {}
    if ((role === 'stage' || role === 'export') && names.includes(volume))
      await removeVolumeIfFree(docker, name)
  }
}

const isHostHelper = (
  labels: ContainerSummary['Labels'],
  all: readonly ContainerSummary[],
): boolean => {
  const { [LABEL.helper]: purpose, [LABEL.owner]: owner } = labels
  // Only the journal of an unfinished take-over can give Compose its containers back.
  if (purpose === undefined || purpose === TAKE_OVER_HELPER) return false
  if (purpose === COMMAND_HELPER) return false
  if (owner !== undefined) return !all.some(({ Id }) => Id === owner)
  return !(
    NODE_HELPERS.includes(purpose) && all.some((each) => LABEL.image in each.Labels && isNode(each))
  )
}
