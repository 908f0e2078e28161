import { execFile } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { listInterfaces } from '../../network/advertise/host-address/host-network.ts'
import type { ProbeReport, ProbeTarget } from '../../views/schema/host-probe.ts'
import { listResolvers, queryDns } from './query-dns.ts'
import { tryTcp } from './try-port.ts'

type NatOwner = ProbeReport<'hostNetwork'>['nat']

/** Runs in a helper on the host's own network, to tell the host's faults from those of containers. */
export const probeHostNetwork = async (
  targets: readonly ProbeTarget[],
  runDir: string,
): Promise<ProbeReport<'hostNetwork'>> => {
  const tries = targets.map(async ({ id, address, gossipPort }) =>
    address !== undefined && (await tryTcp(address, gossipPort)) === 'open' ? [id] : [],
  )
  const queries = (await listResolvers()).map(async (address) => ({
    address,
    reply: await queryDns(address),
  }))
  const [reached, resolvers, nat] = await Promise.all([
    Promise.all(tries),
    Promise.all(queries),
    findNat(),
  ])
  const addresses = listInterfaces().map(({ address }) => address)
  const wantsReboot = (await readdir(runDir).catch(() => undefined))?.includes('reboot-required')
  return { reached: reached.flat(), addresses, resolvers, nat, wantsReboot }
}

const readRules = (program: string, ...args: string[]): Promise<string | undefined> =>
  promisify(execFile)(program, args, { timeout: 10_000, maxBuffer: 64 << 20 }).then(
    ({ stdout }) => stdout,
    () => undefined,
  )

/** Reading a table of legacy iptables would load it, so it is read only if it is listed. */
const findNat = async (): Promise<NatOwner> => {
  const legacyTables = await readFile('/proc/net/ip_tables_names', 'utf8').catch(() => '')
  const rulesets = await Promise.all([
    readRules('nft', '--terse', 'list', 'ruleset'),
    /^nat$/m.test(legacyTables) ? readRules('iptables-legacy-save', '-t', 'nat') : '',
  ])
  const owner = findNatOwner(rulesets.join('\n'))
  return owner !== 'engine' && rulesets.includes(undefined) ? undefined : owner
}

/** The names of the engines' tables and chains. */
const ENGINE_NAMES = /\b(docker-bridges|netavark)\b|\b(DOCKER\b|CNI-|NETAVARK)/

/** Serfnode's own tables do not count: they come back by themselves after a flush. */
export const findNatOwner = (ruleset: string): NonNullable<NatOwner> => {
  const tables = ruleset
    .split(/^(?=table |\*nat$)/m)
    .filter(
      (text) => !text.startsWith('table inet serfnode') && /\b(masquerade|snat)\b/i.test(text),
    )
  if (tables.length === 0) return 'none'
  return tables.some((text) => ENGINE_NAMES.test(text)) ? 'engine' : 'other'
}
