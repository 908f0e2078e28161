import { lookup } from 'node:dns/promises'
import { parseEngineAddress } from '../../drivers/docker/endpoint/address.ts'
import type { SshHost } from '../../drivers/docker/endpoint/ssh.ts'
import { embedScript } from '../../lib/embed-script.ts'
import { normalizeIp } from '../../lib/ip.ts'
import { deadlineSignal, pause } from '../../lib/time.ts'
import type { HostInterface } from '../../network/advertise/host-address/host-network.ts'
import { isDockerBridge, isFloatingLabel } from '../../network/advertise/local-address.ts'
import { floatingAddressError, noIpv4Error } from '../hosts/address/refusals.ts'

/** What an ssh login tells about a machine's network, even if it has no Docker. */
export type LoginFacts = {
  /** The IPv4 address by which the user named the machine. Undefined for a name that only ssh knows. */
  given: string | undefined
  /** The machine's own address at which the login arrived. */
  loggedInAt: string | undefined
  /** Those at which others might reach it over IPv4. Undefined if it cannot list them. */
  interfaces: HostInterface[] | undefined
}

const SCRIPT = embedScript('./login-facts.sh', import.meta.url)
const TIMEOUT_MS = 60_000
const LOOKUP_TIMEOUT_MS = 5_000

export const parseLoginFacts = (lines: readonly string[]): Omit<LoginFacts, 'given'> => {
  const text = lines.filter((line) => !isFloatingLine(line)).join('\n')
  const interfaces = [...text.matchAll(/^\d+: (\S+)\s+inet ([\d.]+)(\/\d+)?/gm)]
    .map(([, name = '', address = '', prefix = '/32']) => ({
      name,
      address,
      network: normalizeIp(address + prefix),
    }))
    .filter(({ name, address }) => !isDockerBridge(name) && !/^(127|169\.254)\./.test(address))
  return {
    loggedInAt: /^login \S+ \d+ (\S+) /m.exec(text)?.[1],
    interfaces: lines.includes('listed') ? interfaces : undefined,
  }
}

const isFloatingLine = (line: string): boolean => line.split(/[ \\]/).some(isFloatingLabel)

/** The address of the login, if it is a floating one. */
const findFloatingLogin = (lines: readonly string[]): string | undefined => {
  const { loggedInAt } = parseLoginFacts(lines)
  const isFloating = lines.some((line) => isFloatingLine(line) && line.includes(` ${loggedInAt}/`))
  return isFloating ? loggedInAt : undefined
}

/** Throws CommandError if the machine has only IPv6, or was reached at a floating address. */
export const checkLogin = async (host: SshHost, signal: AbortSignal): Promise<LoginFacts> => {
  const lines: string[] = []
  const [given] = await Promise.all([
    resolveGivenAddress(host),
    host.run(SCRIPT, (line) => lines.push(line), deadlineSignal(TIMEOUT_MS, signal)),
  ])
  const facts = parseLoginFacts(lines)
  if (facts.interfaces?.length === 0) throw noIpv4Error(host.at)
  const address = findFloatingLogin(lines)
  if (address) throw floatingAddressError(address)
  return { ...facts, given }
}

const resolveGivenAddress = async ({ at }: SshHost): Promise<string | undefined> => {
  const address = parseEngineAddress(at)
  if (address.type !== 'ssh') return undefined
  const done = new AbortController()
  const found = lookup(address.host, 4).catch(() => undefined)
  const result = await Promise.race([found, pause(LOOKUP_TIMEOUT_MS, done.signal)])
  done.abort()
  return result?.address
}
