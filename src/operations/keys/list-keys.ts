import { parseMember } from '../../cluster/catalog/member.ts'
import { createKeyCommands } from '../../cluster/keys/key-commands.ts'
import { advertisedKeyEpoch } from '../../cluster/keys/keyring.ts'
import { readSecret, type SavedSecret } from '../../cluster/secret/secret-file.ts'
import { type AgentContext, createAgentClient } from '../../connect/api/agent-client.ts'
import { isAgentDown } from '../../connect/api/node-error.ts'
import { openSerf } from '../../connect/open-serf.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { OperationContext } from '../context.ts'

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
}

const NO_SECRET_HINT =
  'the node is still waiting for its cluster, or encryption is off (SERFNODE_INSECURE=1); check with: serfnode status'

export const requireSecret = async (): Promise<SavedSecret> => {
  const saved = await readSecret()
  if (saved) return saved
  throw new CommandError('failed', 'read the gossip keys: this node has no secret', {
    hint: NO_SECRET_HINT,
  })
}

export const listKeys = async (context: OperationContext): Promise<KeyList> => {
  const { secret, epoch, epochs } = await requireSecret()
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
  return { epoch, members, keys, ...(kept_for && { kept_for }) }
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
