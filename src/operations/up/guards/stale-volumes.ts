// Until the first `up` with its volume, only Serfnode's own containers are kept from a converted folder.
import { CommandError } from '../../../lib/command-error.ts'
import { type FolderConversion, toConvertStep } from '../../../spec/service/folder-conversion.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import type { Specs } from '../adjust-specs.ts'
import { refusal, type UpVerdict } from '../plan/verdict.ts'

export type StaleVolume = { conversion: FolderConversion; reason: string }

export const observeStaleVolumes = async (
  specs: Specs,
  { host, cluster }: ClusterConnection,
): Promise<StaleVolume[]> => {
  const mounted = Object.values(specs).flatMap(({ placement }) => placement.volumes)
  const stale: StaleVolume[] = []
  for (const conversion of cluster.custody?.conversions ?? []) {
    if (!mounted.includes(conversion.volume)) continue
    const { explainStaleness } = await import('../../volumes/convert/stale-volumes.ts')
    const reason = await explainStaleness({ local: host, placement: cluster }, conversion)
    if (reason) stale.push({ conversion, reason })
  }
  return stale
}

export const refuseStaleVolumes = (up: { staleVolumes: readonly StaleVolume[] }): UpVerdict[] =>
  up.staleVolumes.map(({ conversion, reason }) => {
    const hint = [toConvertStep('copy the folder again', conversion)]
    return refusal(new CommandError('conflict', reason, { hint }))
  })
