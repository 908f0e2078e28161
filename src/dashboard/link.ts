// How the dashboard talks to nodes. `serfnode open` supplies the links; the dashboard does not know
// how a node is reached.

import type { Member } from '../api/client/api-types.ts'
import type { HostClient } from '../connect/api/host-client.ts'
import { createNodeClient, type NodeClient } from '../connect/api/node-client.ts'
import type { LinkRequest, LinkResponse } from '../connect/api/node-link.ts'
import { createTimeoutSignal } from '../lib/async.ts'
import { SerfnodeError } from '../lib/errors.ts'
import type { OperationContext } from '../operations/context.ts'
import { isUsableResponse } from './collect/schemas.ts'
import type { PortLink } from './protocol.ts'

/** A link to one node, and through it to the member `target`. */
export type ClusterLink = (
  path: string,
  request: LinkRequest & { target?: Member | undefined },
) => Promise<LinkResponse>

export class DashboardError extends SerfnodeError<'no-answer' | 'not-found' | 'conflict'> {}

/** What an operation needs, as if its command ran on that host. */
export type HostAccess = { host: HostClient; context: OperationContext }

/** Opens links to the nodes of a cluster. Each link lasts until its signal aborts. */
export type NodeLinks = {
  /** To a node on the local engine, avoiding the member `lost` if possible. */
  local(lost: string | undefined, signal: AbortSignal): Promise<ClusterLink>
  /** To any member over its peer channel, read-only. */
  remote(member: Member, signal: AbortSignal): Promise<ClusterLink>
  /** To a member, with full access. `host` is the host's node on the same machine, if there is one. */
  control(member: Member, host: Member | undefined, signal: AbortSignal): Promise<ClusterLink>
  /** To the node of a host, for operations. */
  operate(host: Member, signal: AbortSignal): Promise<HostAccess>
  /** The ports of a node that the engine has published. */
  published(member: string): Promise<readonly PortLink[]>
  /** The machine of the engine. If absent, this one. */
  machine?: string | undefined
}

const DEFAULT_TIMEOUT_MS = 10_000
const MAX_DETAIL_LENGTH = 500

/** Runs `task` with a signal that aborts after `timeoutMs`, or when the task is done. */
export const withDeadline = async <T>(
  signal: AbortSignal,
  timeoutMs: number,
  task: (signal: AbortSignal) => Promise<T>,
): Promise<T> => {
  const done = new AbortController()
  const timeout = createTimeoutSignal(
    signal,
    timeoutMs,
    () => new DashboardError('no-answer', `no response within ${timeoutMs / 1000} s`),
  )
  try {
    timeout.signal.throwIfAborted()
    const timedOut = new Promise<never>((_, reject) =>
      timeout.signal.addEventListener('abort', () => reject(timeout.signal.reason)),
    )
    return await Promise.race([timedOut, task(done.signal)])
  } finally {
    timeout.end()
    done.abort()
  }
}

type MemberOptions = { target?: Member | undefined; signal: AbortSignal; timeoutMs?: number }

/** A client for `target`, or for the node at the end of the link, that checks each response. */
export const connectMember = (
  link: ClusterLink,
  { target, signal, timeoutMs = DEFAULT_TIMEOUT_MS }: MemberOptions,
): NodeClient =>
  createNodeClient((path, request) => link(path, { ...request, target }), {
    signal,
    timeoutMs,
    accepts: isUsableResponse,
    explain: ({ detail }) => ({ message: detail.slice(0, MAX_DETAIL_LENGTH) }),
  })
