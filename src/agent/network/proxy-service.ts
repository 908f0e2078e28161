// Controls the node's HAProxy process. Changes go through its runtime API where possible, and
// through a reload by s6 otherwise.

import { existsSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { readFileIfExists, writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { pollUntil } from '../../lib/time.ts'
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
import { PROXY_CERTIFICATE_FILE, PROXY_DIR } from '../node/paths.ts'
import { controlService, readServiceState, startService } from '../node/s6.ts'

const S6_SERVICE = 'forward'
const CONFIG_FILE = `${PROXY_DIR}/haproxy.cfg`
const RUNTIME_SOCKET = `${PROXY_DIR}/control.sock`
const MASTER_SOCKET = `${PROXY_DIR}/master.sock`
/** Exists while HAProxy waits for its first connection. It reads its configuration afterwards. */
const AWAITS_CLIENT_FILE = `${PROXY_DIR}/standby`
const READY_TIMEOUT_MS = 10_000
/** HAProxy misses a reload signal while it is starting or reading its configuration. */
const RESIGNAL_MS = 500
/** HAProxy reads a line of at most 16 KiB. */
const COMMANDS_PER_LINE = 20

/** Whether HAProxy is running or awaits its first client, possibly with an outdated configuration. */
export const isProxyRunning = async (): Promise<boolean> =>
  (await readServiceState(S6_SERVICE, 'up')) === 'true'

/** Sends commands to one of HAProxy's sockets and returns the response. */
const sendCommands = async (
  commands: readonly string[],
  path = RUNTIME_SOCKET,
): Promise<string> => {
  const socket = connect(path)
  socket.setTimeout(2_000, () => socket.destroy(new Error('HAProxy does not answer')))
  // Half-close the socket, because the master keeps waiting for more commands otherwise.
  socket.end(`${commands.join(';')}\n`)
  return text(socket)
}

type ProxyTarget = Pick<ProxySpec, 'certificateId'> & {
  backends: readonly HaproxyBackend[]
  servesOtherHosts: boolean
}

const isServedOnDemand = ({ servesOtherHosts }: ProxyTarget): boolean =>
  !servesOtherHosts && existsSync(AWAITS_CLIENT_FILE)

/** The runtime commands that the running proxy still needs. Undefined if it needs a reload. */
const pendingCommands = async ({
  backends,
  certificateId,
}: ProxyTarget): Promise<string[] | undefined> => {
  // The configuration's `description` tells which certificate the running process has loaded.
  if (certificateId && !(await sendCommands(['show info'])).includes(certificateId))
    return undefined
  return planRuntimeCommands(backends, parseServerState(await sendCommands(['show servers state'])))
}

/** Applies `spec` and resolves when new connections use it. Open connections are not affected. */
export const applyProxyConfig = async (spec: ProxySpec, signal: AbortSignal): Promise<void> => {
  await mkdir(PROXY_DIR, { recursive: true, mode: 0o700 })
  const { fixed, names, ...rendered } = renderHaproxyConfig(spec, RUNTIME_SOCKET)
  const target = { ...rendered, certificateId: spec.certificateId }
  const previous = await readFileIfExists(CONFIG_FILE)
  if (previous !== fixed + names) await writeAtomic(CONFIG_FILE, fixed + names, 0o600)
  if (isServedOnDemand(target)) return
  const isRunning = await isProxyRunning()
  if (isRunning && previous?.startsWith(fixed) && (await updateServers(target))) return
  await (isRunning ? controlService(S6_SERVICE, ['-2']) : startService(S6_SERVICE))
  await waitUntilApplied(target, signal)
}

export const saveCertificate = async (pem: string, replacesOne: boolean): Promise<void> => {
  await mkdir(PROXY_DIR, { recursive: true, mode: 0o700 })
  await writeAtomic(PROXY_CERTIFICATE_FILE, pem, 0o600)
  // It fails if no proxy runs, and the reload loads the file in any case.
  if (replacesOne) await swapCertificate(PROXY_CERTIFICATE_FILE, pem).catch(() => {})
}

/**
 * Gives the running process a new certificate, ahead of the reload. A connection that it has accepted
 * stays with it, and would retry in vain against a proxy that has already switched.
 */
const swapCertificate = async (file: string, pem: string): Promise<void> => {
  // In the other order, HAProxy 3.0 refuses all connections until it is reloaded.
  const stores = ['cert', 'ca-file']
  for (const store of stores) await sendCommands([`set ssl ${store} ${file} <<\n${pem.trim()}\n`])
  await sendCommands(stores.map((store) => `commit ssl ${store} ${file}`))
}

/** Updates the servers without a reload. Returns false if that is not enough. */
const updateServers = async (target: ProxyTarget): Promise<boolean> => {
  // It does not answer yet if a connection has just started it.
  const commands = await pendingCommands(target).catch(() => undefined)
  if (!commands) return false
  for (const batch of toBatches(commands)) await sendCommands(batch)
  return isApplied(await pendingCommands(target))
}

/** Servers that are only waiting to be deleted still have open connections. */
const isApplied = (commands: readonly string[] | undefined): boolean =>
  commands?.every((command) => command.startsWith('del ')) ?? false

const toBatches = (commands: readonly string[]): string[][] =>
  Array.from({ length: Math.ceil(commands.length / COMMANDS_PER_LINE) }, (_, index) =>
    commands.slice(index * COMMANDS_PER_LINE, (index + 1) * COMMANDS_PER_LINE),
  )

const waitUntilApplied = async (target: ProxyTarget, signal: AbortSignal): Promise<void> => {
  let resignalAt = performance.now() + RESIGNAL_MS
  const hasLoaded = async (): Promise<boolean> => {
    if (isServedOnDemand(target)) return true
    if (isApplied(await pendingCommands(target).catch(() => undefined))) return true
    if (performance.now() > resignalAt) {
      resignalAt = performance.now() + RESIGNAL_MS
      await controlService(S6_SERVICE, ['-2'])
    }
    return false
  }
  if (await pollUntil(hasLoaded, { timeoutMs: READY_TIMEOUT_MS, intervalMs: 20, signal })) return
  signal.throwIfAborted()
  throw new Error('HAProxy did not load its new configuration')
}

/** `client` is an IP address. `server` has a port too, which is 0 if it is the one that the client called. */
type ProxySession = { client: string; server: string }

/**
 * Closes open connections with peers that are gone, on which the other end would otherwise wait.
 * `findSuspect` returns the address of a session's peer if that is in doubt, and `isDead` decides.
 */
export const closeDeadSessions = async (
  findSuspect: (session: ProxySession) => string | undefined,
  isDead: (address: string) => Promise<boolean>,
  log: Logger,
): Promise<void> => {
  // HAProxy has never run. Checking the socket is cheaper than asking s6, which starts a process.
  if (!existsSync(MASTER_SOCKET)) return
  const workers = parseWorkerPids(await sendCommands(['show proc'], MASTER_SOCKET))
  const listSuspectSessions = async () => {
    const sessions = []
    for (const worker of workers) {
      const servers = parseServerState(await sendToWorker(worker, 'show servers state'))
      for (const session of parseSessions(await sendToWorker(worker, 'show sess'))) {
        const server = servers.get(session.backend)?.get(session.server)?.address ?? ''
        const address = findSuspect({ client: session.client, server })
        if (address !== undefined) sessions.push({ worker, id: session.id, address })
      }
    }
    return sessions
  }
  const suspects = [...new Set((await listSuspectSessions()).map(({ address }) => address))]
  const verdicts = await Promise.all(suspects.map(isDead))
  const dead = suspects.filter((_, index) => verdicts[index])
  if (dead.length === 0) return
  // List the sessions again: the check took seconds, and HAProxy reuses session ids.
  for (const { worker, id, address } of await listSuspectSessions()) {
    if (dead.includes(address)) await sendToWorker(worker, `shutdown session ${id}`)
  }
  for (const address of dead)
    log.info({}, `closed the proxy's connections with ${address}, which does not answer`)
}

const sendToWorker = (worker: string, command: string): Promise<string> =>
  sendCommands([`@!${worker} ${command}`], MASTER_SOCKET)

/** Returns no statistics if the proxy does not answer. */
const readServerStats = (): Promise<string> => sendCommands(['show stat -1 4 -1']).catch(() => '')

export const readUsedAddresses = async (): Promise<Set<string>> =>
  parseActiveAddresses(await readServerStats())

export const readConnectionCounts = async () => parseConnectionCounts(await readServerStats())

export const stopProxy = async (): Promise<void> => {
  if (await isProxyRunning()) await controlService(S6_SERVICE, ['-d'])
}
