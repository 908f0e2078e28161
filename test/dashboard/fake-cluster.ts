import { Readable } from 'node:stream'
import type { Child, Member, NodeStatus } from '../../src/api/client/api-types.ts'
import type { ClusterLink, NodeLinks } from '../../src/dashboard/link.ts'
import { createFeed } from '../../src/lib/feed.ts'

export const SINCE = '2027-01-15T08:00:00.000Z'

export const member = (name: string, rest: Partial<Member> = {}): Member => ({
  id: `${name}.1`,
  name,
  role: 'app',
  addr: '10.0.0.1',
  port: 7946,
  status: 'alive',
  tags: { timestamp: '1800000000' },
  ...rest,
})

export const child = (name: string, rest: Partial<Child> = {}): Child => ({
  name,
  container: name,
  image: name,
  state: 'running',
  since: SINCE,
  restarts: 0,
  warnings: [],
  ...rest,
})

export const nodeStatus = (
  { id, name, role, addr }: Member,
  rest: Partial<NodeStatus> = {},
): NodeStatus => ({
  index: '1',
  id,
  name,
  role,
  cluster: 'default',
  version: '1.0.0',
  reach: 'hosts',
  phase: 'up',
  ports: {},
  serf_ip: addr,
  serf_port: '7946',
  service_port: '0',
  timestamp: '1800000000',
  warnings: [],
  children: [child('app')],
  ...rest,
})

/** Stands in for nodes that cannot be real: a thousand, or one that sends nonsense. `responses` is by path; an array is a log. */
export const fakeCluster = (
  members: Member[],
  responses: Record<string, (target: Member) => object> = {},
) => {
  const feed = createFeed<'news'>({ limit: 1, overflowItem: 'news' })
  const handlers: typeof responses = {
    '/members': () => ({ self: members[0]?.id, members }),
    '/services': () => ({
      services: members.map((node) => ({ ...node, service_ip: node.addr, ports: {} })),
    }),
    '/events': () => ({ events: [] }),
    '/node': nodeStatus,
    ...responses,
  }
  const posted: string[] = []
  const requested: string[] = []
  const opened: AbortSignal[] = []
  let index = 1
  const link: ClusterLink = async (url, { target = members[0]!, method, signal }) => {
    const path = url.replace('/v1', '')
    const { pathname, searchParams } = new URL(path, 'http://node')
    if (method) posted.push(path)
    else requested.push(path)
    if (!method && !handlers[pathname]) return { status: 404, body: Readable.from([]) }
    if (searchParams.get('watch') === `${index}`) await feed.read(signal).next()
    const response = handlers[pathname]?.(target)
    const text = Array.isArray(response)
      ? response.map((line) => `${JSON.stringify(line)}\n`).join('')
      : JSON.stringify({ ...response, index: `${index}` })
    return { status: 200, body: Readable.from([Buffer.from(text)]) }
  }
  const open = async (signal: AbortSignal): Promise<ClusterLink> => {
    opened.push(signal)
    return link
  }
  const links: NodeLinks = {
    local: (_, signal) => open(signal),
    remote: (_, signal) => open(signal),
    control: (_, __, signal) => open(signal),
    operate: () => Promise.reject(new Error('the fake cluster has no engine')),
    published: async () => [],
  }
  return {
    links,
    posted,
    requested,
    openLinks: () => opened.filter(({ aborted }) => !aborted).length,
    changed: (): void => {
      index++
      feed.publish(['news'])
    },
  }
}

export const logAt =
  (...seconds: number[]) =>
  () =>
    seconds.map((second) => ({
      time: `2027-01-15T08:00:0${second}Z`,
      stream: 'stdout',
      line: `line${second}`,
    }))
