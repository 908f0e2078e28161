// What `up` does while a host of the cluster has only the legacy network. Loaded only then.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { namesCapability } from '../../../spec/legacy/reason-sentences.ts'
import { findLegacyObstacles, toLegacySpec } from '../../../spec/legacy/shared-network-spec.ts'
import { NETWORKS_CAPABILITY } from '../../../spec/service/capabilities.ts'
import type { HostView, PlacementView } from '../../../views/placement-view.ts'
import { describeUpdates } from '../../hosts/refuse-older-hosts.ts'
import { throwIfAny } from '../../up/checks.ts'
import type { SpecConverter } from '../../up/service-specs.ts'

const LEGACY_LIMITS =
  "services are not isolated from each other or from other projects, internal networks reach out, subnets and fixed addresses are ignored, and programs do not see their clients' addresses"

/** `convert` is absent if the project has its networks already, and so keeps them. */
export const chooseForOldHosts = async (
  project: LoadedProject,
  oldHosts: readonly HostView[],
  cluster: PlacementView,
  host: Pick<HostClient, 'services'>,
): Promise<{ convert?: SpecConverter; warning: string }> => {
  const names = oldHosts.map(({ name }) => name).join(', ')
  const cause = `the Serfnode on ${names} is too old for Compose networks`
  const hint = describeUpdates(oldHosts)
  if (isRuledOutHere(project.name, cluster)) {
    throw new CommandError('conflict', `${project.name} has its own networks, but ${cause}`, {
      hint: `${hint}; or run this command on another host`,
    })
  }
  const services = await host.services()
  if (services.some((service) => service.project === project.name && service.networks))
    return { warning: `${cause}, so no service of ${project.name} can run there; ${hint}` }
  throwIfAny(
    project,
    findLegacyObstacles(project).map(({ path, message }) => ({
      path,
      message: `${message} cannot run while ${cause}; ${hint}`,
    })),
  )
  return {
    convert: toLegacySpec,
    warning: `${cause}, so ${project.name} runs on the one network that all projects share: ${LEGACY_LIMITS}; ${hint}, then run serfnode up again`,
  }
}

/**
 * An old node does not report a service's networks, but it names the placement constraint by which
 * they rule out its own host.
 */
const isRuledOutHere = (project: string, { self, replicas }: PlacementView): boolean =>
  replicas.some(
    (replica) =>
      replica.project === project && namesCapability(replica.unfit[self], NETWORKS_CAPABILITY),
  )
