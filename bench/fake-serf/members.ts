import { encode } from '@msgpack/msgpack'

export type FakeMember = {
  name: string
  /** The four octets of an IPv4 address. */
  addr: readonly [number, number, number, number]
  port: number
  tags: Record<string, string>
  status: 'alive' | 'left'
}

/** Creates a member that looks like a node with one service and a unique role. */
export const fakeMember = (index: number, startedAt: number): FakeMember => {
  const addr = [10, 99, Math.floor(index / 250), 1 + (index % 250)] as const
  const role = `role${index}`
  return {
    name: `${role}.${index.toString(16).padStart(6, '0')}`,
    addr,
    port: 7946,
    status: 'alive',
    tags: createTags(role, addr.join('.'), startedAt),
  }
}

const createTags = (role: string, ip: string, startedAt: number): Record<string, string> => ({
  name: role,
  role,
  ip,
  serf_port: '7946',
  service: ip,
  service_port: '8080',
  ports: '8080t8080|5672t5672',
  timestamp: startedAt.toFixed(3),
})

/** Returns the member with its service at another address. */
export const withAddress = (member: FakeMember, addr: FakeMember['addr']): FakeMember => ({
  ...member,
  addr,
  tags: { ...member.tags, ip: addr.join('.'), service: addr.join('.') },
})

/** Serf's wire format, in which the address is the 16 bytes of Go's net.IP. */
const toWire = ({ name, addr, port, tags, status }: FakeMember) => ({
  Name: name,
  Addr: Uint8Array.from([...new Array(10).fill(0), 0xff, 0xff, ...addr]),
  Port: port,
  Tags: tags,
  Status: status,
  ProtocolMin: 1,
  ProtocolMax: 5,
  ProtocolCur: 2,
  DelegateMin: 2,
  DelegateMax: 5,
  DelegateCur: 5,
})

/**
 * The member list. Each member is encoded only once, so that the fake's own response time is not
 * attributed to the agent.
 */
export const createMembers = () => {
  const entries = new Map<string, { member: FakeMember; bytes: Uint8Array }>()
  return {
    get: (name: string): FakeMember | undefined => entries.get(name)?.member,
    set: (member: FakeMember): void => {
      entries.set(member.name, { member, bytes: encode(toWire(member)) })
    },
    remove: (name: string): boolean => entries.delete(name),
    names: (): string[] => [...entries.keys()],
    /** The response body of `members`, or of `members-filtered` with a name pattern. */
    encoded: (name = ''): Uint8Array => {
      const pattern = new RegExp(`^${name || '.*'}$`)
      const listed = [...entries.values()].filter(({ member }) => pattern.test(member.name))
      const head = Buffer.from([0x81, ...encode('Members'), 0xdd, 0, 0, 0, 0])
      head.writeUInt32BE(listed.length, head.length - 4)
      return Buffer.concat([head, ...listed.map(({ bytes }) => bytes)])
    },
    /** The body of a member event. */
    event: (type: string, member: FakeMember): Uint8Array =>
      encode({ Event: type, Members: [toWire(member)] }),
  }
}

export type FakeMemberList = ReturnType<typeof createMembers>
