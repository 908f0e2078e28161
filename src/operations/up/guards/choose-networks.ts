// Decides from the state of the cluster and of this engine how a project's services are connected.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { findHostNode } from '../../../connect/nodes/find-host.ts'
import type { DockerNetwork } from '../../../drivers/docker/api/networks.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { LABEL } from '../../../runtime/labels.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import {
  findNetworkWarnings,
  findScopeProblems,
} from '../../../spec/compose/networks/check-networks.ts'
import type {
  ExistingNetwork,
  ExistingNetworks,
} from '../../../spec/compose/networks/network-definition.ts'
import { locateFinding } from '../../../spec/compose/parse/context.ts'
import { toServiceSpec } from '../../../spec/compose/service-spec.ts'
import { NETWORKS_CAPABILITY } from '../../../spec/service/capabilities.ts'
import { HOST_BINDING_OPTION } from '../../../spec/service/host-ports.ts'
import { formatProblem } from '../../../spec/yaml/config-error.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { findHostsWithout } from '../../hosts/check-capabilities.ts'
import { isComposeContainer } from '../../take-over/compose-containers.ts'
import { assertExternalsExist, throwIfAny } from '../checks.ts'
import type { SpecConverter } from '../service-specs.ts'

export type NetworkChoice = { convert: SpecConverter; warnings: readonly string[] }

/** Fails before a node is started whose cluster would be empty, and so could have no network. */
export const checkNetworksWithoutNode = async (
  docker: Docker,
  project: ComposeProject,
  env: NodeJS.ProcessEnv,
): Promise<void> => {
  if (!Object.values(project.networks ?? {}).some(({ external }) => external)) return
  if (env['PEER'] || env['SERFNODE_CLUSTER'] || (await findHostNode(docker))) return
  assertExternalsExist(project, 'networks', await readLocalNetworks(docker, project))
}

export const chooseNetworks = async (
  project: LoadedProject,
  cluster: PlacementView,
  host: Pick<HostClient, 'services'> & { docker: NetworkReader },
): Promise<NetworkChoice> => {
  const oldHosts = findHostsWithout(NETWORKS_CAPABILITY, cluster, project.name)
  const local = await readLocalNetworks(host.docker, project)
  const warnings: string[] = []
  if (oldHosts.length > 0) {
    const { chooseForOldHosts } = await import('../../legacy/up/shared-network.ts')
    const { convert, warning } = await chooseForOldHosts(project, oldHosts, cluster, host)
    warnings.push(warning)
    if (convert) {
      assertExternalsExist(project, 'networks', local)
      return { convert, warnings }
    }
  }
  const { networks: shared = [] } = cluster
  assertExternalsExist(project, 'networks', [...local, ...shared])
  const existingNetworks = findExistingNetworks(project, shared, local)
  throwIfAny(project, findScopeProblems(project, existingNetworks))
  const { inactiveServices, locate } = project.source
  const findings = [
    ...findNetworkWarnings(project, existingNetworks),
    ...Object.entries(project.networks ?? {}).flatMap(([key, { name, external }]) =>
      !external && existingNetworks.has(name)
        ? { path: ['networks', key], message: describeForeign(name) }
        : [],
    ),
  ]
  return {
    convert: (resolved, name, inputs) =>
      toServiceSpec(resolved, name, { ...inputs, existingNetworks, inactiveServices }),
    warnings: [
      ...warnings,
      ...findings.map((found) => formatProblem(locateFinding(found, locate))),
    ],
  }
}

const describeForeign = (name: string): string =>
  `Serfnode did not make the network ${name}, so it is used as it is, and keeps its services on this host; set external: true if that is intended, or give the network another name`

type NetworkReader = Pick<Docker, 'listNetworks' | 'listContainers'>

/** `isTaken`: Serfnode did not make it, and it is not one that Compose leaves to this project. */
type LocalNetwork = Omit<ExistingNetwork, 'scope'> & { name: string; isTaken: boolean }

/** The project's networks that this engine has. An external one may be named by its id. */
const readLocalNetworks = async (
  docker: NetworkReader,
  { name: project, networks = {} }: ComposeProject,
): Promise<LocalNetwork[]> => {
  if (Object.keys(networks).length === 0) return []
  const listed = await docker.listNetworks()
  const isTaken = async ({ Name, Labels }: DockerNetwork): Promise<boolean> => {
    if (LABEL.network in Labels) return false
    if (!('com.docker.compose.network' in Labels)) return true
    const containers = await docker.listContainers({ all: true })
    return containers.some(
      (each) =>
        Object.hasOwn(each.NetworkSettings.Networks, Name) && !isComposeContainer(each, project),
    )
  }
  const found = await Promise.all(
    Object.values(networks).map(async ({ name, external }) => {
      const network = listed.find(({ Name, Id }) => Name === name || (external && Id === name))
      if (!network) return []
      const { Internal: internal, Options } = network
      const hostBinding = Options?.[HOST_BINDING_OPTION]
      return { name, internal, hostBinding, isTaken: !external && (await isTaken(network)) }
    }),
  )
  return found.flat()
}

/** The cluster's network wins over a local one of the same name: its other users are on it. */
const findExistingNetworks = (
  { networks = {} }: ComposeProject,
  shared: NonNullable<PlacementView['networks']>,
  local: readonly LocalNetwork[],
): ExistingNetworks =>
  new Map(
    Object.values(networks).flatMap(({ name, external }): [string, ExistingNetwork][] => {
      const inCluster = shared.find((network) => network.name === name)
      if (inCluster) {
        const { internal, host_binding_ipv4: hostBinding } = inCluster
        return external ? [[name, { scope: 'cluster', internal, hostBinding }]] : []
      }
      const here = local.find((network) => network.name === name)
      return here && (external || here.isTaken) ? [[name, { ...here, scope: 'host' }]] : []
    }),
  )
