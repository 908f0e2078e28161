// Keeps the published ports of this host open: the forwarders, and the table that bypasses them. Both
// stay when the signal aborts. The table names only ports that a forwarder has, but it stays in the
// kernel if the engine loses its containers.
import { isDeepStrictEqual } from 'node:util'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { isLoopback } from '../../lib/net.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { backoffMs, monotonicNow, pollUntil } from '../../lib/time.ts'
import type { HostPort } from '../../spec/service/host-ports.ts'
import { ignoreNotFound } from '../remove-container.ts'
import type { HostAssignments } from '../replicas/assignments.ts'
import { type DesiredPorts, type PortsInput, toDesiredPorts } from './desired-ports.ts'
import {
  FORWARDER_LABEL,
  findForwarders,
  forwarderName,
  type PortForwarder,
} from './forwarder-container.ts'
import { createForwarderOpener } from './forwarder-opener.ts'
import { type ForwarderPlan, heldPorts, planForwarders } from './plan-forwarders.ts'
import { planTable } from './plan-routes.ts'
import { type ForwarderState, type ServicePorts, toServicePorts } from './port-status.ts'
import { isNetworkOlder } from './table-helper.ts'
import { createTableKeeper, type TableKeeperOptions } from './table-keeper.ts'
import { boundPorts, findCollision, isOutgoingReplica } from './taken-ports.ts'

export type SupervisePortsOptions = Omit<TableKeeperOptions, 'docker'> & {
  docker: Docker
  /** The router's address on the network `serfnode`. */
  router: string
  /** When the node's container was created. */
  createdAt: string
  /** The result of `statuses` or `tableProblem` may have changed. */
  onChange(): void
  log: Logger
  signal: AbortSignal
}

const FREE_PORT_POLL_MS = 100
/** After this time a replica starts anyway, and the engine reports the conflict. */
const MAX_PORT_WAIT_MS = 60_000
const RETRY = { firstMs: 200, maxMs: 10_000 }
/** The longest timer that Node allows. */
const FOREVER_MS = 2 ** 31 - 1

export const supervisePorts = (options: SupervisePortsOptions) => {
  const { docker, image, router, onChange, log, signal } = options
  const wake = createWaker()
  const table = createTableKeeper(options)
  const opener = createForwarderOpener({ docker, image, onDone: wake.now, log })
  let assignments: HostAssignments = {}
  let desired: readonly DesiredPorts[] | undefined
  let states = new Map<string, ForwarderState>()
  /** Undefined before the first pass. */
  let hasForwarders: boolean | undefined
  let hadEarlierNode: boolean | undefined
  /** By service key: the version for which the table's helper has been started. */
  const expected = new Map<string, string>()
  let watcher: Promise<unknown> | undefined

  const watchForwarders = (): Promise<unknown> =>
    Promise.all(
      (['die', 'start'] as const).map((event) =>
        wakeOnDockerEvent({ docker, event, label: FORWARDER_LABEL, wake, log, signal }),
      ),
    )

  /** A forwarder that is being opened does not forward yet, whatever the engine says about it. */
  const observe = async (): Promise<ContainerSummary[]> => {
    for (;;) {
      const unfinished = opener.opening().map((forwarder) => `/${forwarderName(forwarder)}`)
      const containers = await docker.listContainers({ all: true })
      // One that has been opened meanwhile would seem to be missing.
      if (opener.opening().length === unfinished.length)
        return containers.filter(({ Names }) => !Names.some((name) => unfinished.includes(name)))
    }
  }

  /** Opens what can be opened. Returns whether a forwarder waits for one of our containers to go. */
  const openMissing = ({ missing, obsolete }: ForwarderPlan, containers: ContainerSummary[]) => {
    const outgoing = [
      ...containers.filter((other) => isOutgoingReplica(other, assignments)).flatMap(boundPorts),
      ...obsolete.flatMap(({ container }) => boundPorts(container)),
    ]
    const isBlocked = (forwarder: PortForwarder): boolean =>
      containers.some(({ Names }) => Names.includes(`/${forwarderName(forwarder)}`)) ||
      findCollision(heldPorts(forwarder), [...outgoing, ...othersOpening(forwarder)]) !== undefined
    const blocked = missing.filter(isBlocked)
    for (const forwarder of missing)
      if (!blocked.includes(forwarder)) opener.open(forwarder, containers)
    return blocked.length > 0
  }

  const othersOpening = (forwarder: PortForwarder): HostPort[] =>
    opener
      .opening()
      .filter((other) => forwarderName(other) !== forwarderName(forwarder))
      .flatMap(heldPorts)

  /** Returns the time of the next pass. */
  const pass = async (services: readonly DesiredPorts[]): Promise<number> => {
    hadEarlierNode ??= await isNetworkOlder(docker, options.createdAt)
    const containers = await observe()
    const projects = Object.keys(assignments)
    const plan = planForwarders(services, { containers, projects, router, refused: opener.refused })
    hasForwarders =
      findForwarders(containers).length + plan.missing.length + opener.opening().length > 0
    if (hasForwarders) watcher ??= watchForwarders()
    opener.keepOnly(plan.missing)
    const isBlocked = openMissing(plan, containers)

    const mayHaveTable = hadEarlierNode || plan.kept.length + plan.obsolete.length > 0
    await table.sync(planTable(services, plan.kept), mayHaveTable)
    await Promise.all([
      services.length === 0 && table.close(),
      ...plan.obsolete.map(({ container }) =>
        ignoreNotFound(docker.removeContainer(container.Id, { force: true })),
      ),
    ])
    states = new Map(services.map((ports) => [ports.service, toForwarderState(ports, plan)]))
    onChange()
    if (plan.obsolete.length > 0) return monotonicNow()
    return isBlocked
      ? monotonicNow() + FREE_PORT_POLL_MS
      : Math.min(opener.retryAt(), table.retryAt())
  }

  const toForwarderState = (
    ports: DesiredPorts,
    { kept, missing }: ForwarderPlan,
  ): ForwarderState => ({
    desired: ports,
    forwarders: kept.filter(({ service }) => service === ports.service),
    missing: missing.filter(({ service }) => service === ports.service).map(opener.failureOf),
  })

  const run = async (): Promise<void> => {
    for (let failures = 0; !signal.aborted; ) {
      let nextAt = Number.POSITIVE_INFINITY
      try {
        const hasLeftovers =
          hasForwarders !== false || table.isWanted() || Number.isFinite(table.retryAt())
        if (desired && (hasLeftovers || desired.length > 0)) nextAt = await pass(desired)
        failures = 0
      } catch (error) {
        if (failures === 0 && !signal.aborted)
          log.warn({ error: describeError(error) }, 'could not publish the ports; retrying')
        nextAt = monotonicNow() + backoffMs(failures++, RETRY)
      }
      await wake.next(Math.min(FOREVER_MS, Math.max(0, nextAt - monotonicNow())), signal)
    }
    await Promise.all([watcher, opener.settle(), table.close()])
  }

  /** The table will change as soon as the container of a new version runs. */
  const expectsReplica = (
    next: DesiredPorts,
    { rollout, replicas }: PortsInput['observed'],
  ): boolean => {
    const isCreated = rollout.replicas.some(
      (replica) =>
        replica.intent === 'run' &&
        toServiceKey(replica.project, replica.service) === next.service &&
        replicas.get(replica.id)?.container,
    )
    const isExternal = next.ports.some(({ address }) => !isLoopback(address))
    if (!isCreated || !isExternal || next.owner !== 'forwarders') return false
    const isNew = expected.get(next.service) !== next.version
    expected.set(next.service, next.version)
    return isNew
  }

  return {
    run,
    update: (input: PortsInput): void => {
      const hasNewProjects = !isDeepStrictEqual(
        Object.keys(input.assignments),
        Object.keys(assignments),
      )
      assignments = input.assignments
      const next = toDesiredPorts(input)
      if (hasNewProjects || !isDeepStrictEqual(next, desired)) wake.now()
      desired = next
      for (const key of expected.keys())
        if (!next.some(({ service }) => service === key)) expected.delete(key)
      if (next.filter((ports) => expectsReplica(ports, input.observed)).length > 0) table.prepare()
    },
    /** By service key. */
    statuses: (): Map<string, ServicePorts> =>
      new Map(
        desired?.map((ports) => [ports.service, toServicePorts(ports, states.get(ports.service))]),
      ),
    /** Why replicas do not see the addresses of their clients. */
    tableProblem: table.problem,
    usedAddresses: table.usedAddresses,
    /** Resolves when no forwarder and no outgoing replica has one of the ports. `id` is to get them. */
    waitForPorts: async (id: string, ports: readonly HostPort[], stop: AbortSignal) => {
      const areFree = async (): Promise<boolean> => {
        const opening = opener.opening().flatMap(heldPorts)
        const containers = await docker.listContainers()
        const ours = [
          ...findForwarders(containers).map(({ container }) => container),
          ...containers.filter((other) => other.Id !== id && isOutgoingReplica(other, assignments)),
        ]
        const taken = findCollision(ports, [...opening, ...ours.flatMap(boundPorts)])
        if (taken) wake.now()
        return !taken
      }
      await pollUntil(areFree, {
        timeoutMs: MAX_PORT_WAIT_MS,
        intervalMs: FREE_PORT_POLL_MS,
        signal: stop,
      })
    },
  }
}
