// Decides which holders a host keeps, removes and creates. Pure.
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { type HostPort, toHostPorts } from '../../spec/service/host-ports.ts'
import type { PublishedPort } from '../../spec/service/networking.ts'
import { LABEL } from '../labels.ts'
import type { DesiredPorts } from './desired-ports.ts'
import {
  findHolders,
  HOLDER_REVISION,
  type Holder,
  isRunning,
  type ObservedHolder,
} from './forwarder-container.ts'
import { expandRun, portKey, toRuns } from './port-runs.ts'

export type HolderPlan = { kept: ObservedHolder[]; obsolete: ObservedHolder[]; missing: Holder[] }

type PlanContext = {
  /** All containers of the engine. */
  containers: readonly ContainerSummary[]
  /** Holders of other projects are left alone. */
  projects: readonly string[]
  router: string
  /** Host ports that could not be opened. Each gets a holder of its own, and so spares its range. */
  refused: ReadonlySet<number>
}

export const planHolders = (desired: readonly DesiredPorts[], context: PlanContext): HolderPlan => {
  const existing = findHolders(context.containers).filter(({ service }) =>
    context.projects.includes(service.split('/')[0] ?? ''),
  )
  const plans = desired.map((ports) => planService(ports, existing, context))
  const kept = plans.flatMap((plan) => plan.kept)
  return {
    kept,
    obsolete: existing.filter((holder) => !kept.includes(holder)),
    missing: plans.flatMap((plan) => plan.missing),
  }
}

/** A holder stays for as long as all its ports are wanted, however the ports around them change. */
const planService = (
  desired: DesiredPorts,
  existing: readonly ObservedHolder[],
  { containers, router, refused }: PlanContext,
): Omit<HolderPlan, 'obsolete'> => {
  const { service, link, owner } = desired
  const goesToReplica = owner === 'replica' || owner === 'holders-first'
  if (goesToReplica && containers.some((container) => isFirstReplica(container, desired)))
    return { kept: [], missing: [] }

  const unheld = new Map(desired.ports.map((port) => [portKey(port), port]))
  const kept = existing.filter((holder) => {
    const isCurrent =
      holder.link === (link ?? holder.link) &&
      holder.router === router &&
      holder.revision === HOLDER_REVISION
    if (holder.service !== service || !isCurrent || !isRunning(holder)) return false
    const keys = expandRun(holder.run).map(portKey)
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
    missing: runs.map((run) => ({ service, run, link, router, revision: HOLDER_REVISION })),
  }
}

const isFirstReplica = ({ Labels }: ContainerSummary, { service, version }: DesiredPorts) =>
  `${Labels[LABEL.replica]}/`.startsWith(`${service}/1/`) && Labels[LABEL.spec] === version

/** The host ports of a holder, except those that Docker chooses. */
export const heldPorts = ({ run }: Holder): HostPort[] => expandRun(run).flatMap(toHostPorts)
