import { LabError } from './errors.ts'
import { GATEWAY, macAddress } from './names.ts'
import { powerOnSwitch } from './power.ts'
import { initPid } from './processes.ts'
import { runLocally } from './programs.ts'

/** The host's chains, in the table that Docker does not touch. */
const CHAINS = `*mangle
:LAB-IN - [0:0]
:LAB-OUT - [0:0]
-A PREROUTING -i eth0 -j LAB-IN
-A POSTROUTING -o eth0 -j LAB-OUT
COMMIT
`

const runOnSwitch = async (
  switchFolder: string,
  command: string[],
  input = '',
): Promise<string> => {
  const pid = await initPid(switchFolder)
  if (pid === undefined) throw new LabError('not_ready', `${switchFolder}: the switch is off`)
  return runLocally('nsenter', ['--target', `${pid}`, '--net', ...command], { input })
}

/** Runs `ip` commands on the switch. */
export const ipOnSwitch = (switchFolder: string, lines: string[]): Promise<string> =>
  runOnSwitch(switchFolder, ['ip', '-batch', '-'], `${lines.join('\n')}\n`)

export const shellOnSwitch = (switchFolder: string, script: string): Promise<string> =>
  runOnSwitch(switchFolder, ['sh', '-ec', script])

/** Enters the mount namespace too, which has the lock that iptables shares with the host's Docker. */
const runInHostNetwork = (pid: number, script: string, input = ''): Promise<string> =>
  runLocally('nsenter', ['--target', `${pid}`, '--net', '--mount', 'sh', '-ec', script], { input })

/**
 * Creates the switch: a network namespace with only a bridge. Because it is separate from this machine's
 * network, their iptables rules, routes and settings cannot interfere.
 */
export const createSwitch = async (switchFolder: string): Promise<void> => {
  await powerOnSwitch(switchFolder)
  await ipOnSwitch(switchFolder, [
    'link set lo up',
    'link add br0 type bridge',
    `addr add ${GATEWAY}/24 dev br0`,
    'link set br0 up',
    // Connections to the outside fail at once.
    'route add unreachable default',
  ])
  const settings =
    'echo 1 >/proc/sys/net/ipv4/ip_forward; echo 0 >/proc/sys/net/ipv4/icmp_ratelimit'
  await runOnSwitch(switchFolder, ['sh', '-ec', settings])
}

/** Gives the host whose init process is `pid` its interface and address. */
export const plugIn = async (
  switchFolder: string,
  { host, pid, address }: { host: string; pid: number; address: string },
): Promise<void> => {
  await ipOnSwitch(switchFolder, [
    `link add ${host} type veth peer name eth0 address ${macAddress(host)} netns ${pid}`,
    `link set ${host} master br0 up`,
  ])
  // Faults apply only to IPv4, so automatic IPv6 traffic would bypass them.
  const disableIpv6 = 'echo 1 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6'
  const lines = [
    'link set lo up',
    `addr add ${address}/24 dev eth0`,
    'link set eth0 up',
    `route add default via ${GATEWAY}`,
  ]
  await runInHostNetwork(pid, `${disableIpv6}; ip -batch -`, `${lines.join('\n')}\n`)
  await runInHostNetwork(pid, 'iptables-restore --wait --noflush', CHAINS)
}

/** Removes the host's interface, so that it can neither send nor receive. */
export const unplug = async (switchFolder: string, host: string): Promise<void> => {
  const links = await runOnSwitch(switchFolder, ['ip', '-oneline', 'link', 'show'])
  if (new RegExp(`^\\d+: ${host}[@:]`, 'm').test(links))
    await ipOnSwitch(switchFolder, [`link del ${host}`])
}

export const setAddress = async (pid: number, address: string): Promise<void> => {
  const lines = [
    'addr flush dev eth0',
    `addr add ${address}/24 dev eth0`,
    `route replace default via ${GATEWAY}`,
  ]
  await runInHostNetwork(pid, 'ip -batch -', `${lines.join('\n')}\n`)
}

/** Replaces the rules atomically. `rules` is input for iptables-restore. */
export const setRules = async (pid: number, rules: string): Promise<void> => {
  await runInHostNetwork(pid, 'iptables-restore --wait --noflush', rules)
}

export const setLink = async (pid: number, isUp: boolean): Promise<void> => {
  // The kernel drops the routes of an interface that is down.
  const lines = isUp
    ? ['link set eth0 up', `route replace default via ${GATEWAY}`]
    : ['link set eth0 down']
  await runInHostNetwork(pid, 'ip -batch -', `${lines.join('\n')}\n`)
}
