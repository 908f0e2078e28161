import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CrowdRequest, CrowdSlot } from './protocol.ts'

export const RPC_PORT = 7373
const GOSSIP_PORT = 7946
/** The measuring process must not wait for the members, which run at normal priority. */
export const HUB_PRIORITY = -15
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** Runs a command in an overlay of the image, in a mount namespace that ends with the command. */
const CHROOT_SCRIPT = `set -e
folder=$1 image=$2
shift 2
mkdir "$folder/up" "$folder/work" "$folder/root"
mount -t overlay overlay -o "lowerdir=$image,upperdir=$folder/up,workdir=$folder/work" "$folder/root"
mount -t proc proc "$folder/root/proc"
mount --rbind /dev "$folder/root/dev"
touch "$folder/root/gate"
mount --bind "$folder/../gate" "$folder/root/gate"
exec chroot "$folder/root" "$@"`

export type CrowdMember = {
  slot: CrowdSlot
  folder: string
  process: ChildProcess
  /** A process in the network and mount namespaces of the member. */
  pid: number
}

type CrowdMemberOptions = {
  image: string
  folder: string
  request: CrowdRequest
  first: CrowdSlot
}

const buildCommand = (slot: CrowdSlot, { request, first }: CrowdMemberOptions): string[] => {
  if (request.kind === 'node') return ['/usr/lib/serfnode/entry']
  const join = slot === first ? [] : [`-retry-join=${first.address}:${GOSSIP_PORT}`]
  return [
    '/usr/bin/serf',
    'agent',
    `-node=${slot.name}`,
    `-encrypt=${request.key}`,
    `-advertise=${slot.address}`,
    `-rpc-addr=${slot.address}:${RPC_PORT}`,
    ...join,
  ]
}

/** Starts a member as a plain process, without Docker. */
export const startMember = (slot: CrowdSlot, options: CrowdMemberOptions): CrowdMember => {
  const { image, request } = options
  const folder = join(options.folder, slot.name)
  mkdirSync(folder)
  const log = openSync(join(folder, 'log'), 'w')
  // DNS is off: only Serf and the agent are measured.
  const env = { PATH, ROLE: slot.name, PEER: request.token, SERFNODE_DNS: 'off' }
  const child = spawn(
    'nice',
    [
      '-n',
      `${-HUB_PRIORITY}`,
      'nsenter',
      `--net=/run/netns/${slot.name}`,
      'unshare',
      '--mount',
      '--pid',
      '--fork',
      '--kill-child',
      'sh',
      '-c',
      CHROOT_SCRIPT,
      'sh',
      folder,
      image,
      ...buildCommand(slot, options),
    ],
    { env: request.kind === 'node' ? env : { PATH }, stdio: ['ignore', log, log] },
  )
  closeSync(log)
  if (child.pid === undefined) throw new Error('cannot start nice')
  return { slot, folder, process: child, pid: child.pid }
}

/** Whether the node's Serf waits at the gate, which means that its agent has finished starting. */
export const isAtGate = (member: CrowdMember): boolean => {
  assertRunning(member)
  return existsSync(join(member.folder, 'up/at-gate'))
}

/** Kills the member and all its descendants. */
export const killMember = async ({ process }: CrowdMember): Promise<void> => {
  if (process.exitCode !== null || process.signalCode !== null) return
  const exited = once(process, 'exit')
  process.kill('SIGKILL')
  await exited
}

/** Whether Serf listens on its RPC port. */
export const isUp = (member: CrowdMember): boolean => {
  assertRunning(member)
  return LISTENING.test(readFileSync(`/proc/${member.pid}/net/tcp`, 'latin1'))
}

const assertRunning = ({ process, slot, folder }: CrowdMember): void => {
  if (process.exitCode === null && process.signalCode === null) return
  const log = readFileSync(join(folder, 'log'), 'utf8').trimEnd().split('\n').slice(-5)
  throw new Error(`${slot.name} exited: ${log.join(' | ')}`)
}

// State 0A is TCP_LISTEN.
const LISTENING = new RegExp(`:${RPC_PORT.toString(16).toUpperCase()} 00000000:0000 0A `)
