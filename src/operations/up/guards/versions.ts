// The rules of `up` for hosts of another version.

import { CommandError } from '../../../lib/command-error.ts'
import { VERSION } from '../../../lib/version.ts'
import type { ProjectSettings } from '../../../spec/service/project-settings.ts'
import type { Specs } from '../../../spec/service/service-spec.ts'
import { lacksCapability } from '../../../spec/versions/capabilities.ts'
import { isNewerVersion } from '../../../spec/versions/version-floor.ts'
import { listVersionedKeys } from '../../../spec/versions/versioned-keys.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { SERFNODE_IMAGE } from '../../base-image/base-image.ts'
import { buildIdentityOf } from '../../base-image/build-identity.ts'
import type { ObservedHostNode } from '../../hosts/host-node.ts'
import { describeUpdates } from '../../hosts/host-versions.ts'
import { lagsBehindImage } from '../../upgrade/plan-upgrade.ts'
import { refusal, type UpVerdict, warning } from './verdict.ts'

type KeyedUp = {
  project: { name: string }
  specs: Specs
  settings: Partial<ProjectSettings>
  cluster: Pick<PlacementView, 'hosts'>
}

/** A key has no fallback: it is refused while a host that does not know it is a member, even an absent one. */
export const refuseNewerKeys = (
  { project, specs, settings, cluster }: KeyedUp,
  keys = listVersionedKeys(),
): UpVerdict[] => {
  const uses = keys.flatMap(([capability, { key, inService, inProject }]) => {
    const hosts = cluster.hosts.filter((host) => !host.left && lacksCapability(host, capability))
    const users = Object.entries(specs).flatMap(([name, spec]) => (inService?.(spec) ? name : []))
    if (inProject?.(settings)) users.push(project.name)
    return hosts.length > 0 ? users.map((user) => ({ user, key, hosts })) : []
  })
  if (uses.length === 0) return []
  const lines = uses.map(
    ({ user, key, hosts }) =>
      `${user} uses ${key}, but the Serfnode on ${hosts.map(({ name }) => name).join(', ')} is too old for that`,
  )
  const hint = describeUpdates([...new Set(uses.flatMap(({ hosts }) => hosts))])
  return [refusal(new CommandError('conflict', lines.join('\n'), { hint }))]
}

const UPGRADE = [{ text: 'upgrade it with', command: 'serfnode upgrade' }]

export const warnOfOtherVersions = ({
  node: { container: node, tagged, isUpgradeDue },
  cluster: { self, hosts },
}: {
  node: Pick<ObservedHostNode, 'container' | 'tagged' | 'isUpgradeDue'>
  cluster: Pick<PlacementView, 'self' | 'hosts'>
}): UpVerdict[] => {
  const own = node ? buildIdentityOf(node).version : VERSION
  const older = hosts.filter(
    ({ id, left, version = '' }) =>
      !left && isNewerVersion(VERSION, version) && !(isUpgradeDue && id === self),
  )
  return [
    isNewerVersion(own, VERSION) &&
      warning(
        `this command is Serfnode ${VERSION}, and the host stays at ${own}; upgrade the command`,
      ),
    node &&
      own === VERSION &&
      !isUpgradeDue &&
      lagsBehindImage({ node, tagged }) &&
      warning(
        `the image ${SERFNODE_IMAGE} has changed since the node of this host was started`,
        UPGRADE,
      ),
    older.length > 0 &&
      warning(
        `the Serfnode on ${older.map(({ name }) => name).join(', ')} is older than ${VERSION}`,
        UPGRADE,
      ),
  ].filter((verdict) => typeof verdict === 'object')
}
