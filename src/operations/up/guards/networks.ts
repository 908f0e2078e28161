// Decides from the state of the cluster and of this engine how a project's services are connected.

import type { DockerNetwork } from '../../../drivers/docker/api/networks.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { LABEL } from '../../../runtime/labels.ts'
import type { ServiceInputs } from '../../../spec/compose/assemble-spec.ts'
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
import { HOST_BINDING_OPTION } from '../../../spec/service/host-ports.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { formatProblem } from '../../../spec/yaml/config-error.ts'
import { isComposeContainer } from '../../take-over/compose-containers.ts'
import type { ClusterRequest } from '../request.ts'
import { nameHost, refuseMissingExternals } from '../request.ts'
import { refuseFindings, type UpVerdict, warning } from './verdict.ts'

type NetworkedUp = Pick<ClusterRequest, 'narrowed' | 'cluster'> & {
  networks: readonly LocalNetwork[]
}

export const checkNetworks = (up: NetworkedUp): UpVerdict[] => {
  const { narrowed: project, cluster, networks } = up
  const known = [...networks, ...(cluster.networks ?? [])]
  const existing = findExistingNetworks(up)
  const findings = [
    ...findNetworkWarnings(project, existing),
    ...Object.entries(project.networks ?? {}).flatMap(([key, { name, external }]) =>
      !external && existing.has(name)
        ? { path: ['networks', key], message: describeForeign(name) }
        : [],
    ),
  ]
  return [
    ...refuseMissingExternals(project, 'networks', known, () => nameHost(cluster)),
    ...refuseFindings(project, findScopeProblems(project, existing)),
    ...findings.map((found) => warning(formatProblem(locateFinding(found, project.source.locate)))),
  ]
}

export const chooseConverter = (up: NetworkedUp): SpecConverter => {
  const existingNetworks = findExistingNetworks(up)
  const { inactiveServices } = up.narrowed.source
  return (project, name, inputs) =>
    toServiceSpec(project, name, { ...inputs, existingNetworks, inactiveServices })
}

const describeForeign = (name: string): string =>
  `Serfnode did not make the network ${name}, so it is used as it is, and keeps its services on this host; set external: true if that is intended, or give the network another name`

type NetworkReader = Pick<Docker, 'listNetworks' | 'listContainers'>

/** `isTaken`: Serfnode did not make it, and it is not one that Compose leaves to this project. */
export type LocalNetwork = Omit<ExistingNetwork, 'scope'> & { name: string; isTaken: boolean }

/** The project's networks that this engine has. An external one may be named by its id. */
export const readLocalNetworks = async (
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
const findExistingNetworks = ({
  narrowed: { networks = {} },
  cluster: { networks: shared = [] },
  networks: local,
}: NetworkedUp): ExistingNetworks =>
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

// The first `up` closes a service that 1.18.0 has left open to all. It must not cut off a caller by surprise.

/** By service: the projects, and `nodes`, that call it although its file does not say so. */
export type CutCallers = ReadonlyMap<string, readonly string[]>

/** Undefined if the file does not say. */
export const findCallers = (project: ComposeProject, name: string): string[] | undefined =>
  project.services[name]?.['x-serfnode']?.reachable_from ?? project['x-serfnode']?.reachable_from

export const refuseCutCallers = (up: {
  project: Pick<LoadedProject, 'source'>
  cutCallers: CutCallers
}): UpVerdict[] =>
  refuseFindings(
    up.project,
    [...up.cutCallers].map(([name, callers]) => ({
      path: ['services', name],
      message: [
        `this up would cut ${callers.join(' and ')} off from ${name}, because a service now has to name who may call it from outside its networks`,
        `to keep that, give ${name}: x-serfnode: { reachable_from: [${callers.join(', ')}] }`,
        'to close it, write reachable_from: []',
        'at the top level of the file, the key holds for all services',
      ].join('\n'),
    })),
  )

export type SpecConverter = (
  project: LoadedProject,
  name: string,
  inputs: ServiceInputs,
) => ServiceSpec
