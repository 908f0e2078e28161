import { join } from 'node:path'
import { type ParsedMember, parseMember } from '../../../cluster/catalog/member.ts'
import { newSecret } from '../../../cluster/secret/secret.ts'
import { readSecret } from '../../../cluster/secret/secret-file.ts'
import { encodeToken, type Seed } from '../../../cluster/secret/token.ts'
import { readFileIfExists } from '../../../lib/files.ts'
import { joinHostPort } from '../../../lib/net.ts'
import { pause } from '../../../lib/time.ts'
import { CliError } from '../../cli-error.ts'
import {
  type CommandContext,
  defineCommand,
  jsonOption,
  nodeOption,
  option,
} from '../../command.ts'
import { openSerf, readBootFile } from '../../local/open-serf.ts'
import { openToHosts } from '../../local/open-to-hosts.ts'
import { localSeedsWarning } from '../../local/token-warning.ts'
import { parseStatus } from '../../node-status.ts'
import { warn } from '../../output/screen.ts'

type Options = { json?: boolean; new?: boolean }

/** The number of other members in the token, in case some are gone when it is used. */
const MORE_SEEDS = 3

const seedOf = ({ member }: ParsedMember): Seed => {
  const { addr, port, tags } = member
  const peer_port = Number(tags['peer_port'])
  const isPort = Number.isInteger(peer_port) && peer_port > 0 && peer_port < 65_536
  return { address: joinHostPort(addr, port), ...(isPort && { peer_port }) }
}

/** A node that was just started takes a moment to have a secret and an address. */
const WAIT_MS = 20_000
const SAID_AFTER_MS = 1_000

const readOwnAddress = async ({ runDir }: CommandContext): Promise<string | undefined> =>
  (await readFileIfExists(join(runDir, 'me')))?.trim()

/** Waits until a token of this node can lead others to it, or there will be none. */
const untilReady = async (context: CommandContext): Promise<void> => {
  const { runDir, signal, err } = context
  const isReady = async (): Promise<boolean> => {
    if ((await readOwnAddress(context)) && (await readSecret())) return true
    // A node that is up without a secret does not encrypt its gossip.
    const phase = parseStatus(await readFileIfExists(join(runDir, 'status.json')))?.phase
    return phase === 'up' || phase === 'drained'
  }
  const start = performance.now()
  let isSaid = false
  while (!signal.aborted && !(await isReady())) {
    const waited = performance.now() - start
    if (waited > WAIT_MS) return
    if (waited > SAID_AFTER_MS && !isSaid) {
      isSaid = true
      err.line('waiting up to 20 s for the node to start')
    }
    await pause(100, signal)
  }
}

/** Where this node is and the members that run longest; this node alone while serf is down. */
const findSeeds = async (context: CommandContext): Promise<Seed[]> => {
  const own = await readOwnAddress(context)
  const members: ParsedMember[] = []
  try {
    using serf = await openSerf(context)
    members.push(...(await serf.members()).map(parseMember))
  } catch {
    // A token without other members works too, as long as this node keeps its address.
  }
  const startOf = ({ member }: ParsedMember) => Number(member.tags['timestamp'] ?? Infinity)
  const seeds = members
    .filter(({ member }) => member.status === 'alive' && member.refused === undefined)
    .sort((a, b) => startOf(a) - startOf(b))
    .map(seedOf)
  const mine = seeds.find(({ address }) => address === own) ?? (own ? { address: own } : undefined)
  const others = seeds.filter(({ address }) => address !== own).slice(0, MORE_SEEDS)
  return [...(mine ? [mine] : []), ...others]
}

const readToken = async (context: CommandContext) => {
  const kept = await readSecret()
  if (!kept) return undefined
  const { secret, epoch } = kept
  const seeds = await findSeeds(context)
  const { reach } = await readBootFile(context.runDir)
  const addresses = seeds.map(({ address }) => address)
  return {
    text: encodeToken({ secret, epoch, seeds }),
    problem: localSeedsWarning(reach, addresses),
  }
}

export const token = defineCommand<Options>({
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
      'docker run -d -v $PWD/cluster.token:/cluster.token:ro -e SERFNODE_TOKEN_FILE=/cluster.token IMAGE',
      'join with that file on another host',
    ],
    [
      'docker run --rm serfnode token --new | docker secret create serfnode_token -',
      'make a secret for the services of a Docker Swarm',
    ],
  ],
  place: 'node',
  needsNoNode: ({ new: isNew }) => isNew === true,
  run: async ({ json, new: isNew }, context) => {
    const print = (text: string) => context.out.line(json ? JSON.stringify({ token: text }) : text)
    if (isNew) {
      print(encodeToken({ ...newSecret(), seeds: [] }))
      return 0
    }
    await untilReady(context)
    await openToHosts(context)
    const found = await readToken(context)
    if (!found) {
      throw new CliError('failed', 'print the join token: this node has no secret yet', {
        hint: 'it may be waiting for its cluster, or encryption is off (SERFNODE_INSECURE=1); see: serfnode logs',
      })
    }
    const { text, problem } = found
    const { err } = context
    if (problem !== undefined) warn(err, problem)
    print(text)
    return 0
  },
})
