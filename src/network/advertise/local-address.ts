import { createSocket } from 'node:dgram'
import { readFile } from 'node:fs/promises'
import { BlockList, isIP, isIPv4 } from 'node:net'
import type { NetworkInterfaceInfo } from 'node:os'
import { networkInterfaces } from 'node:os'
import { alignedDelayMs, pause } from '../../lib/time.ts'

type Interfaces = NodeJS.Dict<NetworkInterfaceInfo[]>

/**
 * The IPv4 address of the interface that the default route leaves by, else the first that is not
 * loopback; undefined without a network. `routes` is /proc/net/route.
 */
export const chooseLocalAddress = (interfaces: Interfaces, routes: string): string | undefined =>
  routedFrom(interfaces, routes) ?? localAddresses(interfaces)[0]

const routedFrom = (interfaces: Interfaces, routes: string): string | undefined => {
  const defaultRoute = routes
    .split('\n')
    .map((line) => line.split('\t'))
    .find(([, destination, , , , , , mask]) => destination === '00000000' && mask === '00000000')
  return interfaces[defaultRoute?.[0] ?? '']?.find(isOfNetwork)?.address
}

/** Docker's bridges: their address leads to this host only from its own containers. */
const BRIDGE = /^(docker\d+|docker_gwbridge|br-[0-9a-f]{12})$/

/**
 * The address at which other hosts reach this one: the first in `towards` that belongs to this host and
 * not to one of Docker's bridges, else that of the default route; undefined while there is neither.
 */
export const chooseHostAddress = (
  interfaces: Interfaces,
  routes: string,
  towards: readonly (string | undefined)[],
): string | undefined => {
  const names = Object.keys(interfaces).filter((name) => !BRIDGE.test(name))
  const own = localAddresses(Object.fromEntries(names.map((name) => [name, interfaces[name]])))
  return towards.find((address) => own.includes(address ?? '')) ?? routedFrom(interfaces, routes)
}

const readRoutes = () => readFile('/proc/net/route', 'utf8')

export const findLocalAddress = async (): Promise<string | undefined> =>
  chooseLocalAddress(networkInterfaces(), await readRoutes())

/**
 * For a process on the host's own network: the host's address from which it reaches the first of the
 * `targets` that it has a way to.
 */
export const findHostAddress = async (targets: readonly string[]): Promise<string | undefined> => {
  const towards = await Promise.all(targets.map(sourceAddressFor))
  return chooseHostAddress(networkInterfaces(), await readRoutes(), towards)
}

/** All IPv4 addresses of this network, except loopback. */
export const localAddresses = (interfaces: Interfaces = networkInterfaces()): string[] =>
  Object.values(interfaces).flatMap((some) =>
    (some ?? []).filter(isOfNetwork).map(({ address }) => address),
  )

/** Whether an IP address is one of this network, in whatever way it is written. */
export const isLocalAddress = (
  address: string,
  interfaces: Interfaces = networkInterfaces(),
): boolean => {
  const own = new BlockList()
  for (const one of Object.values(interfaces).flatMap((some) => some ?? [])) {
    own.addAddress(one.address, one.family === 'IPv6' ? 'ipv6' : 'ipv4')
  }
  return isIP(address) !== 0 && own.check(address, isIPv4(address) ? 'ipv4' : 'ipv6')
}

const isOfNetwork = ({ family, internal }: NetworkInterfaceInfo): boolean =>
  family === 'IPv4' && !internal

/**
 * The own address by which the kernel would send to `target`; undefined when there is no way to it.
 * Nothing is sent: a UDP socket that is connected only chooses its addresses.
 */
export const sourceAddressFor = (target: string): Promise<string | undefined> =>
  new Promise((resolve) => {
    if (!isIPv4(target)) return resolve(undefined)
    const socket = createSocket('udp4')
    const end = (address: string | undefined): void => {
      socket.close()
      resolve(address?.startsWith('127.') ? undefined : address)
    }
    socket.once('error', () => end(undefined))
    socket.once('connect', () => end(socket.address().address))
    socket.connect(9, target)
  })

const EVERY_MS = 2_000

/** Calls `onChange` whenever the node's own addresses have changed, until the signal aborts. */
export const watchLocalAddresses = async (
  onChange: () => void,
  signal: AbortSignal,
): Promise<void> => {
  let before = localAddresses().join()
  while (!signal.aborted) {
    await pause(alignedDelayMs(EVERY_MS), signal)
    const now = localAddresses().join()
    if (now === before || signal.aborted) continue
    before = now
    onChange()
  }
}
