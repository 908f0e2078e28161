// Prepares this host for a one-off container, which the CLI creates: its networks exist, it has an
// address on each, and the router knows it before it starts.

import { randomBytes } from 'node:crypto'
import type { ApiBody } from '../../api/schema/components.ts'
import type { Table } from '../../cluster/store/table.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { splitServiceKey } from '../../lib/replica-key.ts'
import { pause } from '../../lib/time.ts'
import { LABEL } from '../../runtime/labels.ts'
import { planContainerNetworks } from '../../runtime/networks/container-networks.ts'
import { ipv4Addresses } from '../../runtime/networks/held-addresses.ts'
import type { ContainerAddresses } from '../../runtime/networks/leases.ts'
import {
  type ExtraEndpoint,
  findUnusedRecords,
  listOneOffEndpoints,
  type OneOffReservation,
} from '../../runtime/networks/one-off-endpoints.ts'
import { isAttached } from '../../runtime/networks/plan-networks.ts'
import { assignedNetworks } from '../../runtime/networks/replica-addresses.ts'
import type { Routing } from '../../runtime/networks/replica-networks.ts'
import { THE_ROUTER } from '../../runtime/networks/start-gate.ts'
import type { HostAssignments } from '../../runtime/replicas/assignments.ts'
import { SchedulerError } from '../../scheduler/desired-state.ts'
import {
  dropOneOffRecords,
  type OneOffSettings,
  storeOneOffRecord,
} from '../../scheduler/one-off-records.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { HostState } from '../host-state.ts'

type HostOneOffsOptions = {
  docker: Pick<Docker, 'listNetworks'>
  /** Calls `onEvent` for this event of any one-off container, until the signal aborts. */
  watchContainers(event: 'start' | 'die', onEvent: () => void): void
  table: Table
  routing: Pick<Routing, 'isRouted' | 'problem' | 'hostDnsOptions'>
  state: Readonly<HostState>
  now(): number
  /** Requests a pass of the scheduler, and one over the replicas. */
  wake(): void
  signal: AbortSignal
}

type OneOffRequest = OneOffSettings & { name: string }

/** `problem`: why the wait is unlikely to end. */
type Readiness =
  | { addresses: ContainerAddresses }
  | { waitsFor: string; problem?: string | undefined }

const READY_TIMEOUT_MS = 60_000
const PROBLEM_GRACE_MS = 10_000
/** How long the CLI may take to create the container. */
const RESERVATION_TTL_MS = 60_000
const POLL_MS = 20
/** The engine lists a container as running for a moment after it has reported its exit. */
const EXIT_LAG_MS = 500

export const createHostOneOffs = (options: HostOneOffsOptions) => {
  const { docker, table, routing, state, now, wake, signal } = options
  const reservations = new Map<string, OneOffReservation>()
  let assignments: HostAssignments = {}
  let isWatching = false

  const watch = (): void => {
    if (isWatching) return
    isWatching = true
    options.watchContainers('start', wake)
    options.watchContainers('die', () => void pause(EXIT_LAG_MS, signal).then(wake))
  }

  const release = (id: string): void => {
    if (reservations.delete(id)) wake()
  }

  const checkReadiness = async (
    id: string,
    { project, spec }: OneOffRequest,
  ): Promise<Readiness> => {
    const { endpoints = [], networks, networkProblems } = state.observed ?? {}
    const { addresses } = endpoints.find((endpoint) => endpoint.id === id) ?? {}
    if (!addresses) return { waitsFor: 'its networks' }
    const assigned = assignedNetworks({ project, service: splitServiceKey(id)[1] }, assignments)
    for (const { network } of spec.networking?.attachments ?? []) {
      const { name, scope, external } = network
      const isReady =
        scope === 'cluster'
          ? networks?.has(name) && addresses[name]
          : external || (await docker.listNetworks({ names: [name] })).length > 0
      if (isReady) continue
      const problem = assigned[name]?.problem ?? networkProblems?.get(name)
      return { waitsFor: `the network ${name}`, problem }
    }
    const ipv4 = ipv4Addresses(addresses)
    if (ipv4.length === 0 || routing.isRouted(ipv4)) return { addresses }
    return { waitsFor: THE_ROUTER, problem: routing.problem() }
  }

  const awaitAddresses = async (
    id: string,
    request: OneOffRequest,
  ): Promise<ContainerAddresses> => {
    for (const start = now(); ; await pause(POLL_MS, signal)) {
      signal.throwIfAborted()
      const readiness = await checkReadiness(id, request)
      if ('addresses' in readiness) return readiness.addresses
      const { waitsFor, problem } = readiness
      if (now() - start < (problem ? PROBLEM_GRACE_MS : READY_TIMEOUT_MS)) continue
      const reason = problem ?? `it has waited in vain for ${waitsFor}`
      throw new SchedulerError(
        'conflict',
        `cannot run ${request.project}/${request.service}: ${reason}`,
        { steps: problem ? [] : [{ text: 'see', command: 'serfnode doctor' }] },
      )
    }
  }

  return {
    /** Rejects with SchedulerError or AddressError. */
    async reserve(
      view: ClusterView,
      request: OneOffRequest,
    ): Promise<ApiBody<'OneOffReservation'>> {
      const { project, name } = request
      const record = storeOneOffRecord(table, view, request)
      const id = `${project}/${record}/${randomBytes(6).toString('hex')}`
      reservations.set(id, { id, name })
      watch()
      wake()
      try {
        const addresses = await awaitAddresses(id, request)
        setTimeout(() => release(id), RESERVATION_TTL_MS).unref()
        const response = toResponse(id, request, addresses, assignments)
        return { ...response, host_dns_options: [...routing.hostDnsOptions()] }
      } catch (error) {
        release(id)
        throw error
      }
    },

    /** For each pass over the replicas. */
    endpoints(containers: readonly ContainerSummary[], latest: HostAssignments): ExtraEndpoint[] {
      assignments = latest
      for (const container of containers) {
        const id = container.Labels[LABEL.reservation]
        if (id === undefined) continue
        reservations.delete(id)
        if (isAttached(container)) watch()
      }
      const endpoints = listOneOffEndpoints([...reservations.values()], containers, latest)
      const unused = findUnusedRecords(endpoints, latest)
      const { view } = state
      if (view && unused.length > 0 && dropOneOffRecords(table, view, unused)) wake()
      return endpoints
    },
  }
}

export type HostOneOffs = ReturnType<typeof createHostOneOffs>

const toResponse = (
  id: string,
  { project, name, usesAliases }: OneOffRequest,
  addresses: ContainerAddresses,
  assignments: HostAssignments,
): Omit<ApiBody<'OneOffReservation'>, 'host_dns_options'> => {
  const record = splitServiceKey(id)[1]
  const spec = assignments[project]?.services[record]?.spec
  if (!spec) throw new SchedulerError('conflict', `the project ${project} was taken down meanwhile`)
  const container = { project, service: record, spec, name, usesAliases }
  const { connections, dns } = planContainerNetworks(container, addresses, assignments)
  return {
    id,
    networks: connections.map(({ name, address, address6, aliases = [], links = [] }) => ({
      name,
      ...(address !== undefined && { ipv4_address: address }),
      ...(address6 !== undefined && { ipv6_address: address6 }),
      aliases: aliases.filter((alias) => alias !== record),
      links,
    })),
    ...(dns !== undefined && { dns }),
  }
}
