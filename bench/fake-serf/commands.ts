import { encode } from '@msgpack/msgpack'
import type { FakeMemberList } from './members.ts'
import type { FakeRpcRequest, RpcClient } from './rpc.ts'
import type { EmitMemberEvent, FakeSerfConfig } from './serf.ts'

type CommandContext = {
  members: FakeMemberList
  config: FakeSerfConfig
  emit: EmitMemberEvent
  client: RpcClient
  seq: number
}
type RequestBody = FakeRpcRequest['body']

/** The RPC handlers. Each returns the response body, if any, or throws Serf's error message. */
const COMMANDS: Record<
  string,
  (body: RequestBody, context: CommandContext) => Uint8Array | undefined
> = {
  handshake: () => undefined,
  auth: ({ AuthKey }, { client, config }) => {
    client.authorized = AuthKey === config.rpc_auth
    if (!client.authorized) throw new Error('Invalid authentication token')
    return undefined
  },
  members: (_, { members }) => members.encoded(),
  'members-filtered': ({ Name }, { members }) => members.encoded(String(Name)),
  stream: (_, { client, seq }) => {
    client.streams.push(seq)
    return undefined
  },
  monitor: (_, { client, seq }) => {
    client.monitors.push(seq)
    return undefined
  },
  tags: ({ Tags, DeleteTags }, { members, config, emit }) => {
    const self = members.get(config.node_name)!
    const tags = { ...self.tags }
    for (const tag of (DeleteTags as string[] | null) ?? []) delete tags[tag]
    const next = { ...self, tags: { ...tags, ...(Tags as Record<string, string>) } }
    members.set(next)
    emit('member-update', next)
    return undefined
  },
  join: ({ Existing }) => encode({ Num: (Existing as string[]).length }),
  stats: (_, { config }) => encode({ agent: { name: config.node_name } }),
  event: () => undefined,
  // The agent's only query asks whether other nodes can reach it.
  query: ({ FilterNodes }, { client, seq }) => {
    const send = (Type: string, From: string) =>
      client.respond(seq, encode({ Type, From, Payload: Buffer.from('yes') }))
    setImmediate(() => {
      for (const name of FilterNodes as string[]) send('response', name)
      send('done', '')
    })
    return undefined
  },
  respond: () => undefined,
  stop: () => undefined,
  leave: () => undefined,
}

const BEFORE_AUTH = ['handshake', 'auth']

/** Responds to one request as Serf would. */
export const handleRequest = (
  { command, seq, body }: FakeRpcRequest,
  context: Omit<CommandContext, 'seq'>,
): void => {
  const { client } = context
  const run = COMMANDS[command]
  try {
    if (!client.authorized && !BEFORE_AUTH.includes(command)) {
      throw new Error('Authentication required')
    }
    if (!run) throw new Error('Unsupported command')
    client.respond(seq, run(body, { ...context, seq }))
  } catch (error) {
    client.respond(seq, undefined, (error as Error).message)
  }
}
