import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { systemPath } from '../../../scripts/setup/system-path.ts'
import { LabError } from './errors.ts'
import type { LabHost } from './host.ts'
import type { Lab } from './lab.ts'
import { labNames } from './names.ts'
import { shellOnSwitch } from './network.ts'
import { initPid } from './processes.ts'
import { runLocally } from './programs.ts'

type SlowLinkOptions = {
  roundTripMs: number
  /** The switch drops larger packets without ICMP, and the hosts are not told. */
  pathMtu?: number
  /** Only the packets of this host are delayed. */
  host?: LabHost
}

const MAX_IP_BYTES = 65_535

const queuePackets = (host: LabHost | undefined): string =>
  [
    'echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables',
    ...(host ? [`-s ${host.address}`, `-d ${host.address}`] : ['']).map(
      (match) => `iptables --wait -t mangle -A FORWARD ${match} -j NFQUEUE`,
    ),
  ].join('\n')

/** Delays all packets between the hosts, until the lab is closed. Call it once. Declare `needs=python3`. */
export const slowLinks = async (
  lab: Lab,
  { roundTripMs, pathMtu = MAX_IP_BYTES, host }: SlowLinkOptions,
): Promise<void> => {
  const pid = await initPid(labNames(lab.id).switchFolder)
  if (pid === undefined) throw new LabError('not_ready', `lab ${lab.id}: the switch is off`)
  const onSwitch = ['--target', `${pid}`, '--net']
  const program = [
    join(import.meta.dirname, 'delay-packets.py'),
    `${roundTripMs / 2}`,
    `${pathMtu}`,
  ]
  // In the switch's PID namespace, it is killed with the switch.
  const child = spawn('nsenter', [...onSwitch, '--pid', 'python3', ...program], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { PATH: systemPath() },
  })
  const problem = await Promise.race([once(child.stdout, 'data'), text(child.stderr)])
  if (typeof problem === 'string')
    throw new LabError('not_ready', `delay the packets of lab ${lab.id}: ${problem.trim()}`)
  // `npm run lab` exits, and leaves it running.
  child.unref()
  for (const output of [child.stdout, child.stderr]) (output as Socket).unref()
  await runLocally('nsenter', [...onSwitch, 'sh', '-ec', queuePackets(host)])
}

/** Limits a host's link in both directions, until it is switched off or this is called again. */
export const limitRate = async (lab: Lab, host: LabHost, megabits: number): Promise<void> => {
  const limit = (device: string): string =>
    `tc qdisc replace dev ${device} root tbf rate ${megabits}mbit burst ${Math.max(16, megabits)}kb latency 100ms`
  await host.exec(['sh', '-ec', limit('eth0')])
  await shellOnSwitch(labNames(lab.id).switchFolder, limit(host.name))
}

/** The link of a laptop or a visitor. Call it once, and not beside `slowLinks`. Declare `needs=python3`. */
export const slowUplink = async (
  lab: Lab,
  host: LabHost,
  { megabits = 10, roundTripMs = 50 } = {},
): Promise<void> => {
  await slowLinks(lab, { roundTripMs, host })
  await limitRate(lab, host, megabits)
}

/** What a host with a limited rate sends while `work` runs, with the headers of every packet. */
export const megabytesSent = async (
  host: LabHost,
  work: () => Promise<unknown>,
): Promise<number> => {
  const read = async (): Promise<number> =>
    JSON.parse(await host.exec(['tc', '-s', '-j', 'qdisc', 'show', 'dev', 'eth0', 'root']))[0].bytes
  const before = await read()
  await work()
  return ((await read()) - before) / 1e6
}

/** Sets the MTU of each host's interface until it is switched off. Its containers keep 1500, as on a VPN. */
export const narrowInterfaces = async (lab: Lab, mtu: number): Promise<void> => {
  await Promise.all(
    lab.hosts.map((host) => host.exec(['ip', 'link', 'set', 'eth0', 'mtu', `${mtu}`])),
  )
}
