// Until the first `up` with its volume, only Serfnode's own containers are kept from a converted folder.
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { LABEL } from '../../../runtime/labels.ts'
import { readFingerprint } from '../../../runtime/volumes/copies/read-folder.ts'
import {
  awaitsUp,
  type FolderConversion,
  folderName,
} from '../../../spec/service/folder-conversion.ts'
import { openHostAccess, type VolumeCluster } from '../host-access.ts'

/** Why the folder has to be copied again. */
export const explainStaleness = async (
  cluster: VolumeCluster,
  conversion: FolderConversion,
): Promise<string | undefined> => {
  const { host, source, volume, fingerprint } = conversion
  const { hosts, volumes = [] } = cluster.placement
  if (!awaitsUp(conversion) || !hosts.some(({ id }) => id === host)) return undefined
  const access = await openHostAccess(cluster, host)
  const hasMoved = volumes.some((each) => each.name === volume && each.host !== host)
  if (!hasMoved && !(await inspectVolumeIfExists(access.docker, volume))?.Labels[LABEL.handover])
    return `the volume ${volume} is gone from ${access.name}`
  const current = (await readFingerprint(access, source, cluster.local.signal)) ?? fingerprint
  return current === fingerprint
    ? undefined
    : `${folderName(conversion)} on ${access.name} has changed since it was copied to the volume ${volume}`
}
