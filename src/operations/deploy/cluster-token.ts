import { readFile } from 'node:fs/promises'
import { clusterId } from '../../cluster/secret/secret.ts'
import { decodeToken } from '../../cluster/secret/token.ts'
import { findNodes, selectRunningNode } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'

const TOKEN_PREFIX = /^SN\d-/
/** Generous, because a host's node opens its ports before it has a token. */
const TOKEN_TIMEOUT_MS = 120_000

/**
 * The cluster for a new node: its token, name and public id, and the peer address if the user gave
 * one.
 */
export type ClusterToJoin = { token?: string; name?: string; id?: string; peer?: string }

type JoinOptions = { peer?: string; tokenFile?: string; cluster?: string }

/**
 * Uses the token in `peer` or `tokenFile`, or else asks a node on this engine for it; `peer` may
 * then be an address. Empty if there is no such node, in which case the new node starts a cluster.
 */
export const findClusterToJoin = async (
  docker: Docker,
  { peer, tokenFile, cluster }: JoinOptions,
): Promise<ClusterToJoin> => {
  const isToken = peer !== undefined && TOKEN_PREFIX.test(peer)
  const explicitToken = isToken ? peer : tokenFile && (await readToken(tokenFile))
  const address = isToken ? undefined : peer
  const credentials = explicitToken
    ? { token: explicitToken }
    : await fetchLocalToken(docker, cluster, address)
  const { token } = credentials
  if (!token && address !== undefined) {
    throw new CommandError(
      'usage',
      `join ${address}: no node on this Docker engine is in that cluster, so its token is not known`,
      {
        hint: 'print the token with "serfnode token" on any node of that cluster, and pass it with --token-file FILE',
      },
    )
  }
  const id = token ? clusterId(decodeToken(token).secret) : undefined
  return { ...credentials, ...(id && { id }), ...(address && { peer: address }) }
}

const readToken = async (path: string): Promise<string> => {
  try {
    return (await readFile(path, 'utf8')).trim()
  } catch (cause) {
    throw new CommandError('usage', `read the token in ${path}`, { cause })
  }
}

/** The warning or error in a command's stderr, without its progress messages. */
export const extractErrorMessage = (stderr: string): string =>
  /^(?:warning|error): (.*)/ms.exec(stderr)?.[1]?.trim() ?? ''

/** Runs `serfnode token` in a running node. */
export const requestToken = (docker: Pick<Docker, 'exec'>, containerId: string) =>
  docker.exec(containerId, {
    cmd: ['/usr/local/bin/serfnode', 'token'],
    timeoutMs: TOKEN_TIMEOUT_MS,
  })

/** Only a node knows its cluster's secret and members, so the token has to come from one. */
const fetchLocalToken = async (
  docker: Docker,
  cluster: string | undefined,
  address: string | undefined,
): Promise<Pick<ClusterToJoin, 'token' | 'name'>> => {
  // A node that is still starting counts too: `serfnode token` waits for it.
  const nodes = (await findNodes(docker)).filter(
    ({ state, boot }) =>
      state === 'running' && (!boot || cluster === undefined || boot.cluster === cluster),
  )
  if (nodes.length === 0) return {}
  const node = selectRunningNode(nodes, undefined, 'choose with --cluster NAME')
  const result = await requestToken(docker, node.containerId)
  const [problem = '', ...details] = extractErrorMessage(result.stderr).split('\n')
  // The command warns if no other host could join with this token.
  if (result.exitCode === 0 && (problem === '' || address !== undefined)) {
    const boot =
      node.boot ??
      (await findNodes(docker)).find(({ containerId }) => containerId === node.containerId)?.boot
    return { token: result.stdout.trim(), ...(boot && { name: boot.cluster }) }
  }
  throw new CommandError('failed', `get the token of node ${node.container}: ${problem}`, {
    ...(details.length > 0 && { hint: details.join('\n') }),
  })
}
