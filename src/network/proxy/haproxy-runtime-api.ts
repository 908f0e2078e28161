import { joinHostPort } from '../../lib/net.ts'
import type { HaproxyBackend } from './haproxy-backends.ts'

/** `isEnabled`: it gets connections; `address`: its `address:port`, with port 0 where each port is itself. */
export type RunningServer = { isEnabled: boolean; address: string }

/** Servers of the running forwarder by backend. */
export type RunningBackends = ReadonlyMap<string, ReadonlyMap<string, RunningServer>>

/** The field of a server's port. */
const PORT = 18

/** Reads what HAProxy answers to `show servers state`; backends without servers are not in it. */
export const parseServerState = (answer: string): RunningBackends => {
  const running = new Map<string, Map<string, RunningServer>>()
  for (const line of answer.split('\n')) {
    const fields = line.split(' ')
    const [, backend, , server, ip = '', , admin] = fields
    if (line.startsWith('#') || !backend || !server) continue
    const servers = running.get(backend) ?? new Map<string, RunningServer>()
    const address = joinHostPort(ip, Number(fields[PORT]))
    running.set(backend, servers.set(server, { isEnabled: admin === '0', address }))
  }
  return running
}

/** Reads the process ids in what HAProxy's master answers to `show proc`: the present worker, then old ones. */
export const parseWorkerPids = (answer: string): string[] =>
  answer.split('\n').flatMap((line) => /^(\d+)\s+worker\b/.exec(line)?.[1] ?? [])

/** The servers in what HAProxy answers to `show stat`. */
const readServers = (answer: string) => {
  const [titles = [], ...rows] = answer
    .trim()
    .split('\n')
    .map((line) => line.split(','))
  return rows.map((row) => {
    const field = (title: string): string => row[titles.indexOf(title)] ?? ''
    return { field, ip: field('addr').replace(/:\d+$/, '') }
  })
}

/** Of those, the addresses that have connections, or got one in the last second. */
export const parseActiveAddresses = (answer: string): Set<string> => {
  const used = readServers(answer).filter(
    ({ field }) => Number(field('scur')) > 0 || ['0', '1'].includes(field('lastsess')),
  )
  return new Set(used.map(({ ip }) => ip))
}

/** How many connections each of them has had. */
export const parseConnectionCounts = (
  answer: string,
): { counter: string; ip: string; count: number }[] =>
  readServers(answer).map(({ field, ip }) => ({
    counter: `${field('# pxname')}/${field('svname')}`,
    ip,
    count: Number(field('stot')),
  }))

/** States of the side of the server before it is connected; such a connection goes on to another server by itself. */
const CONNECTING = /\bscb=\[[0-7],/

/** Reads the established connections in what HAProxy answers to `show sess`. */
export const parseSessions = (answer: string): { id: string; backend: string; server: string }[] =>
  answer.split('\n').flatMap((line) => {
    const [, id, backend, server] = /^(0x[0-9a-f]+): .*\bbe=(\S+) srv=(\S+)/.exec(line) ?? []
    return id && backend && server && !CONNECTING.test(line) ? [{ id, backend, server }] : []
  })

/**
 * The commands by which a running forwarder gets other servers. No connection notices them, and no second
 * process stays for the old ones. Undefined: it needs its new configuration.
 */
export const planRuntimeCommands = (
  backends: readonly HaproxyBackend[],
  running: RunningBackends,
): string[] | undefined => {
  const wanted = new Map(backends.map((one) => [one.name, one.servers]))
  if (backends.some(({ name, servers }) => servers.size > 0 && !running.has(name))) return undefined
  const names = [...running.keys()].filter((name) => !name.startsWith('own_'))
  // It would still take connections that are now meant for the name's other targets.
  if (names.some((name) => name.includes('_') && !wanted.has(name))) return undefined
  return names.flatMap((name) => {
    const servers = wanted.get(name) ?? new Map<string, string>()
    const known = running.get(name) ?? new Map<string, RunningServer>()
    const gone = [...known].filter(([id]) => !servers.has(id))
    return [
      ...[...servers].flatMap(([id, server]) => {
        if (known.get(id)?.isEnabled) return []
        const add = known.has(id) ? [] : [`add server ${name}/${id} ${server}`]
        return [...add, `enable server ${name}/${id}`]
      }),
      // One with open connections cannot be removed, and gets no new ones.
      ...gone.flatMap(([id, { isEnabled }]) => (isEnabled ? [`disable server ${name}/${id}`] : [])),
      ...gone.map(([id]) => `del server ${name}/${id}`),
    ]
  })
}
