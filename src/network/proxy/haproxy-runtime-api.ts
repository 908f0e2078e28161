/* Parses the responses of HAProxy's runtime API, and plans the commands that avoid a reload. */

import { joinHostPort } from '../../lib/net.ts'
import type { HaproxyBackend } from './haproxy-backends.ts'

/** `address` is `ip:port`, with port 0 if the server keeps the client's destination port. */
type RunningServer = { isEnabled: boolean; address: string }

/** The servers of the running proxy, by backend and name. */
type RunningBackends = ReadonlyMap<string, ReadonlyMap<string, RunningServer>>

/** The column of a server's port in `show servers state`. */
const PORT_COLUMN = 18

/** Parses `show servers state`, which omits backends without servers. */
export const parseServerState = (response: string): RunningBackends => {
  const running = new Map<string, Map<string, RunningServer>>()
  for (const line of response.split('\n')) {
    const fields = line.split(' ')
    const [, backend, , server, ip = '', , admin] = fields
    if (line.startsWith('#') || !backend || !server) continue
    const servers = running.get(backend) ?? new Map<string, RunningServer>()
    const address = joinHostPort(ip, Number(fields[PORT_COLUMN]))
    running.set(backend, servers.set(server, { isEnabled: admin === '0', address }))
  }
  return running
}

/** Parses the master's `show proc`: the current worker first, then the old ones. */
export const parseWorkerPids = (response: string): string[] =>
  response.split('\n').flatMap((line) => /^(\d+)\s+worker\b/.exec(line)?.[1] ?? [])

/** Parses the CSV of `show stat`. */
const parseStats = (response: string) => {
  const [columns = [], ...rows] = response
    .trim()
    .split('\n')
    .map((line) => line.split(','))
  return rows.map((row) => {
    const field = (column: string): string => row[columns.indexOf(column)] ?? ''
    return { field, ip: field('addr').replace(/:\d+$/, '') }
  })
}

/** From `show stat`, the addresses that have a connection, or got one in the last second. */
export const parseActiveAddresses = (response: string): Set<string> => {
  const active = parseStats(response).filter(
    ({ field }) => Number(field('scur')) > 0 || ['0', '1'].includes(field('lastsess')),
  )
  return new Set(active.map(({ ip }) => ip))
}

/** From `show stat`, the total number of connections of each server. */
export const parseConnectionCounts = (
  response: string,
): { counter: string; ip: string; count: number }[] =>
  parseStats(response).map(({ field, ip }) => ({
    counter: `${field('# pxname')}/${field('svname')}`,
    ip,
    count: Number(field('stot')),
  }))

/** Server-side states before the connection is established. HAProxy redispatches these itself. */
const CONNECTING = /\bscb=\[[0-7],/

/** Parses the established connections in `show sess`. `client` is an IP address, if it has one. */
export const parseSessions = (
  response: string,
): { id: string; client: string; backend: string; server: string }[] =>
  response.split('\n').flatMap((line) => {
    const [, id, backend, server] = /^(0x[0-9a-f]+): .*\bbe=(\S+) srv=(\S+)/.exec(line) ?? []
    const [, client = ''] = /\bsrc=(?:::ffff:(?=\d+\.))?(\S+):\d+ /.exec(line) ?? []
    return id && backend && server && !CONNECTING.test(line)
      ? [{ id, client, backend, server }]
      : []
  })

/**
 * The commands that change the servers of a running proxy. Unlike a reload, they leave no old process
 * behind, and they affect no connection. Undefined if a reload is needed.
 */
export const planRuntimeCommands = (
  backends: readonly HaproxyBackend[],
  running: RunningBackends,
): string[] | undefined => {
  const desired = new Map(backends.map((backend) => [backend.name, backend.servers]))
  if (backends.some(({ name, servers }) => servers.size > 0 && !running.has(name))) return undefined
  const names = [...running.keys()].filter((name) => !name.startsWith('own_'))
  // An obsolete per-port backend would still take connections that are meant for the name's
  // default.
  if (names.some((name) => name.includes('_') && !desired.has(name))) return undefined
  return names.flatMap((name) => {
    const servers = desired.get(name) ?? new Map<string, string>()
    const current = running.get(name) ?? new Map<string, RunningServer>()
    const obsolete = [...current].filter(([id]) => !servers.has(id))
    return [
      ...[...servers].flatMap(([id, server]) => {
        if (current.get(id)?.isEnabled) return []
        const add = current.has(id) ? [] : [`add server ${name}/${id} ${server}`]
        return [...add, `enable server ${name}/${id}`]
      }),
      // A server with open connections cannot be deleted, so disable it to stop new ones.
      ...obsolete.flatMap(([id, { isEnabled }]) =>
        isEnabled ? [`disable server ${name}/${id}`] : [],
      ),
      ...obsolete.map(([id]) => `del server ${name}/${id}`),
    ]
  })
}
