import { join } from 'node:path'
import { type ParsedMember, parseMember } from '../../cluster/catalog/member.ts'
import { readSecret } from '../../cluster/secret/secret-file.ts'
import { encodeToken, type Seed } from '../../cluster/secret/token.ts'
import { openSerf, readBootFile } from '../../connect/open-serf.ts'
import { CommandError } from '../../lib/command-error.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { joinHostPort } from '../../lib/net.ts'
import { warnInLines } from '../../lib/terminal/screen.ts'
import { pollUntil } from '../../lib/time.ts'
import { parseStatus } from '../../views/node-status.ts'
import type { OperationContext } from '../context.ts'
import { openToHosts } from '../hosts/open-to-hosts.ts'
import { localSeedsWarning } from '../hosts/token-warning.ts'

/** How many other members a token lists, in case some are down when it is used. */
const EXTRA_SEEDS = 3

/** A node that has just started needs a moment to get a secret and an address. */
const READY_TIMEOUT_MS = 20_000

const NOTICE_AFTER_MS = 1_000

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
