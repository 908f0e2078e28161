// A key has no fallback: `up` refuses it while a host that does not know it is a member, even an absent one.
import { CommandError } from '../../../lib/command-error.ts'
import { lacksCapability } from '../../../spec/versions/capabilities.ts'
import { listVersionedKeys } from '../../../spec/versions/versioned-keys.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { describeUpdates } from '../../hosts/host-versions.ts'
import type { Specs } from '../specs.ts'
import { refusal, type UpVerdict } from './verdict.ts'

export const refuseNewerKeys = (
  { specs, cluster }: { specs: Specs; cluster: Pick<PlacementView, 'hosts'> },
  keys = listVersionedKeys(),
): UpVerdict[] => {
  const uses = Object.entries(specs).flatMap(([service, spec]) =>
    keys.flatMap(([capability, { key, inService }]) => {
      const hosts = cluster.hosts.filter((host) => !host.left && lacksCapability(host, capability))
      return hosts.length > 0 && inService(spec) ? { service, key, hosts } : []
    }),
  )
  if (uses.length === 0) return []
  const lines = uses.map(
    ({ service, key, hosts }) =>
      `${service} uses ${key}, but the Serfnode on ${hosts.map(({ name }) => name).join(', ')} is too old for that`,
  )
  const hint = describeUpdates([...new Set(uses.flatMap(({ hosts }) => hosts))])
  return [refusal(new CommandError('conflict', lines.join('\n'), { hint }))]
}
