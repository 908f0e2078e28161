// The client for a node in a container of an engine, with all rights.

import { hostDisplayState, UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { formatAdvice } from '../../lib/steps.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import type { HostView } from '../../views/placement-view.ts'
import type { Machines } from '../../views/text/machines.ts'
import { createBridgeLink } from '../bridge/bridge.ts'
import { refuseOldHosts } from '../nodes/refuse-old-hosts.ts'
import { createNodeClient } from './node-client.ts'
import { type Explanation, hasApiCode, type RequestFailure } from './node-error.ts'

const LOST: Explanation = {
  message: 'the node of this host has restarted or stopped',
  steps: [{ text: 'a change that it had accepted goes on, see', command: 'serfnode ps' }],
}

const SILENT_NODE_HINT = [
  {
    text: 'if its upgrade was interrupted, repeat that command; otherwise see why with',
    command: 'serfnode status',
  },
]

const explain = ({ status, code, detail }: RequestFailure): Explanation => {
  if (status !== 0) return { message: detail }
  if (code === 'lost') return LOST
  return {
    message: `the node of this host does not answer: ${detail}`,
    hint: SILENT_NODE_HINT,
  }
}

/** For a warning, which has no separate hint. */
export const describeSilence = (error: unknown, prefix: string): string =>
  formatAdvice(
    {
      text: describeError(error, prefix),
      steps: hasApiCode(error, 'timeout') ? SILENT_NODE_HINT : [],
    },
    prefix,
  )

/** A host's node answers for all hosts. All clients for the container `id` share one connection. */
export const createHostClient = (
  docker: Docker,
  id: string,
  signal: AbortSignal,
  timeoutMs?: number,
) => {
  const client = createNodeClient(createBridgeLink(docker, id), { signal, timeoutMs, explain })
  return {
    ...client,
    docker,
    id,
    signal,
    services: async () => (await client.get('/v1/projects')).services,
    /** Refuses a cluster in which hosts below the floor are at work, as they can be beside 1.18.0. */
    hosts: async (query: { without?: string } = {}) => {
      const view = await client.get('/v1/hosts', query)
      if (!view.clone) refuseOldHosts(view.hosts.filter(isHostReporting))
      return view
    },
    /** Adds the members to `hosts` if needed to tell a host that left from an unreachable one. */
    machines: async (hosts: readonly HostView[]): Promise<Machines> => {
      if (hosts.every((host) => hostDisplayState(host) !== UNREACHABLE))
        return { hosts, members: [] }
      return { hosts, members: (await client.get('/v1/members')).members }
    },
  }
}

export type HostClient = ReturnType<typeof createHostClient>

export const withTimeout = ({ docker, id, signal }: HostClient, timeoutMs: number): HostClient =>
  createHostClient(docker, id, signal, timeoutMs)
