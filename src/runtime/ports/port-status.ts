// The state of a host's published ports, for the scheduler. Pure.
import { stableHash } from '../../lib/hash.ts'
import { isWildcard } from '../../spec/service/host-ports.ts'
import type { DesiredPorts } from './desired-ports.ts'
import type { ObservedForwarder } from './forwarder-container.ts'
import type { ForwarderFailure } from './open-forwarder.ts'
import { type BoundPort, boundPorts } from './taken-ports.ts'

/** A container port with its host port, as `8080` or `127.0.0.1:8080`. No `protocol` means TCP. */
export type OpenPort = { port: number; at: string; protocol?: string }

/** The published ports of one service on this host. */
export type ServicePorts = {
  /** A hash of the port list. It is equal on all hosts that know the same ports. */
  configHash: string
  /** All that this host can open are open, or have failed. */
  isSettled: boolean
  /** The table or the router does not have the latest change of the replicas yet. */
  isRerouting: boolean
  error?: string
  /** Each `host_ip` that this host does not have. */
  absentAddresses: readonly string[]
  open: readonly OpenPort[]
}

/** What the last pass has found for a service. */
export type ForwarderState = {
  desired: DesiredPorts
  forwarders: readonly ObservedForwarder[]
  /** One entry for each forwarder that is missing; undefined while it is being opened. */
  missing: readonly (ForwarderFailure | undefined)[]
}

export const toServicePorts = (
  desired: DesiredPorts,
  state: ForwarderState | undefined,
): ServicePorts => {
  const configHash = stableHash(desired.ports)
  const isCurrent =
    state?.desired.owner === desired.owner &&
    state.desired.link === desired.link &&
    stableHash(state.desired.ports) === configHash
  const missing = isCurrent ? state.missing : [undefined]
  const failures = missing.flatMap((failure) => failure ?? [])
  const error = failures.find(({ absentAddress }) => !absentAddress)?.reason
  const hasForwarders =
    desired.owner !== 'undecided' && desired.link !== undefined && !missing.includes(undefined)
  const held = state?.forwarders.flatMap(({ container }) => boundPorts(container)) ?? []
  return {
    configHash,
    isSettled: desired.owner === 'replica' || hasForwarders,
    isRerouting: held.length > 0 && hashRoutes(state?.desired) !== hashRoutes(desired),
    ...(error !== undefined && { error }),
    absentAddresses: [...new Set(failures.flatMap(({ absentAddress }) => absentAddress ?? []))],
    open: toOpenPorts([...desired.ownPorts, ...held]),
  }
}

const hashRoutes = (ports: DesiredPorts | undefined): string =>
  stableHash([ports?.backends, ports?.hairpins])

const toOpenPorts = (bound: readonly BoundPort[]): OpenPort[] => {
  const ports = bound.map(({ address, port, target, protocol }) => ({
    port: target,
    at: !address || isWildcard(address) ? `${port}` : `${address}:${port}`,
    ...(protocol !== 'tcp' && { protocol }),
  }))
  const distinct = new Map(ports.map((port) => [Object.values(port).join(), port]))
  return [...distinct]
    .sort(([keyA, a], [keyB, b]) => a.port - b.port || (keyA < keyB ? -1 : 1))
    .map(([, port]) => port)
}
