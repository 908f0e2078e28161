// Decides which forwarders a host keeps, removes and creates. Pure.
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { projectOfKey } from '../../lib/replica-key.ts'
import { type HostPort, toHostPorts } from '../../spec/service/host-ports.ts'
import type { PublishedPort } from '../../spec/service/networking.ts'
import { LABEL } from '../labels.ts'
import type { DesiredPorts } from './desired-ports.ts'
import {
  FORWARDER_REVISION,
  findForwarders,
  isRunning,
  type ObservedForwarder,
  type PortForwarder,
} from './forwarder-container.ts'
import { expandRun, portKey, toRuns } from './port-runs.ts'

export type ForwarderPlan = {
  kept: ObservedForwarder[]
  obsolete: ObservedForwarder[]
  missing: PortForwarder[]
}

type PlanContext = {
  /** All containers of the engine. */
  containers: readonly ContainerSummary[]
  /** Forwarders of other projects are left alone. */
  projects: readonly string[]
  router: string
  /** Host ports that could not be opened. Each gets a forwarder of its own, and so spares its range. */
  refused: ReadonlySet<number>
}

export const planForwarders = (
  desired: readonly DesiredPorts[],
  context: PlanContext,
): ForwarderPlan => {
  const existing = findForwarders(context.containers).filter(({ service }) =>
    context.projects.includes(projectOfKey(service)),
  )
  const plans = desired.map((ports) => planService(ports, existing, context))
  const kept = plans.flatMap((plan) => plan.kept)
  return {
    kept,
    obsolete: existing.filter((forwarder) => !kept.includes(forwarder)),
    missing: plans.flatMap((plan) => plan.missing),
  }
}

/** A forwarder stays for as long as all its ports are wanted, however the ports around them change. */
const planService = (
  desired: DesiredPorts,
  existing: readonly ObservedForwarder[],
  { containers, router, refused }: PlanContext,
): Omit<ForwarderPlan, 'obsolete'> => {
  const { service, link, owner } = desired
  const goesToReplica = owner === 'replica' || owner === 'forwarders-first'
  if (goesToReplica && containers.some((container) => isFirstReplica(container, desired)))
    return { kept: [], missing: [] }

  const unheld = new Map(desired.ports.map((port) => [portKey(port), port]))
  const kept = existing.filter((forwarder) => {
    const isCurrent =
      forwarder.link === (link ?? forwarder.link) &&
      forwarder.router === router &&
      forwarder.revision === FORWARDER_REVISION
    if (forwarder.service !== service || !isCurrent || !isRunning(forwarder)) return false
    const keys = expandRun(forwarder.run).map(portKey)
    if (!keys.every((key) => unheld.has(key))) return false
    for (const key of keys) unheld.delete(key)
    return true
  })
  if (link === undefined || owner === 'replica' || owner === 'undecided')
    return { kept, missing: [] }
  const wasRefused = ({ published }: PublishedPort): boolean => refused.has(Number(published))
  const runs = toRuns([...unheld.values()], wasRefused)
  return {
    kept,
    missing: runs.map((run) => ({ service, run, link, router, revision: FORWARDER_REVISION })),
  }
}

const isFirstReplica = ({ Labels }: ContainerSummary, { service, version }: DesiredPorts) =>
  `${Labels[LABEL.replica]}/`.startsWith(`${service}/1/`) && Labels[LABEL.spec] === version

/** The host ports of a forwarder, except those that Docker chooses. */
export const heldPorts = ({ run }: PortForwarder): HostPort[] => expandRun(run).flatMap(toHostPorts)
