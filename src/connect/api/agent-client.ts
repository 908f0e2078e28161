// The clients for a command inside a node, over the control socket.

import { connect } from 'node:net'
import { join } from 'node:path'
import type { CommandErrorCode, Hint } from '../../lib/command-error.ts'
import type { ConnectContext } from '../context.ts'
import { createNodeClient, type NodeClient } from './node-client.ts'
import type { Explanation, RequestFailure } from './node-error.ts'
import { createHttpLink, forwardTo } from './node-link.ts'

export type AgentContext = Pick<ConnectContext, 'runDir' | 'signal'>

/** Another node has ten seconds to answer; the local agent needs some more to report a timeout. */
const TIMEOUT_MS = 15_000
const ERROR_CODES: Record<number, CommandErrorCode> = {
  400: 'usage',
  404: 'not-found',
  413: 'usage',
}

const createSocketLink = (runDir: string) =>
  createHttpLink(() => connect(join(runDir, 'control.sock')))

/** For the local node. `operation` starts each error, and `hint` is for an unknown outcome. */
export const createAgentClient = (
  { runDir, signal }: AgentContext,
  operation: string,
  { hint, timeoutMs = TIMEOUT_MS }: { hint?: Hint; timeoutMs?: number } = {},
): NodeClient => {
  const explain = ({ status, code, detail }: RequestFailure): Explanation => {
    if (status !== 0) return { message: `${operation}: ${detail}`, code: ERROR_CODES[status] }
    if (code !== 'agent-down') return { message: `${operation}: ${detail}`, hint }
    return {
      message: `${operation}: the agent of this node is not running`,
      hint: [
        { text: 'it restarts by itself within seconds; check with', command: 'serfnode status' },
      ],
    }
  }
  return createNodeClient(createSocketLink(runDir), { signal, timeoutMs, explain })
}

/** For the node with this name or member id, on any host. If there is none, calls fail with `no-node`. */
export const createMemberClient = (
  { runDir, signal }: AgentContext,
  node: string,
  timeoutMs = TIMEOUT_MS,
): NodeClient => {
  const explain = ({ status, code, detail }: RequestFailure): Explanation => {
    if (status === 0) {
      return {
        message: `query node ${node}: the agent of this node does not answer: ${detail}`,
        hint: [
          {
            text: 'only the agent can query other nodes; check it with',
            command: 'serfnode status',
          },
        ],
      }
    }
    return {
      message: `query node ${node}: ${detail}`,
      ...(code === 'no-route' && { code: 'no-node' }),
      ...((status === 502 || status === 504) && {
        hint: [
          {
            text: 'to see which nodes are reachable, check the column CHANNEL of',
            command: 'serfnode members',
          },
        ],
      }),
    }
  }
  return createNodeClient(forwardTo(createSocketLink(runDir), node), { signal, timeoutMs, explain })
}
