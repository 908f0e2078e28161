import { parseMember } from '../../cluster/catalog/member.ts'
import { createKeyCommands } from '../../cluster/keys/key-commands.ts'
import { advertisedKeyEpoch } from '../../cluster/keys/keyring.ts'
import { clusterId } from '../../cluster/secret/secret.ts'
import { readSecret, type SavedSecret } from '../../cluster/secret/secret-file.ts'
import { type AgentContext, createAgentClient } from '../../connect/api/agent-client.ts'
import { isAgentDown } from '../../connect/api/node-error.ts'
import { openSerf } from '../../connect/open-serf.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { OperationContext } from '../context.ts'
import { fetchIngressKeys, type IngressKeysReport } from './ingress-keys.ts'

export type ListedKey = {
  epoch: number
  /** How many live members hold it, and how many report that they use it. */
  members: number
  in_use: number
}

export type KeyList = {
  epoch: number
  members: number
  keys: ListedKey[]
  /**
   * Unreachable members for which older keys are kept; absent if the agent does not report them.
   */
  kept_for?: readonly string[]
  /** Only if the secret has been replaced. */
  ingress?: IngressKeysReport
}

const NO_SECRET_HINT = [
  {
    text: 'the node is still waiting for its cluster, or encryption is off (SERFNODE_INSECURE=1); check with',
    command: 'serfnode status',
  },
]

export const requireSecret = async (): Promise<SavedSecret> => {
  const saved = await readSecret()
  if (saved) return saved
  throw new CommandError('failed', 'read the gossip keys: this node has no secret', {
    hint: NO_SECRET_HINT,
  })
}

export const readSecretId = async (): Promise<string> => clusterId((await requireSecret()).secret)

export const listKeys = async (context: OperationContext): Promise<KeyList> => {
  const { secret, epoch, epochs, retired } = await requireSecret()
  using serf = await openSerf(context)
  const allMembers = (await serf.members()).map((listed) => parseMember(listed).member)
  // A plain Serf agent does not report which key it uses.
  const epochsInUse = allMembers
    .filter(({ status, tags }) => status === 'alive' && tags['timestamp'] !== undefined)
    .map(({ tags }) => advertisedKeyEpoch(tags) ?? 0)
  const { members, held } = await createKeyCommands(() => serf, secret).list(epochs)
  const keys = [...held].map(([keyEpoch, count]) => ({
    epoch: keyEpoch,
    members: count,
    in_use: epochsInUse.filter((used) => used === keyEpoch).length,
  }))
  const kept_for = await fetchKeyHoldouts(context)
  const ingress = retired?.length ? await fetchIngressKeys(context, readSecretId) : undefined
  return { epoch, members, keys, ...(kept_for && { kept_for }), ...(ingress && { ingress }) }
}

/** The members for which older gossip keys are kept; undefined if the agent is down. */
export const fetchKeyHoldouts = async (
  context: AgentContext,
): Promise<readonly string[] | undefined> => {
  const agent = createAgentClient(context, 'find out why older gossip keys are kept')
  try {
    return (await agent.get('/v1/keys')).kept_for
  } catch (error) {
    if (!isAgentDown(error)) throw error
    return undefined
  }
}
