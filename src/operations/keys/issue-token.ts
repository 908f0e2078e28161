import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { BlockList } from 'node:net'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type ParsedMember, parseMember } from '../../cluster/catalog/member.ts'
import { OPEN_TO_HOSTS_FILE, readSecret } from '../../cluster/secret/secret-file.ts'
import { encodeToken, type Seed } from '../../cluster/secret/token.ts'
import { isHostNode } from '../../connect/nodes/find-host.ts'
import { openSerf, readBootFile } from '../../connect/open-serf.ts'
import { CommandError } from '../../lib/command-error.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { joinHostPort, splitHostPort } from '../../lib/net.ts'
import { warnInLines } from '../../lib/terminal/screen.ts'
import { pollUntil } from '../../lib/time.ts'
import { parseStatus } from '../../views/node-status.ts'
import type { OperationContext } from '../context.ts'

/** How many other members a token lists, in case some are down when it is used. */
const EXTRA_SEEDS = 3

/** A node that has just started needs a moment to get a secret and an address. */
const READY_TIMEOUT_MS = 20_000

const NOTICE_AFTER_MS = 1_000

const OPEN_TIMEOUT_MS = 90_000

type InterfaceAddresses = NodeJS.Dict<Pick<NetworkInterfaceInfo, 'address' | 'cidr' | 'family'>[]>

/** Inside a node: the token with which others join its cluster. */
export const issueToken = async (context: OperationContext): Promise<string> => {
  await waitUntilReady(context)
  await openToHosts(context)
  const result = await readToken(context)
  if (!result) {
    throw new CommandError('failed', 'print the join token: this node has no secret yet', {
      hint: [
        {
          text: 'it may be waiting for its cluster, or encryption is off (SERFNODE_INSECURE=1); see',
          command: 'serfnode logs',
        },
      ],
    })
  }
  if (result.problem !== undefined) warnInLines(context.err, result.problem)
  return result.text
}

const toSeed = ({ member }: ParsedMember): Seed => {
  const { addr, port, tags } = member
  const peer_port = Number(tags['peer_port'])
  const isPort = Number.isInteger(peer_port) && peer_port > 0 && peer_port < 65_536
  return { address: joinHostPort(addr, port), ...(isPort && { peer_port }) }
}

const readLocalAddress = async ({ runDir }: OperationContext): Promise<string | undefined> =>
  (await readFileIfExists(join(runDir, 'me')))?.trim()

/** Waits until this node can issue a usable token, or until it is clear that it never will. */
const waitUntilReady = async (context: OperationContext): Promise<void> => {
  const { runDir, signal, err } = context
  const isReady = async (): Promise<boolean> => {
    if ((await readLocalAddress(context)) && (await readSecret())) return true
    // A node that is up without a secret does not encrypt its gossip.
    const phase = parseStatus(await readFileIfExists(join(runDir, 'status.json')))?.phase
    return phase === 'up' || phase === 'drained'
  }
  const awaitReady = (timeoutMs: number) =>
    pollUntil(isReady, { timeoutMs, intervalMs: 100, signal })
  if ((await awaitReady(NOTICE_AFTER_MS)) || signal.aborted) return
  err.line('waiting up to 20 s for the node to start')
  await awaitReady(READY_TIMEOUT_MS)
}

/** This node and the longest-running members; only this node while Serf is down. */
const findSeeds = async (context: OperationContext): Promise<Seed[]> => {
  const localAddress = await readLocalAddress(context)
  const members: ParsedMember[] = []
  try {
    using serf = await openSerf(context)
    members.push(...(await serf.members()).map(parseMember))
  } catch {
    // A token without other members works too, as long as this node keeps its address.
  }
  const startTime = ({ member }: ParsedMember) => Number(member.tags['timestamp'] ?? Infinity)
  const seeds = members
    .filter(({ member }) => member.status === 'alive' && member.refused === undefined)
    .sort((a, b) => startTime(a) - startTime(b))
    .map(toSeed)
  const localSeed =
    seeds.find(({ address }) => address === localAddress) ??
    (localAddress ? { address: localAddress } : undefined)
  const others = seeds.filter(({ address }) => address !== localAddress).slice(0, EXTRA_SEEDS)
  return [...(localSeed ? [localSeed] : []), ...others]
}

const readToken = async (context: OperationContext) => {
  const saved = await readSecret()
  if (!saved) return undefined
  const { secret, epoch } = saved
  const seeds = await findSeeds(context)
  const { reach } = await readBootFile(context.runDir)
  const addresses = seeds.map(({ address }) => address)
  return {
    text: encodeToken({ secret, epoch, seeds }),
    problem: localSeedsWarning(reach, addresses),
  }
}

/**
 * A host's node publishes no cluster ports until its token is requested. This makes it reachable
 * from other hosts permanently, without interrupting its services or their connections.
 */
const openToHosts = async ({ env, runDir, err, signal }: OperationContext): Promise<void> => {
  if (!isHostNode(env) || env['SERFNODE_REACH']) return
  const readStatus = async () => parseStatus(await readFileIfExists(join(runDir, 'status.json')))
  if ((await readStatus())?.reach === 'hosts') return
  err.line('opening the ports of the cluster, so that other hosts can join')
  await writeFile(OPEN_TO_HOSTS_FILE, '')
  await promisify(execFile)('s6-svc', ['-r', '/run/service/agent'], { timeout: OPEN_TIMEOUT_MS })
  const isOpen = async (): Promise<boolean> => {
    const { reach, phase } = (await readStatus()) ?? {}
    return reach === 'hosts' && phase === 'up'
  }
  await pollUntil(isOpen, { timeoutMs: OPEN_TIMEOUT_MS, intervalMs: 100, signal })
  signal.throwIfAborted()
}

/**
 * Warns if all seeds (`ip:port`) of a token are on the node's own Docker networks, because other
 * hosts cannot join with it. Undefined if there is nothing to warn about.
 */
export const localSeedsWarning = (
  reach: string | undefined,
  addresses: readonly string[],
  interfaces: InterfaceAddresses = networkInterfaces(),
): string | undefined => {
  if (reach !== 'engine' || addresses.length === 0) return undefined
  const localNetworks = new BlockList()
  for (const { family, cidr } of Object.values(interfaces).flatMap((entries) => entries ?? [])) {
    const [address = '', prefix] = cidr?.split('/') ?? []
    if (family === 'IPv4') localNetworks.addSubnet(address, Number(prefix))
  }
  const isLocal = (address: string): boolean => localNetworks.check(splitHostPort(address).host)
  if (!addresses.every(isLocal)) return undefined
  return `this token works only for nodes on this Docker engine, since other hosts cannot reach ${addresses.join(', ')}; for other hosts, start a node here with SERFNODE_REACH=hosts and use its token`
}
