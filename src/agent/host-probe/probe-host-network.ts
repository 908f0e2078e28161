import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { promisify } from 'node:util'
import type { ProbeReport, ProbeTarget } from '../../views/schema/host-probe.ts'
import { listResolvers, queryDns } from './query-dns.ts'
import { tryTcp } from './try-port.ts'

/** Runs in a helper on the host's own network, to tell the host's faults from those of containers. */
export const probeHostNetwork = async (
  targets: readonly ProbeTarget[],
): Promise<ProbeReport<'hostNetwork'>> => {
  const tries = targets.map(async ({ id, address, gossipPort }) =>
    address !== undefined && (await tryTcp(address, gossipPort)) === 'open' ? [id] : [],
  )
  const queries = (await listResolvers()).map(async (address) => ({
    address,
    reply: await queryDns(address),
  }))
  const [reached, resolvers, hasNat] = await Promise.all([
    Promise.all(tries),
    Promise.all(queries),
    findNat(),
  ])
  const interfaces = Object.values(networkInterfaces()).flatMap((each) => each ?? [])
  const addresses = interfaces.map(({ address }) => address)
  return { reached: reached.flat(), addresses, resolvers, hasNat }
}

const readRules = (program: string, ...args: string[]): Promise<string | undefined> =>
  promisify(execFile)(program, args, { timeout: 10_000, maxBuffer: 64 << 20 }).then(
    ({ stdout }) => stdout,
    () => undefined,
  )

/** Reading a table of legacy iptables would load it, so it is read only if it is listed. */
const findNat = async (): Promise<boolean | undefined> => {
  const legacyTables = await readFile('/proc/net/ip_tables_names', 'utf8').catch(() => '')
  const rulesets = await Promise.all([
    readRules('nft', '--terse', 'list', 'ruleset'),
    /^nat$/m.test(legacyTables) ? readRules('iptables-legacy-save', '-t', 'nat') : '',
  ])
  if (rulesets.some((rules) => rules !== undefined && hasEngineNat(rules))) return true
  return rulesets.includes(undefined) ? undefined : false
}

/** The names of the engines' tables and chains. */
const ENGINE_NAMES = /\b(docker-bridges|netavark)\b|\b(DOCKER\b|CNI-|NETAVARK)/

/** A flush may be followed by the NAT of a VPN gateway, and Serfnode's own tables come back by themselves. */
export const hasEngineNat = (ruleset: string): boolean =>
  ruleset
    .split(/^table /m)
    .some((table) => ENGINE_NAMES.test(table) && /\b(masquerade|snat)\b/i.test(table))
