import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Order, Place } from './orders.ts'

export const RPC_PORT = 7373
const GOSSIP_PORT = 7946
/** The one that looks must not wait for those it looks at; they have the usual one. */
export const HUB_PRIORITY = -15
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** The image with what is written beside it, in a mount namespace that ends with the program. */
const IN_THE_IMAGE = `set -e
folder=$1 image=$2
shift 2
mkdir "$folder/up" "$folder/work" "$folder/root"
mount -t overlay overlay -o "lowerdir=$image,upperdir=$folder/up,workdir=$folder/work" "$folder/root"
mount -t proc proc "$folder/root/proc"
mount --rbind /dev "$folder/root/dev"
touch "$folder/root/gate"
mount --bind "$folder/../gate" "$folder/root/gate"
exec chroot "$folder/root" "$@"`

export type Started = {
  place: Place
  folder: string
  process: ChildProcess
  /** In the network and among the mounts of the member. */
  pid: number
}

export type StartOptions = { image: string; folder: string; order: Order; first: Place }

const commandOf = (place: Place, { order, first }: StartOptions): string[] => {
  if (order.kind === 'node') return ['/usr/lib/serfnode/entry']
  const join = place === first ? [] : [`-retry-join=${first.address}:${GOSSIP_PORT}`]
  return [
    '/usr/bin/serf',
    'agent',
    `-node=${place.name}`,
    `-encrypt=${order.key}`,
    `-advertise=${place.address}`,
    `-rpc-addr=${place.address}:${RPC_PORT}`,
    ...join,
  ]
}

/** Starts a member as a process of this machine: no engine has to do with it. */
export const startMember = (place: Place, options: StartOptions): Started => {
  const { image, order } = options
  const folder = join(options.folder, place.name)
  mkdirSync(folder)
  const log = openSync(join(folder, 'log'), 'w')
  // Without DNS: a serf and an agent are what is looked at.
  const env = { PATH, ROLE: place.name, PEER: order.token, SERFNODE_DNS: 'off' }
  const child = spawn(
    'nice',
    [
      '-n',
      `${-HUB_PRIORITY}`,
      'nsenter',
      `--net=/run/netns/${place.name}`,
      'unshare',
      '--mount',
      '--pid',
      '--fork',
      '--kill-child',
      'sh',
      '-c',
      IN_THE_IMAGE,
      'sh',
      folder,
      image,
      ...commandOf(place, options),
    ],
    { env: order.kind === 'node' ? env : { PATH }, stdio: ['ignore', log, log] },
  )
  closeSync(log)
  if (child.pid === undefined) throw new Error('nice cannot be started')
  return { place, folder, process: child, pid: child.pid }
}

/** Whether the serf of a node waits for the gate: its agent has done all that comes before. */
export const isAtGate = (member: Started): boolean => {
  assertRuns(member)
  return existsSync(join(member.folder, 'up/at-gate'))
}

/** Ends it with all that it has started. */
export const killMember = async ({ process }: Started): Promise<void> => {
  if (process.exitCode !== null || process.signalCode !== null) return
  const ended = once(process, 'exit')
  process.kill('SIGKILL')
  await ended
}

/** Whether serf listens at its RPC. */
export const isUp = (member: Started): boolean => {
  assertRuns(member)
  return LISTENS.test(readFileSync(`/proc/${member.pid}/net/tcp`, 'latin1'))
}

const assertRuns = ({ process, place, folder }: Started): void => {
  if (process.exitCode === null && process.signalCode === null) return
  const log = readFileSync(join(folder, 'log'), 'utf8').trimEnd().split('\n').slice(-5)
  throw new Error(`${place.name} has ended: ${log.join(' | ')}`)
}

// The state 0A is that of a socket that listens.
const LISTENS = new RegExp(`:${RPC_PORT.toString(16).toUpperCase()} 00000000:0000 0A `)
