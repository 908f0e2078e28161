// A key has no fallback: `up` refuses it while a host that does not know it is a member, even an absent one.
import { CommandError } from '../../../lib/command-error.ts'
import { isOlderThan } from '../../../spec/versions/is-older-than.ts'
import { listVersionedKeys } from '../../../spec/versions/versioned-keys.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { describeUpdates } from '../../hosts/refuse-older-hosts.ts'
import { isExcused, type KeyUse } from '../../legacy/up/released-keys.ts'
import type { Specs } from '../adjust-specs.ts'
import type { ClusterRequest } from '../observe/request.ts'
import { refusal, type UpVerdict } from '../plan/verdict.ts'

type Cluster = Pick<PlacementView, 'hosts' | 'replicas'>

export const refuseNewerSettings = (
  { project, settings, routes, cluster }: ClusterRequest,
  keys = listVersionedKeys(),
): UpVerdict[] => {
  // No key depends on the port, which the image may supply later.
  const drafts = [...routes.values()].flat().map((draft) => ({ port: 0, ...draft }))
  const used = keys.filter(
    ([, { inProject, inRoute }]) => inProject?.(settings) || drafts.some((it) => inRoute?.(it)),
  )
  return refuseUses(
    used.map(([, { key, since }]) => ({ key, since, project: project.name })),
    cluster,
  )
}

export const refuseNewerServiceKeys = (
  { project, specs, cluster }: { project: { name: string }; specs: Specs; cluster: Cluster },
  keys = listVersionedKeys(),
): UpVerdict[] => {
  const uses = Object.entries(specs).flatMap(([name, spec]) =>
    keys.flatMap(([, { key, since, inService }]) =>
      inService?.(spec) ? { key, since, project: project.name, service: { name, spec } } : [],
    ),
  )
  return refuseUses(uses, cluster)
}

export const refuseUses = (uses: readonly KeyUse[], { hosts, replicas }: Cluster): UpVerdict[] => {
  const findOlder = (use: KeyUse) =>
    hosts.filter((host) => isOlderThan(host, use.since) && !isExcused(host, use, replicas))
  const lines = uses.flatMap((use) => {
    const names = findOlder(use).map(({ name }) => name)
    if (names.length === 0) return []
    return `${use.service?.name ?? use.project} uses ${use.key}, but the Serfnode on ${names.join(', ')} is too old for that`
  })
  if (lines.length === 0) return []
  const hint = describeUpdates([...new Set(uses.flatMap(findOlder))])
  return [refusal(new CommandError('conflict', lines.join('\n'), { hint }))]
}
