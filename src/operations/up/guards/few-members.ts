import type { Specs } from '../adjust-specs.ts'
import { type UpVerdict, warning } from '../plan/verdict.ts'

/** The node deploys no more members than the cluster has hosts for. */
export const warnOfFewMembers = (up: {
  specs: Specs
  cluster: { hosts: readonly { left?: boolean | undefined }[] }
}): UpVerdict[] => {
  const hosts = Math.max(1, up.cluster.hosts.filter(({ left }) => !left).length)
  const short = Object.entries(up.specs).filter(([, spec]) => spec.members && spec.replicas > hosts)
  if (short.length === 0) return []
  const wanted = Math.max(...short.map(([, { replicas }]) => replicas))
  const names = short.map(([name]) => name).join(', ')
  return [
    warning(
      `each member of ${names} needs a host of its own, and the cluster has ${hosts} of ${wanted}, so fewer members run; after adding hosts, run up again`,
    ),
  ]
}
