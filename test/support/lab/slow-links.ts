import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { systemPath } from '../../../scripts/setup/system-path.ts'
import { LabError } from './errors.ts'
import type { Lab } from './lab.ts'
import { labNames } from './names.ts'
import { initPid } from './processes.ts'
import { runLocally } from './programs.ts'

type SlowLinkOptions = {
  roundTripMs: number
  /** The switch drops larger packets without ICMP, and the hosts are not told. */
  pathMtu?: number
}

const MAX_IP_BYTES = 65_535
const QUEUE_ALL = `
echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
iptables --wait -t mangle -A FORWARD -j NFQUEUE`

/** Delays all packets between the hosts, until the lab is closed. Call it once. Declare `needs=python3`. */
export const slowLinks = async (
  lab: Lab,
  { roundTripMs, pathMtu = MAX_IP_BYTES }: SlowLinkOptions,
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
  await runLocally('nsenter', [...onSwitch, 'sh', '-ec', QUEUE_ALL])
}

/** Sets the MTU of each host's interface until it is switched off. Its containers keep 1500, as on a VPN. */
export const narrowInterfaces = async (lab: Lab, mtu: number): Promise<void> => {
  await Promise.all(
    lab.hosts.map((host) => host.exec(['ip', 'link', 'set', 'eth0', 'mtu', `${mtu}`])),
  )
}
