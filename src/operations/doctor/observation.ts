// What was tried on one host, and what came of it. The `judge-*` files turn this into findings.
import { formatSteps, type NextStep } from '../../lib/steps.ts'
import type { ClusterProblem } from '../../views/diagnosis/problem.ts'
import type { HostView } from '../../views/placement-view.ts'
import type { DnsReply, PathReport, ProbeReport } from '../../views/schema/host-probe.ts'
import type { TunnelReport } from './probe-tunnels.ts'

/** `problem`: why it could not be tried. */
export type Attempt<T> = { value: T; problem?: undefined } | { value?: undefined; problem: string }

export type EngineFacts = {
  /** Of Serfnode. */
  version: string
  engineVersion: string
  /** Of Debian's packages in their images. */
  packageAgeMs: { node: number; router?: number | undefined }
  /** Bounds of how far its clock is ahead of the command's. */
  clockAheadMs?: { min: number; max: number } | undefined
  forwardsIpv4: boolean
  /** `icc: false` is in force on a network of the node. */
  isolatesContainers: boolean
  /** The node publishes no cluster port itself, so a relay does or will. */
  needsRelay: boolean
  isRouterRunning: boolean
  /** The node's own addresses. A tunnel that ends at one of them uses the TCP fallback. */
  nodeAddresses: readonly string[]
}

export type Observation = {
  host: HostView & { address?: string | undefined }
  /** What the cluster's diagnosis says about the host. */
  diagnosis?: Pick<ClusterProblem, 'summary' | 'detail' | 'advice' | 'steps'> | undefined
  /** Why its node does not act as a host. */
  excluded?: string | undefined
  /** How the commands in a fix begin, if not with `serfnode` alone. */
  commandPrefix?: string | undefined
  engine: Attempt<EngineFacts>
  node: Attempt<ProbeReport<'node'>>
  hostNetwork: Attempt<ProbeReport<'hostNetwork'>>
  tunnels: Attempt<TunnelReport>
  serviceLookup: Attempt<{ service: string; reply: DnsReply }>
  outsideLookup: Attempt<DnsReply>
}

export const findPath = (from: Observation, to: Observation): PathReport | undefined =>
  from.node.value?.paths.find(({ id }) => id === to.host.id)

/** The probe may be too slow on just such a host, so its record counts too. */
export const findOverload = ({ host, node }: Observation): string | undefined =>
  node.value?.overload ?? host.overload

/** A fix is text, also in JSON. */
export const toFix = ({ commandPrefix }: Observation, ...steps: NextStep[]): string =>
  formatSteps(steps, commandPrefix)
