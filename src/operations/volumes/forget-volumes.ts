import type { HostClient } from '../../connect/api/host-client.ts'
import type { VolumeView } from '../../views/volume-view.ts'

/** Tells the cluster that the user agrees to empty volumes in place of these. */
export const forgetVolumes = async (
  client: HostClient,
  isSelected: (volume: VolumeView) => boolean,
): Promise<void> => {
  const { volumes = [] } = await client.hosts()
  const selected = volumes.filter(isSelected).map(({ host, name }) => ({ host, name }))
  if (selected.length > 0) await client.post('/v1/volumes/forget', { volumes: selected })
}
