import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { readFileIfExists, writeAtomic } from '../../lib/files.ts'
import { pause } from '../../lib/time.ts'
import type { HaproxyBackend, ProxySpec } from '../../network/proxy/haproxy-backends.ts'
import { renderHaproxyConfig } from '../../network/proxy/haproxy-config.ts'
import {
  parseActiveAddresses,
  parseConnectionCounts,
  parseServerState,
  parseSessions,
  parseWorkerPids,
  planRuntimeCommands,
} from '../../network/proxy/haproxy-runtime-api.ts'
import { PROXY_DIR } from '../node/paths.ts'
import { controlService, readServiceState } from '../node/s6.ts'

const SERVICE = 'forward'
const CONFIG = `${PROXY_DIR}/haproxy.cfg`
const CONTROL = `${PROXY_DIR}/control.sock`
const MASTER = `${PROXY_DIR}/master.sock`
const READY_MS = 10_000
/** One that is just starting, or reading its configuration, does not hear that there is a newer one. */
const TELL_AGAIN_MS = 500
/** HAProxy reads a line of at most 16 KiB. */
const COMMANDS_AT_ONCE = 20

/** Whether it runs, if perhaps with what was right before. */
export const isProxyRunning = async (): Promise<boolean> =>
  (await readServiceState(SERVICE, 'up')) === 'true'

/** What HAProxy answers to commands on one of its sockets. */
const ask = async (commands: readonly string[], path = CONTROL): Promise<string> => {
  const socket = connect(path)
  socket.setTimeout(2_000, () => socket.destroy(new Error('HAProxy does not answer')))
  // Its master goes on listening for commands as long as there may be more.
  socket.end(`${commands.join(';')}\n`)
  return text(socket)
}

/** What is missing in the forwarder that runs; undefined: it has to read its configuration. */
const missing = async (backends: readonly HaproxyBackend[]): Promise<string[] | undefined> =>
  planRuntimeCommands(backends, parseServerState(await ask(['show servers state'])))

/**
 * Has the forwarder do this. Open connections go on with what was before. Resolves when new ones find
 * their way.
 */
export const applyProxyConfig = async (
  forwarding: ProxySpec,
  signal: AbortSignal,
): Promise<void> => {
  await mkdir(PROXY_DIR, { recursive: true, mode: 0o700 })
  const { fixed, names, backends } = renderHaproxyConfig(forwarding, CONTROL)
  const before = await readFileIfExists(CONFIG)
  if (before !== fixed + names) await writeAtomic(CONFIG, fixed + names, 0o600)
  const runs = await isProxyRunning()
  if (runs && before?.startsWith(fixed) && (await changeServers(backends))) return
  await controlService(SERVICE, [runs ? '-2' : '-u'])
  await untilReady(backends, signal)
}

/** Without a reload, where that is enough. */
const changeServers = async (backends: readonly HaproxyBackend[]): Promise<boolean> => {
  const commands = await missing(backends)
  if (!commands) return false
  for (const some of inParts(commands)) await ask(some)
  return isDone(await missing(backends))
}

/** What remains to be removed has open connections. */
const isDone = (commands: readonly string[] | undefined): boolean =>
  commands?.every((one) => one.startsWith('del ')) ?? false

const inParts = (commands: readonly string[]): string[][] =>
  Array.from({ length: Math.ceil(commands.length / COMMANDS_AT_ONCE) }, (_, at) =>
    commands.slice(at * COMMANDS_AT_ONCE, (at + 1) * COMMANDS_AT_ONCE),
  )

const untilReady = async (
  backends: readonly HaproxyBackend[],
  signal: AbortSignal,
): Promise<void> => {
  const until = performance.now() + READY_MS
  let tellAt = performance.now() + TELL_AGAIN_MS
  for (;;) {
    if (isDone(await missing(backends).catch(() => undefined))) return
    const now = performance.now()
    if (now > until) throw new Error('HAProxy does not take its configuration')
    if (now > tellAt) {
      await controlService(SERVICE, ['-2'])
      tellAt = now + TELL_AGAIN_MS
    }
    await pause(20, signal)
    signal.throwIfAborted()
  }
}

/**
 * Ends open connections to places that do not answer any more: the host is gone, and whoever waits for an
 * answer would wait for a quarter of an hour. `isAlive`: the cluster still has somebody there.
 */
export const closeDeadSessions = async (
  isAlive: (place: string) => boolean,
  answers: (place: string) => Promise<boolean>,
): Promise<void> => {
  // It has never run; asking its supervisor would start a program.
  if (!existsSync(MASTER)) return
  const dead = new Map<string, Promise<boolean>>()
  const isDead = (place: string): Promise<boolean> => {
    const found = dead.get(place) ?? answers(place).then((is) => !is)
    dead.set(place, found)
    return found
  }
  for (const worker of parseWorkerPids(await ask(['show proc'], MASTER))) {
    const tell = (command: string) => ask([`@!${worker} ${command}`], MASTER)
    const servers = parseServerState(await tell('show servers state'))
    const open = async () =>
      parseSessions(await tell('show sess')).flatMap(({ id, backend, server }) => {
        const place = servers.get(backend)?.get(server)?.address
        // With port 0 it is a container of this engine, whose end the kernel reports.
        return place === undefined || place.endsWith(':0') || isAlive(place) ? [] : { id, place }
      })
    for (const place of new Set((await open()).map((one) => one.place))) {
      if (!(await isDead(place))) continue
      // Listed again: that took seconds, and the id of a connection that has ended goes to the next one.
      for (const one of await open())
        if (one.place === place) await tell(`shutdown session ${one.id}`)
    }
  }
}

/** A forwarder that does not answer has none. */
const servers = (): Promise<string> => ask(['show stat -1 4 -1']).catch(() => '')

export const readUsedAddresses = async (): Promise<Set<string>> =>
  parseActiveAddresses(await servers())

export const readConnectionCounts = async () => parseConnectionCounts(await servers())

export const stopProxy = async (): Promise<void> => {
  if (await isProxyRunning()) await controlService(SERVICE, ['-d'])
}
