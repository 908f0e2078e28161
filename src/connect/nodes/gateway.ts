// Any running node of this engine is a way into its cluster, also on a machine that is no host.

import type { Member } from '../../api/client/api-types.ts'
import { getHostId } from '../../cluster/catalog/host-id.ts'
import { describeError } from '../../lib/errors.ts'
import { createHostClient, type HostClient } from '../api/host-client.ts'
import { createNodeClient, type NodeClient } from '../api/node-client.ts'
import { NodeError } from '../api/node-error.ts'
import { forwardTo } from '../api/node-link.ts'
import { createBridgeLink } from '../bridge/bridge.ts'
import type { ConnectContext } from '../context.ts'
import type { ClusterEngines } from '../engine/cluster-engines.ts'
import {
  connectClusterEngines,
  type HostCoverage,
  type HostEngine,
  warnOfPartialView,
} from '../engine/cluster-engines.ts'
import { connectHostEngine } from '../engine/host-engines.ts'
import { listNodes } from './nodes.ts'

const RESPONSE_TIMEOUT_MS = 15_000

/** The newest node, which is the most likely to be of this release. */
export const findGateway = async (context: ConnectContext): Promise<HostClient | undefined> => {
  const docker = await context.docker()
  const node = (await listNodes(docker)).find(({ State }) => State === 'running')
  return node && createHostClient(docker, node.Id, context.signal, RESPONSE_TIMEOUT_MS)
}

/** A read-only client for another member, through the gateway. */
export const reachMember = ({ docker, id, signal }: HostClient, member: string): NodeClient =>
  createNodeClient(forwardTo(createBridgeLink(docker, id), member), {
    signal,
    timeoutMs: RESPONSE_TIMEOUT_MS,
  })

/** The engines of all hosts, and this one. Unlike `connectClusterEngines`, also on a machine that is no host. */
export const connectEnginesFromAnyMember = async (
  context: ConnectContext,
  coverage: HostCoverage = {},
): Promise<ClusterEngines> => {
  const cluster = await connectClusterEngines(context, coverage)
  const { engines, node, isPartial } = cluster
  // Where a host's node is only stopped, this engine would be among the hosts' too.
  return node || isPartial
    ? cluster
    : { engines: [...engines, ...(await connectThroughGateway(context, coverage))] }
}

/** The listing is refused in a cluster without hosts. */
const warnUnlessRefused = (error: unknown, context: ConnectContext): undefined => {
  context.signal.throwIfAborted()
  const hasAnswered = error instanceof NodeError && error.failure.status > 0
  if (!hasAnswered) warnOfPartialView(describeError(error), context)
}

const connectThroughGateway = async (
  context: ConnectContext,
  { needsIdleHosts }: HostCoverage,
): Promise<HostEngine[]> => {
  const gateway = await findGateway(context)
  if (!gateway) return []
  const response = await gateway
    .get('/v1/listing')
    .catch((error) => warnUnlessRefused(error, context))
  const hosts = response?.listing.hosts ?? []
  const absent = hosts.flatMap(({ name, state }) => (state === 'up' ? [] : name))
  if (needsIdleHosts && absent.length > 0) warnOfPartialView(absent.join(', '), context)
  return hosts
    .filter(({ state }) => state === 'up')
    .map((host) => ({
      docker: connectHostEngine(gateway, host),
      host: host.name,
      hostId: host.id,
      isLocal: false,
    }))
}

/**
 * The live node with this name or member name, or else those of this role, the oldest first, or else
 * the node of the host with this name.
 */
export const matchMembers = (members: readonly Member[], target: string): Member[] => {
  const live = members
    .filter(({ status }) => status === 'alive')
    .sort((a, b) => Number(a.tags['timestamp']) - Number(b.tags['timestamp']))
  const nodes = live.filter((member) => getHostId(member) === undefined)
  const isNamed = ({ id, name }: Member): boolean => id === target || name === target
  const matches = [nodes.filter(isNamed), nodes.filter(({ role }) => role === target)]
  return matches.find(({ length }) => length > 0) ?? live.filter(isNamed)
}

/** Warns and finds no member if the node does not answer, so that the caller can look on this engine. */
export const findMembers = async (
  gateway: HostClient,
  target: string,
  context: ConnectContext,
): Promise<Member[]> => {
  const response = await gateway
    .get('/v1/members')
    .catch((error) => warnUnlessRefused(error, context))
  return matchMembers(response?.members ?? [], target)
}
