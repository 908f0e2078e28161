import type { Server } from 'node:net'
import { encode } from '@msgpack/msgpack'
import { handleRequest } from './commands.ts'
import {
  createMembers,
  type FakeMember,
  type FakeMemberList,
  fakeMember,
  withAddress,
} from './members.ts'
import { serveRpc } from './rpc.ts'

/** The part of Serf's configuration that the fake reads. */
export type FakeSerfConfig = {
  node_name: string
  advertise: string
  rpc_addr: string
  rpc_auth: string
  tags: Record<string, string>
}

export type EmitMemberEvent = (
  type: 'member-join' | 'member-leave' | 'member-update',
  member: FakeMember,
) => void

export type FakeSerf = {
  server: Server
  members: FakeMemberList
  /** Replaces all other members with `count` new ones, and emits one join event. */
  setMembers: (count: number) => void
  /** Moves a member's service to another address, and returns that address. */
  move: (index: number) => string
  /** Makes a member join if it is absent, and leave if it is present. */
  toggle: (index: number) => void
}

/** Serf coalesces member events for a second, but logs them immediately. */
const COALESCED_MS = 1_000
const STARTED_AT = 1_700_000_000

const parseAddress = (address: string): { host: string; port: number } => {
  const colon = address.lastIndexOf(':')
  return { host: address.slice(0, colon), port: Number(address.slice(colon + 1)) }
}

/** Starts a scriptable Serf: the RPC protocol is real, and the cluster is only a list. */
export const startFakeSerf = (config: FakeSerfConfig): FakeSerf => {
  const members = createMembers()
  const advertise = parseAddress(config.advertise)
  const self: FakeMember = {
    name: config.node_name,
    addr: advertise.host.split('.').map(Number) as unknown as FakeMember['addr'],
    port: advertise.port,
    tags: config.tags,
    status: 'alive',
  }
  members.set(self)
  const rpc = serveRpc(parseAddress(config.rpc_addr), (request, client) => {
    handleRequest(request, { client, members, config, emit: (type, member) => emit(type, member) })
  })

  const emit: EmitMemberEvent = (type, member) => {
    const word = type.replace('member-', '')
    const line = `[INFO] serf: EventMember${word[0]?.toUpperCase()}${word.slice(1)}: ${member.name}`
    const log = encode({ Log: `2026/01/01 00:00:00 ${line}` })
    for (const client of rpc.clients) for (const seq of client.monitors) client.respond(seq, log)
    setTimeout(() => {
      const event = members.event(type, member)
      for (const client of rpc.clients) for (const seq of client.streams) client.respond(seq, event)
    }, COALESCED_MS).unref()
  }

  return {
    server: rpc.server,
    members,
    setMembers: (count) => {
      for (const name of members.names()) if (name !== self.name) members.remove(name)
      for (let index = 0; index < count; index += 1) members.set(fakeMember(index, STARTED_AT))
      emit('member-join', fakeMember(0, STARTED_AT))
    },
    move: (index) => {
      const member = members.get(fakeMember(index, STARTED_AT).name)
      if (!member) throw new RangeError(`no member ${index}`)
      const [a, b, c, d] = member.addr
      const next = withAddress(member, [a, b === 99 ? 98 : 99, c, d])
      members.set(next)
      emit('member-update', next)
      return next.addr.join('.')
    },
    toggle: (index) => {
      const member = fakeMember(index, STARTED_AT)
      const left = members.remove(member.name)
      if (!left) members.set(member)
      emit(left ? 'member-leave' : 'member-join', member)
    },
  }
}
