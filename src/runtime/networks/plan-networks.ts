// Compares the desired Docker networks with the engine's, and decides which to create and which to
// remove. A network cannot be changed, so an outdated one is emptied and recreated. Pure.
import type { DockerNetwork, IpamConfig } from '../../drivers/docker/api/networks.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { isCidr, overlaps } from '../../lib/ip.ts'
import { parseReplicaId } from '../../lib/replica-key.ts'
import { LABEL } from '../labels.ts'
import { COMPOSE_PROJECT_LABEL, type DesiredNetwork } from './desired-networks.ts'

export type EngineNetworks = {
  networks: readonly DockerNetwork[]
  /** All containers of the engine, whoever has created them. */
  containers: readonly ContainerSummary[]
}

export type NetworkStep =
  | { type: 'create'; name: string; desired: DesiredNetwork }
  /** `successor`: the name of the desired network that waits for this. */
  | { type: 'remove'; name: string; id: string; successor?: string | undefined }

/** What a replica's next container would wait for, besides the network that is being replaced. */
export type StartBlocker = 'image' | 'network' | 'router'

export type NetworkPlan = {
  steps: NetworkStep[]
  /** The desired networks that do not exist as desired, each with what prevents that, if anything. */
  pending: Map<string, string | undefined>
  /** Those of `pending` that wait for the router to work, or to leave an old network. */
  awaitsRouter: Set<string>
  /** By name: the ids of our networks that stay. The router must leave all others. */
  kept: Map<string, string>
  /** The ids of the replicas' containers that must go, because their network is being replaced. */
  evicted: Set<string>
}

export const planNetworks = (
  desired: readonly DesiredNetwork[],
  engine: EngineNetworks,
  /** Whether the cluster state has arrived that says what this project needs. */
  isKnownProject: (project: string) => boolean,
  findStartBlocker: (replicaId: string) => StartBlocker | undefined,
): NetworkPlan => {
  const plan: NetworkPlan = {
    steps: [],
    pending: new Map(),
    awaitsRouter: new Set(),
    kept: new Map(),
    evicted: new Set(),
  }
  const successors = new Map<DockerNetwork, string>()
  const byName = new Map(desired.map((network) => [network.name, network]))
  const obsolete = engine.networks.filter(
    (network) =>
      isOurs(network) &&
      !desired.some((each) => isAsDesired(network, each)) &&
      isKnownProject(network.Labels[COMPOSE_PROJECT_LABEL] ?? ''),
  )
  const leaving = new Set(
    obsolete.filter(
      (network) => !byName.has(network.Name) && !hasServiceContainers(network, engine),
    ),
  )
  // Helpers, such as the router, leave when we ask them to. So do replicas, unless they are left alone.
  const willLeave = ({ Labels }: ContainerSummary): boolean => {
    const replicaId = Labels[LABEL.replica]
    return replicaId ? isKnownProject(parseReplicaId(replicaId).project) : LABEL.helper in Labels
  }

  for (const [name, last] of byName) {
    // While its services disagree, a network stays as any of them wants it.
    const variants = desired.filter((each) => each.name === name)
    if (variants.some((each) => engine.networks.some((network) => isAsDesired(network, each))))
      continue
    const wanted = variants.find(({ problem }) => problem === undefined) ?? last
    const obstacles = [
      ...engine.networks.filter(({ Name }) => Name === name),
      ...obsolete.filter((network) => sharesAddresses(network, wanted)),
    ]
    const [problem] = obstacles.flatMap(
      (network) => whyItMustStay(network, wanted, membersOf(network, engine), willLeave) ?? [],
    )
    plan.pending.set(name, wanted.problem ?? problem)
    if (plan.pending.get(name) !== undefined) continue
    const members = obstacles.flatMap((network) => membersOf(network, engine))
    const replicaIds = members.flatMap(({ Labels }) => Labels[LABEL.replica] ?? [])
    const blockers = replicaIds.flatMap((id) => findStartBlocker(id) ?? [])
    const isRouterLast = replicaIds.length === 0 && members.some(isAttached)
    if (isRouterLast || blockers.includes('router')) plan.awaitsRouter.add(name)
    // An evicted replica is down until its successor starts.
    if (blockers.length > 0) continue
    for (const network of obstacles) {
      leaving.add(network)
      successors.set(network, name)
    }
    if (obstacles.length === 0) plan.steps.push({ type: 'create', name, desired: wanted })
  }

  for (const network of engine.networks) {
    const { Name: name, Id: id } = network
    if (!leaving.has(network)) {
      if (isOurs(network) && byName.get(name)?.scope !== 'host') plan.kept.set(name, id)
      continue
    }
    const members = membersOf(network, engine)
    for (const { Id } of members.filter(isReplica)) plan.evicted.add(Id)
    if (!members.some((member) => isReplica(member) || isAttached(member)))
      plan.steps.push({ type: 'remove', name, id, successor: successors.get(network) })
  }
  return plan
}

export const isOurs = ({ Labels }: DockerNetwork): boolean => Labels[LABEL.network] !== undefined

/** Whether an existing network has addresses in common with a desired one. */
export const sharesAddresses = ({ IPAM }: DockerNetwork, { options }: DesiredNetwork): boolean =>
  subnetsOf(IPAM.Config).some((existing) =>
    subnetsOf(options.ipam?.Config).some((subnet) => overlaps(existing, subnet)),
  )

const subnetsOf = (configs: readonly IpamConfig[] = []): string[] =>
  configs.flatMap(({ Subnet = '' }) => (isCidr(Subnet) ? Subnet : []))

const isAsDesired = (
  { Name, Labels }: DockerNetwork,
  { name, configHash }: DesiredNetwork,
): boolean => Name === name && Labels[LABEL.network] === configHash

/** Undefined if we may remove a network that is in the way of `wanted`. */
const whyItMustStay = (
  network: DockerNetwork,
  wanted: DesiredNetwork,
  members: readonly ContainerSummary[],
  willLeave: (member: ContainerSummary) => boolean,
): string | undefined => {
  const { Name: name, Labels } = network
  if (!isOurs(network) && Labels['com.docker.compose.network'] === undefined)
    return `a network named ${name} exists that neither Serfnode nor Compose has created; declare it with external: true, or remove it on that host: docker network rm ${name}`
  const users = members
    .filter((member) =>
      isAttached(member)
        ? !(isOurs(network) && willLeave(member))
        : isReplica(member) && !willLeave(member),
    )
    .map(({ Names }) => Names[0]?.replace(/^\//, ''))
  if (users.length === 0) return undefined
  if (!isOurs(network))
    return `network ${name} was created by Docker Compose and is in use by ${users.join(', ')}; take that project over with up --take-over, or declare the network with external: true`
  const conflict =
    name === wanted.name
      ? `network ${name} has changed and must be recreated, but`
      : `network ${wanted.name} needs the subnet of ${name}, which`
  return `${conflict} is in use by ${users.join(', ')}; disconnect it on that host: docker network disconnect ${name} ${users[0]}`
}

const hasServiceContainers = (network: DockerNetwork, engine: EngineNetworks): boolean =>
  membersOf(network, engine).some(
    (member) => isReplica(member) || (LABEL.oneOff in member.Labels && isAttached(member)),
  )

const membersOf = ({ Name }: DockerNetwork, { containers }: EngineNetworks): ContainerSummary[] =>
  containers.filter(({ NetworkSettings }) => Object.hasOwn(NetworkSettings.Networks, Name))

const isReplica = ({ Labels }: ContainerSummary): boolean => LABEL.replica in Labels

/** Only a container with a process keeps the engine from removing its network. */
export const isAttached = ({ State }: Pick<ContainerSummary, 'State'>): boolean =>
  State === 'running' || State === 'paused' || State === 'restarting'
