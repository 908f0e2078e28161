import { parseMember } from '../../../cluster/catalog/member.ts'
import { createKeyCommands } from '../../../cluster/keys/key-commands.ts'
import { advertisedKeyEpoch } from '../../../cluster/keys/keyring.ts'
import { renderKeyring } from '../../../cluster/membership/serf-config.ts'
import { gossipKeys } from '../../../cluster/secret/secret.ts'
import { readSecret, type SavedSecret } from '../../../cluster/secret/secret-file.ts'
import { CliError } from '../../cli-error.ts'
import {
  argument,
  type CommandContext,
  defineCommand,
  jsonOption,
  nodeOption,
} from '../../command.ts'
import { fetchKeyHoldouts, isAgentDown, rotateKeysViaAgent } from '../../local/agent-api.ts'
import { openSerf } from '../../local/open-serf.ts'
import { printable } from '../../output/printable.ts'
import { type Column, renderTable } from '../../output/table.ts'

const ACTIONS = ['list', 'rotate', 'export'] as const

type Options = { action?: (typeof ACTIONS)[number]; json?: boolean }

type ListedKey = {
  epoch: number
  /** How many live members hold it, and how many report that they use it. */
  members: number
  in_use: number
}

type KeyList = {
  epoch: number
  members: number
  keys: ListedKey[]
  /** Missing members, for which older keys are kept; absent when the agent does not report them. */
  kept_for?: readonly string[]
}

const NO_SECRET =
  'the node is still waiting for its cluster, or encryption is off (SERFNODE_INSECURE=1); check with: serfnode status'

const readOwn = async (): Promise<SavedSecret> => {
  const kept = await readSecret()
  if (kept) return kept
  throw new CliError('failed', 'read the gossip keys: this node has no secret', { hint: NO_SECRET })
}

const listKeys = async (context: CommandContext): Promise<KeyList> => {
  const { secret, epoch, epochs } = await readOwn()
  using serf = await openSerf(context)
  const all = (await serf.members()).map((one) => parseMember(one).member)
  // A plain Serf agent does not report which key it uses.
  const told = all
    .filter(({ status, tags }) => status === 'alive' && tags['timestamp'] !== undefined)
    .map(({ tags }) => advertisedKeyEpoch(tags) ?? 0)
  const { members, held } = await createKeyCommands(() => serf, secret).list(epochs)
  const keys = [...held].map(([one, count]) => ({
    epoch: one,
    members: count,
    in_use: told.filter((each) => each === one).length,
  }))
  const kept_for = await fetchKeyHoldouts(context)
  return { epoch, members, keys, ...(kept_for && { kept_for }) }
}

const columns: Column<ListedKey>[] = [
  { title: 'EPOCH', value: ({ epoch }) => `${epoch}`, rank: 0, cut: 'never' },
  { title: 'HELD BY', value: ({ members }) => `${members}`, rank: 1, cut: 'never' },
  { title: 'IN USE BY', value: ({ in_use }) => `${in_use}`, rank: 2, cut: 'never' },
]

const showList = (list: KeyList, { out }: CommandContext): void => {
  out.write(renderTable(columns, list.keys, out))
  if (list.keys.length < 2) return
  const { kept_for = [] } = list
  const names = kept_for.map(printable).join(', ')
  const why =
    kept_for.length === 0
      ? 'older keys are removed as soon as all members use the newest one'
      : `older keys are kept until these members are back or have left: ${names} (to remove one for good: serf force-leave ID)`
  out.line(why)
}

const rotate = async (json: boolean, context: CommandContext): Promise<void> => {
  const { out } = context
  try {
    const rotated = await rotateKeysViaAgent(context)
    if (json) {
      out.line(JSON.stringify(rotated))
      return
    }
    const { epoch, members, kept_for } = rotated
    out.line(`epoch ${epoch}: in use by all ${members} members`)
    if (kept_for.length > 0) {
      out.line(
        `the older key is kept until these members are back or have left: ${kept_for.map(printable).join(', ')}`,
      )
    }
  } catch (error) {
    if (!isAgentDown(error)) throw error
    throw new CliError('failed', 'rotate the gossip key: the agent of this node is not running', {
      hint: 'it restarts by itself within seconds; check with: serfnode status',
    })
  }
}

export const keys = defineCommand<Options>({
  summary: 'list the gossip keys of the cluster, rotate them, or export them',
  description:
    'Gossip keys encrypt the traffic between members. `rotate` gives all members a new key while they run. The old key is removed once all members use the new one and no member is missing. `export` prints the keys as a keyring file for a plain serf agent. Keys are numbered; the number is called the epoch. See docs/operate/security.md.',
  arguments: [argument('[action]', 'what to do').choices(ACTIONS).default('list')],
  options: [nodeOption(), jsonOption()],
  examples: [
    ['serfnode keys', 'how many members have each key'],
    ['serfnode keys rotate', 'a new key for all members, without a restart'],
    [
      '(umask 077; serfnode keys export > keyring.json)',
      'for a plain serf agent -keyring-file=keyring.json',
    ],
  ],
  place: 'node',
  run: async ({ action = 'list', json = false }, context) => {
    if (action === 'rotate') {
      await rotate(json, context)
      return 0
    }
    if (action === 'export') {
      context.out.write(renderKeyring(gossipKeys(await readOwn())))
      return 0
    }
    const list = await listKeys(context)
    if (json) context.out.line(JSON.stringify(list, null, 2))
    else showList(list, context)
    return 0
  },
})
