import { readFile } from 'node:fs/promises'
import { clusterId } from '../../cluster/secret/secret.ts'
import { decodeToken } from '../../cluster/secret/token.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { CliError } from '../cli-error.ts'
import { type EngineNode, findNodes, selectRunningNode } from '../engine/nodes.ts'

const TOKEN = /^SN\d-/
/** The node of a host opens its ports first. */
const ASK_MS = 120_000

/** Which cluster a node is to join: its token, name and public id, and an address that was named. */
export type ClusterToJoin = { token?: string; name?: string; id?: string; peer?: string }

type Wish = { peer?: string; tokenFile?: string; cluster?: string }

/**
 * The cluster of the token that is given, as `peer` or in a file, else that of the nodes on this engine,
 * where `peer` may be an address; none when there is no node, and then the new one founds its own.
 */
export const findClusterToJoin = async (
  docker: Docker,
  { peer, tokenFile, cluster }: Wish,
): Promise<ClusterToJoin> => {
  const isToken = peer !== undefined && TOKEN.test(peer)
  const given = isToken ? peer : tokenFile && (await readToken(tokenFile))
  const address = isToken ? undefined : peer
  const found = given ? { token: given } : await tokenHere(docker, cluster, address)
  const { token } = found
  if (!token && address !== undefined) {
    throw new CliError(
      'usage',
      `join ${address}: no node on this Docker engine is in that cluster, so its token is not known`,
      {
        hint: 'print the token with "serfnode token" on any node of that cluster, and give it with --token-file FILE',
      },
    )
  }
  const id = token ? clusterId(decodeToken(token).secret) : undefined
  return { ...found, ...(id && { id }), ...(address && { peer: address }) }
}

const readToken = async (path: string): Promise<string> => {
  try {
    return (await readFile(path, 'utf8')).trim()
  } catch (cause) {
    throw new CliError('usage', `read the token in ${path}`, { cause })
  }
}

/** The warning or error that a command printed in a node, without its progress messages. */
export const extractErrorMessage = (stderr: string): string =>
  /^(?:warning|error): (.*)/ms.exec(stderr)?.[1]?.trim() ?? ''

/** Has a running node print the token of its cluster. */
export const requestToken = (docker: Pick<Docker, 'exec'>, containerId: string) =>
  docker.exec(containerId, { cmd: ['/usr/local/bin/serfnode', 'token'], timeoutMs: ASK_MS })

/** Asked of a node, since only a node knows its secret and who its members are. */
const tokenHere = async (
  docker: Docker,
  cluster: string | undefined,
  address: string | undefined,
): Promise<Pick<ClusterToJoin, 'token' | 'name'>> => {
  // A node that is just starting counts too: its command waits until it has a token.
  const nodes = (await findNodes(docker)).filter(
    ({ state, boot }) =>
      state === 'running' && (!boot || cluster === undefined || boot.cluster === cluster),
  )
  if (nodes.length === 0) return {}
  const node = selectRunningNode(nodes, undefined, 'choose with --cluster NAME')
  const ran = await requestToken(docker, node.containerId)
  const [what = '', ...more] = extractErrorMessage(ran.stderr).split('\n')
  // The command warns when no other host could join with this token.
  if (ran.exitCode === 0 && (what === '' || address !== undefined)) {
    const boot = node.boot ?? (await findNodes(docker)).find(isSame(node))?.boot
    return { token: ran.stdout.trim(), ...(boot && { name: boot.cluster }) }
  }
  throw new CliError('failed', `get the token of node ${node.container}: ${what}`, {
    ...(more.length > 0 && { hint: more.join('\n') }),
  })
}

const isSame =
  ({ containerId }: Pick<EngineNode, 'containerId'>) =>
  (other: EngineNode): boolean =>
    other.containerId === containerId
