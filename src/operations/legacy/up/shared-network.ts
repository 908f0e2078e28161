// Up to 1.0.0, for running hosts. Such a host has no Compose networks, so while it is a member, `up`
// puts projects on the one network that all of them share.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { namesCapability } from '../../../spec/legacy/reason-sentences.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { describeUpdates } from '../../hosts/refuse-older-hosts.ts'
import { refusal, refuseFindings, type UpVerdict, warning } from '../../up/plan/verdict.ts'
import type { SpecConverter } from '../../up/service-specs.ts'
import { findOldHosts } from './released-keys.ts'

const LEGACY_LIMITS =
  "services are not isolated from each other or from other projects, internal networks reach out, subnets and fixed addresses are ignored, and programs do not see their clients' addresses"

/** `convert` is absent if the project has its networks already, and so keeps them. */
export type SharedNetworkChoice = { convert?: SpecConverter; verdicts: readonly UpVerdict[] }

/** Undefined if all hosts have Compose networks. */
export const chooseBesideOldHosts = async (
  project: LoadedProject,
  cluster: PlacementView,
  host: Pick<HostClient, 'services'>,
): Promise<SharedNetworkChoice | undefined> => {
  const oldHosts = findOldHosts(cluster, project.name, '1.1.0')
  if (oldHosts.length === 0) return undefined
  const names = oldHosts.map(({ name }) => name).join(', ')
  const cause = `the Serfnode on ${names} is too old for Compose networks`
  const hint = describeUpdates(oldHosts)
  if (isRuledOutHere(project.name, cluster)) {
    const error = new CommandError(
      'conflict',
      `${project.name} has its own networks, but ${cause}`,
      {
        hint: [...hint, { text: 'or run this command on another host' }],
      },
    )
    return { verdicts: [refusal(error)] }
  }
  const services = await host.services()
  if (services.some((service) => service.project === project.name && service.networks))
    return {
      verdicts: [warning(`${cause}, so no service of ${project.name} can run there`, hint)],
    }
  const { findLegacyObstacles, toLegacySpec } = await import(
    '../../../spec/legacy/shared-network-spec.ts'
  )
  const obstacles = findLegacyObstacles(project).map(({ path, message }) => ({
    path,
    message: `${message} cannot run while ${cause}`,
    steps: hint,
  }))
  const text = `${cause}, so ${project.name} runs on the one network that all projects share: ${LEGACY_LIMITS}`
  const steps = [...hint, { text: 'then repeat this command' }]
  return {
    convert: toLegacySpec,
    verdicts: [...refuseFindings(project, obstacles), warning(text, steps)],
  }
}

/**
 * An old node does not report a service's networks, but it names the placement constraint by which
 * they rule out its own host.
 */
const isRuledOutHere = (project: string, { self, replicas }: PlacementView): boolean =>
  replicas.some(
    (replica) => replica.project === project && namesCapability(replica.unfit[self], 'networks'),
  )
