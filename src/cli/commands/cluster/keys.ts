import { renderKeyring } from '../../../cluster/membership/serf-config.ts'
import { gossipKeys } from '../../../cluster/secret/secret.ts'
import { createAgentClient } from '../../../connect/api/agent-client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { fetchMachines } from '../../../operations/inspect/fetch-machines.ts'
import {
  type KeyList,
  type ListedKey,
  listKeys,
  requireSecret,
} from '../../../operations/keys/list-keys.ts'
import { displayName } from '../../../views/text/machines.ts'
import {
  argument,
  type CommandContext,
  defineCommand,
  jsonOption,
  listOption,
  nodeOption,
} from '../../command.ts'
import { type Column, renderTable } from '../../output/table.ts'
import { describeKeyProgress, rejoin, replaceSecret } from './replace-secret.ts'

const ACTIONS = ['list', 'rotate', 'export', 'replace-secret', 'rejoin'] as const

type KeysCommandOptions = { action?: (typeof ACTIONS)[number]; exclude?: string[]; json?: boolean }

const COLUMNS: Column<ListedKey>[] = [
  { title: 'EPOCH', value: ({ epoch }) => `${epoch}`, rank: 0, overflow: 'never' },
  { title: 'HELD BY', value: ({ members }) => `${members}`, rank: 1, overflow: 'never' },
  { title: 'IN USE BY', value: ({ in_use }) => `${in_use}`, rank: 2, overflow: 'never' },
]

const formatHoldouts = async (
  names: readonly string[],
  context: CommandContext,
): Promise<string> => {
  const machines = await fetchMachines(context)
  return names.map((name) => printable(displayName(machines, name))).join(', ')
}

const printKeys = async (
  { keys, kept_for = [], ingress }: KeyList,
  context: CommandContext,
): Promise<void> => {
  const { out } = context
  out.write(renderTable(COLUMNS, keys, out))
  for (const line of describeKeyProgress(ingress)) out.line(line)
  if (keys.length < 2) return
  out.line(
    kept_for.length === 0
      ? 'older keys are removed as soon as all members use the newest one'
      : `older keys are kept until these members are back or have left: ${await formatHoldouts(kept_for, context)} (to remove one for good: serf force-leave ID)`,
  )
}

/** A node retries for 20 s, and each attempt may take a while. */
const ROTATE_TIMEOUT_MS = 90_000

const rotate = async (json: boolean, context: CommandContext): Promise<void> => {
  const { out } = context
  const rotated = await createAgentClient(context, 'rotate the gossip key', {
    timeoutMs: ROTATE_TIMEOUT_MS,
    hint: [{ text: 'it may still be in progress; check with', command: 'serfnode keys' }],
  }).post('/v1/keys/rotate')
  if (json) {
    out.print(JSON.stringify(rotated))
    return
  }
  const { epoch, members, kept_for } = rotated
  out.line(`epoch ${epoch}: in use by all ${members} members`)
  if (kept_for.length > 0) {
    out.line(
      `the older key is kept until these members are back or have left: ${await formatHoldouts(kept_for, context)}`,
    )
  }
}

export const keys = defineCommand<KeysCommandOptions>({
  summary: 'list, rotate or export the gossip keys, or replace the secret',
  description:
    'Gossip keys encrypt the traffic between members. Each key has a number, called its epoch.\n\n`rotate` gives all members a new key while they run. The old key is removed once all members use the new one and none is unreachable.\n\n`export` prints the keys as a keyring file for a plain serf agent.\n\n`replace-secret` gives the members a new secret and new keys while services run. The old token stops working. The hosts then replace the keys of HTTPS. If that takes more than 5 minutes, the command exits with 1, and `list` shows what remains.\n\n`rejoin` brings back a member that was away during `replace-secret`. It reads the new token from stdin.\n\nSee docs/operate/security.md.',
  arguments: [argument('[action]', 'what to do').choices(ACTIONS).default('list')],
  options: [
    listOption(
      '--exclude <name>',
      'replace-secret: leave out this member or host (may be repeated)',
    ),
    nodeOption(),
    jsonOption(),
  ],
  examples: [
    ['serfnode keys', 'how many members have each key'],
    ['serfnode keys rotate', 'a new key for all members, without a restart'],
    [
      '(umask 077; serfnode keys export > keyring.json)',
      'for a plain serf agent -keyring-file=keyring.json',
    ],
    ['serfnode keys replace-secret', 'after serfnode host rm: shut that machine out for good'],
    ['serfnode keys rejoin < cluster.token', 'on a member that was away during that'],
  ],
  runsIn: 'node',
  readsStdin: ({ action }) => action === 'rejoin',
  run: async ({ action = 'list', exclude, json = false }, context) => {
    if (action === 'replace-secret') {
      await replaceSecret({ exclude, json }, context)
      return 0
    }
    if (exclude) throw new CommandError('usage', '--exclude is an option of: keys replace-secret')
    if (action === 'rejoin') {
      await rejoin(context)
      return 0
    }
    if (action === 'rotate') {
      await rotate(json, context)
      return 0
    }
    if (action === 'export') {
      context.out.write(renderKeyring(gossipKeys(await requireSecret())))
      return 0
    }
    const list = await listKeys(context)
    if (json) context.out.print(JSON.stringify(list, null, 2))
    else await printKeys(list, context)
    return 0
  },
})
