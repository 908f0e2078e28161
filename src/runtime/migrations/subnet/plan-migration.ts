// Up to 1.1.0. Decides whether the network `serfnode` can be replaced now, and what
// becomes of its containers. Pure.

import type { ContainerSummary } from '../../../drivers/docker/container-types.ts'
import { LABEL } from '../../labels.ts'
import { isAttached } from '../../networks/plan-networks.ts'
import { REPLICA_NETWORK } from '../../replicas/replica-network.ts'

export type MigrationFacts = {
  /** All containers of the engine. */
  containers: readonly ContainerSummary[]
  /** The id of this node's container. */
  self: string
  /** The ids of the other nodes that run services, or would if they were started. */
  otherHostNodes: readonly string[]
  /** This node's DNS and proxy already have their addresses. */
  hasJoined: boolean
  /** Undefined if the node has no saved records of this host. */
  savedProjects: number | undefined
}

export type MigrationPlan =
  | { type: 'replace'; remove: ContainerSummary[]; disconnect: ContainerSummary[] }
  /** The node that this one replaces would create the helpers again. */
  | { type: 'wait'; node: string }
  /** `steps` must precede the next start of the node, which tries again. */
  | { type: 'postpone'; steps: string[] }

export const planMigration = (facts: MigrationFacts): MigrationPlan => {
  const { containers, self, otherHostNodes } = facts
  const members = containers.filter((each) => REPLICA_NETWORK in each.NetworkSettings.Networks)
  const remove = members.filter((each) => isRecreatedHelper(each, self))
  const disconnect = members.filter((each) => isRouter(each) || rejoinsByItself(each, facts))
  const others = members.filter((each) => !remove.includes(each) && !disconnect.includes(each))
  const steps = [...new Set(others.map(describeRelease))]
  if (steps.length > 0 || facts.hasJoined) return { type: 'postpone', steps }
  if (lacksRecords(facts))
    return { type: 'postpone', steps: ['make sure that `ps` lists all projects'] }

  const rival = containers.find((each) => otherHostNodes.includes(each.Id) && isAttached(each))
  if (!rival) return { type: 'replace', remove, disconnect }
  // The node that is on the network runs the services, and must not wait for a second one.
  return members.some(({ Id }) => Id === self)
    ? { type: 'postpone', steps: [`stop the second node ${nameOf(rival)}`] }
    : { type: 'wait', node: nameOf(rival) }
}

const nameOf = ({ Id, Names }: ContainerSummary): string => Names[0]?.replace(/^\//, '') ?? Id

/** Without its uplink it goes on serving the local replicas, until the node replaces it. */
const isRouter = ({ Labels }: ContainerSummary): boolean => Labels[LABEL.helper] === 'router'

/** A relay of this node carries its gossip. */
const isRecreatedHelper = ({ Labels }: ContainerSummary, self: string): boolean =>
  ['ports', 'tunnel'].includes(Labels[LABEL.helper] ?? '') ||
  (Labels[LABEL.helper] === 'relay' && Labels[LABEL.owner] !== self)

/** That includes a stopped node, which `host add` starts again if the upgrade fails. */
const rejoinsByItself = (
  { Id, HostConfig }: ContainerSummary,
  { self, otherHostNodes }: MigrationFacts,
): boolean => [self, ...otherHostNodes].includes(Id) && HostConfig.NetworkMode !== REPLICA_NETWORK

/** Without them, the node could not configure a new router or open the ports again. */
const lacksRecords = ({ containers, savedProjects }: MigrationFacts): boolean =>
  savedProjects === undefined
    ? containers.some(isRouter)
    : savedProjects === 0 &&
      containers.some(({ Labels }) => LABEL.replica in Labels || LABEL.ports in Labels)

/** A legacy replica has the node's address as its DNS server, so it cannot be reconnected. */
const describeRelease = (container: ContainerSummary): string => {
  const project = container.Labels[LABEL.replica]?.split('/')[0]
  return project === undefined
    ? `take the container ${nameOf(container)} off that network`
    : `run \`up\` for ${project} once all hosts are upgraded`
}
