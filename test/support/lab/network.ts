import { GATEWAY, macAddress } from './names.ts'
import { runLocally } from './programs.ts'

/** Chains of the host, in the table that Docker leaves alone. */
const CHAINS = `*mangle
:LAB-IN - [0:0]
:LAB-OUT - [0:0]
-A PREROUTING -i eth0 -j LAB-IN
-A POSTROUTING -o eth0 -j LAB-OUT
COMMIT
`

const ipIn = (netns: string, lines: string[]): Promise<string> =>
  runLocally('ip', ['-n', netns, '-batch', '-'], { input: `${lines.join('\n')}\n` })

/** In the mount namespace too: there is the lock that iptables and the host's Docker share. */
const inNetworkOf = (pid: number, script: string, input = ''): Promise<string> =>
  runLocally('nsenter', ['--target', `${pid}`, '--net', '--mount', 'sh', '-ec', script], { input })

/**
 * The switch: a network namespace with a bridge and nothing else. Since it is not in this machine's
 * own network, nobody's iptables rules, routes and settings meet those of the lab.
 */
export const createSwitch = async (netns: string): Promise<void> => {
  await runLocally('ip', ['netns', 'add', netns])
  await ipIn(netns, [
    'link set lo up',
    'link add br0 type bridge',
    `addr add ${GATEWAY}/24 dev br0`,
    'link set br0 up',
    // Whoever asks for something outside learns at once that it cannot be reached.
    'route add unreachable default',
  ])
  const settings =
    'echo 1 >/proc/sys/net/ipv4/ip_forward; echo 0 >/proc/sys/net/ipv4/icmp_ratelimit'
  await runLocally('nsenter', [`--net=/run/netns/${netns}`, 'sh', '-ec', settings])
}

const hasSwitch = async (netns: string): Promise<boolean> =>
  (await runLocally('ip', ['netns', 'list']))
    .split('\n')
    .some((line) => line.split(' ')[0] === netns)

export const removeSwitch = async (netns: string): Promise<void> => {
  if (!(await hasSwitch(netns))) return
  await runLocally('ip', ['netns', 'del', netns]).catch(async (error) => {
    // Two sweeps at once: the other was quicker.
    if (await hasSwitch(netns)) throw error
  })
}

/** Gives the host, whose PID 1 is `pid`, its card and its address. */
export const plugIn = async (
  netns: string,
  { host, pid, address }: { host: string; pid: number; address: string },
): Promise<void> => {
  await ipIn(netns, [
    `link add ${host} type veth peer name eth0 address ${macAddress(host)} netns ${pid}`,
    `link set ${host} master br0 up`,
  ])
  // Faults are made for IPv4; what else a card does by itself would slip through.
  const quiet = 'echo 1 >/proc/sys/net/ipv6/conf/eth0/disable_ipv6'
  const lines = [
    'link set lo up',
    `addr add ${address}/24 dev eth0`,
    'link set eth0 up',
    `route add default via ${GATEWAY}`,
  ]
  await inNetworkOf(pid, `${quiet}; ip -batch -`, `${lines.join('\n')}\n`)
  await inNetworkOf(pid, 'iptables-restore --wait --noflush', CHAINS)
}

/** Takes the card out: from now on the host is neither heard nor hears. */
export const unplug = async (netns: string, host: string): Promise<void> => {
  const links = await runLocally('ip', ['-n', netns, '-oneline', 'link', 'show'])
  if (new RegExp(`^\\d+: ${host}[@:]`, 'm').test(links)) await ipIn(netns, [`link del ${host}`])
}

export const setAddress = async (pid: number, address: string): Promise<void> => {
  const lines = [
    'addr flush dev eth0',
    `addr add ${address}/24 dev eth0`,
    `route replace default via ${GATEWAY}`,
  ]
  await inNetworkOf(pid, 'ip -batch -', `${lines.join('\n')}\n`)
}

/** Puts `rules` (iptables-restore's words) in the place of those before, in one step. */
export const setRules = async (pid: number, rules: string): Promise<void> => {
  await inNetworkOf(pid, 'iptables-restore --wait --noflush', rules)
}

export const setLink = async (pid: number, isUp: boolean): Promise<void> => {
  // The kernel forgets the routes of a card that is down.
  const lines = isUp
    ? ['link set eth0 up', `route replace default via ${GATEWAY}`]
    : ['link set eth0 down']
  await inNetworkOf(pid, 'ip -batch -', `${lines.join('\n')}\n`)
}
