import { isUtf8 } from 'node:buffer'
import { createAgentClient } from '../../../connect/api/agent-client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import {
  argument,
  type CommandContext,
  defineCommand,
  jsonOption,
  nodeOption,
} from '../../command.ts'
import { readStdin } from '../../input/stdin.ts'

type KvCommandOptions = {
  action: 'get' | 'put' | 'rm' | 'ls' | 'watch'
  key?: string
  value?: string
  json?: boolean
}

const TIMEOUT = { timeoutMs: 60_000 }

const storeReader = (context: CommandContext) =>
  createAgentClient(context, 'read the store', TIMEOUT)

const formatItem = ({ key, value }: { key: string; value: string | null }): string =>
  printable(value === null ? `${key} was removed` : `${key}=${value}`)

const watch = async (
  prefix: string,
  json: boolean,
  context: CommandContext,
): Promise<undefined> => {
  let known = new Map<string, number>()
  for await (const result of storeReader(context).watch('/v1/kv', { prefix })) {
    const epochs = new Map(result.items.map(({ key, epoch }) => [key, epoch]))
    const removed = [...known.keys()]
      .filter((key) => !epochs.has(key))
      .map((key) => ({ key, value: null }))
    for (const change of [
      ...result.items.filter(({ key, epoch }) => known.get(key) !== epoch),
      ...removed,
    ]) {
      context.out.print(json ? JSON.stringify(change) : formatItem(change))
    }
    known = epochs
  }
}

const readValue = async (value: string | undefined, { stdin }: CommandContext): Promise<string> => {
  if (value === undefined)
    throw new CommandError('usage', 'kv put needs a value, or - for standard input')
  if (value !== '-') return value
  const bytes = await readStdin(stdin)
  if (isUtf8(bytes)) return bytes.toString()
  throw new CommandError('usage', 'a value must be UTF-8 text', {
    hint: 'encode other data with base64',
  })
}

export const kv = defineCommand<KvCommandOptions>({
  summary: 'read and write small values that all nodes share',
  description:
    'Every node has all values and answers from its own copy, even during a network partition. The last writer wins. See docs/nodes/kv.md.',
  arguments: [
    argument('<action>', 'what to do').choices(['get', 'put', 'rm', 'ls', 'watch']),
    argument('[key]', 'the key; for ls and watch, a key prefix'),
    argument('[value]', 'for put: up to 64 KB of text, or - for standard input'),
  ],
  options: [nodeOption(), jsonOption()],
  examples: [
    ['serfnode kv put shop/banner Sale', 'set a value'],
    ['serfnode kv get shop/banner', 'print it, on any host'],
    ['serfnode kv watch shop/', 'a line for each key, and for each change'],
  ],
  runsIn: 'node',
  readsStdin: ({ value }) => value === '-',
  run: async ({ action, key, value, json = false }, context) => {
    const { out } = context
    if (action === 'watch') return watch(key ?? '', json, context)
    if (action === 'ls') {
      const { items } = await storeReader(context).get('/v1/kv', { prefix: key ?? '' })
      for (const line of json ? [JSON.stringify(items, null, 2)] : items.map(formatItem))
        out.print(line)
      return 0
    }
    if (key === undefined) throw new CommandError('usage', `kv ${action} needs a key`)
    if (action !== 'get') {
      const body = { key, value: action === 'rm' ? null : await readValue(value, context) }
      await createAgentClient(context, `write ${key}`, TIMEOUT).post('/v1/kv', body)
      return 0
    }
    const [item] = (await storeReader(context).get('/v1/kv', { key })).items
    if (!item)
      throw new CommandError('not-found', `there is no key ${key}`, {
        hint: [{ text: 'to list them', command: 'serfnode kv ls' }],
      })
    if (json) out.print(JSON.stringify(item, null, 2))
    else if (out.columns === undefined) out.print(item.value.replace(/\n$/, ''))
    else for (const line of item.value.replace(/\n$/, '').split('\n')) out.line(line)
    return 0
  },
})
