import { join } from 'node:path'
import { type ParsedMember, parseMember } from '../../../cluster/catalog/member.ts'
import { newSecret } from '../../../cluster/secret/secret.ts'
import { readSecret } from '../../../cluster/secret/secret-file.ts'
import { encodeToken, type Seed } from '../../../cluster/secret/token.ts'
import { openSerf, readBootFile } from '../../../connect/open-serf.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { readFileIfExists } from '../../../lib/files.ts'
import { joinHostPort } from '../../../lib/net.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { pause } from '../../../lib/time.ts'
import { openToHosts } from '../../../operations/hosts/open-to-hosts.ts'
import { localSeedsWarning } from '../../../operations/hosts/token-warning.ts'
import { parseStatus } from '../../../views/node-status.ts'
import {
  type CommandContext,
  defineCommand,
  jsonOption,
  nodeOption,
  option,
} from '../../command.ts'

type TokenCommandOptions = { json?: boolean; new?: boolean }

/** How many other members a token lists, in case some are down when it is used. */
const EXTRA_SEEDS = 3

const toSeed = ({ member }: ParsedMember): Seed => {
  const { addr, port, tags } = member
  const peer_port = Number(tags['peer_port'])
  const isPort = Number.isInteger(peer_port) && peer_port > 0 && peer_port < 65_536
  return { address: joinHostPort(addr, port), ...(isPort && { peer_port }) }
}

/** A node that has just started needs a moment to get a secret and an address. */
const READY_TIMEOUT_MS = 20_000
const NOTICE_AFTER_MS = 1_000

const readLocalAddress = async ({ runDir }: CommandContext): Promise<string | undefined> =>
  (await readFileIfExists(join(runDir, 'me')))?.trim()

/** Waits until this node can issue a usable token, or until it is clear that it never will. */
const waitUntilReady = async (context: CommandContext): Promise<void> => {
  const { runDir, signal, err } = context
  const isReady = async (): Promise<boolean> => {
    if ((await readLocalAddress(context)) && (await readSecret())) return true
    // A node that is up without a secret does not encrypt its gossip.
    const phase = parseStatus(await readFileIfExists(join(runDir, 'status.json')))?.phase
    return phase === 'up' || phase === 'drained'
  }
  const start = performance.now()
  let isAnnounced = false
  while (!signal.aborted && !(await isReady())) {
    const waited = performance.now() - start
    if (waited > READY_TIMEOUT_MS) return
    if (waited > NOTICE_AFTER_MS && !isAnnounced) {
      isAnnounced = true
      err.line('waiting up to 20 s for the node to start')
    }
    await pause(100, signal)
  }
}

/** This node and the longest-running members; only this node while Serf is down. */
const findSeeds = async (context: CommandContext): Promise<Seed[]> => {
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

const readToken = async (context: CommandContext) => {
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

export const token = defineCommand<TokenCommandOptions>({
  summary: 'print the token that nodes need to join this cluster',
  description:
    'Keep the token secret: anybody who has it can join the cluster and do anything in it. Give it to a node as a file (SERFNODE_TOKEN_FILE), not on a command line.',
  arguments: [],
  options: [
    option('--new', 'a token for a new cluster; its nodes can then start in any order'),
    nodeOption(),
    jsonOption(),
  ],
  examples: [
    ['serfnode token > cluster.token', 'write the token to a file'],
    [
      'docker run -d --restart unless-stopped -v $PWD/cluster.token:/cluster.token:ro -e SERFNODE_TOKEN_FILE=/cluster.token IMAGE',
      'join with that file on another host',
    ],
    [
      'docker run --rm serfnode token --new | docker secret create serfnode_token -',
      'create a secret for the services of a Docker Swarm',
    ],
  ],
  runsIn: 'node',
  needsNoNode: ({ new: isNew }) => isNew === true,
  run: async ({ json, new: isNew }, context) => {
    const print = (text: string) => context.out.line(json ? JSON.stringify({ token: text }) : text)
    if (isNew) {
      print(encodeToken({ ...newSecret(), seeds: [] }))
      return 0
    }
    await waitUntilReady(context)
    await openToHosts(context)
    const result = await readToken(context)
    if (!result) {
      throw new CommandError('failed', 'print the join token: this node has no secret yet', {
        hint: 'it may be waiting for its cluster, or encryption is off (SERFNODE_INSECURE=1); see: serfnode logs',
      })
    }
    const { text, problem } = result
    const { err } = context
    if (problem !== undefined) warn(err, problem)
    print(text)
    return 0
  },
})
