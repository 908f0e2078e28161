// The anonymous volumes of a replica that has an outcome, when its container goes.

import { replicaKeyOfId } from '../../../lib/replica-key.ts'
import type { RuntimeDocker } from '../../docker.ts'
import { LABEL } from '../../labels.ts'
import type { ObservedContainer } from '../../observed-container.ts'
import { stopAndRemoveContainer } from '../../remove-container.ts'
import { removeAnchors } from '../../volumes/anchors/anchor-container.ts'
import { findLeftoverVolumes, markLeftoverVolumes } from '../../volumes/leftover-volumes.ts'
import { removeVolumeIfFree } from '../../volumes/remove-volume.ts'
import type { Outcome } from './outcome.ts'

/** Somebody has removed the container. The markers let the replica's next one find its volumes. */
export const markOutcomeVolumes = (
  docker: RuntimeDocker,
  { containerId = '', taskId, since, volumes }: Outcome,
  scope: string,
): Promise<void> =>
  markLeftoverVolumes(
    docker,
    {
      id: containerId,
      labels: { [LABEL.replica]: taskId },
      status: 'exited',
      finishedAt: since,
      ownedVolumes: volumes,
    },
    { scope },
  )

/** With `volumes`, also removes those that earlier containers of the replica have left. */
export const removeReplica = async (
  docker: RuntimeDocker,
  { key, volumes }: { key: string; volumes?: boolean | undefined },
  containers: readonly ObservedContainer[],
  scope: string,
): Promise<void> => {
  for (const container of containers) {
    const owned = container.ownedVolumes.map(({ name }) => name)
    if (volumes) await removeAnchors(docker, ({ volume }) => owned.includes(volume))
    await stopAndRemoveContainer(docker, container, { scope, volumes: volumes ? 'remove' : 'keep' })
  }
  if (!volumes) return
  for (const left of findLeftoverVolumes(await docker.listVolumes())) {
    if (left.scope !== scope || replicaKeyOfId(left.child ?? '') !== key) continue
    await removeAnchors(docker, ({ volume }) => volume === left.name)
    await removeVolumeIfFree(docker, left.name)
    await removeVolumeIfFree(docker, left.marker)
  }
}
